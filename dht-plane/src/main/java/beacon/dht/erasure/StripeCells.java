package beacon.dht.erasure;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Arrays of stripes that are used again. A stripe is some 15 MB: made anew for each one, they would be most of what a
 * collector has to do. Belongs to one thread.
 */
public final class StripeCells {
    private static final int MOST_SPARE = 6;

    private final int shards;
    private final int cellBytes;
    private final Deque<byte[][]> spare = new ArrayDeque<>();

    /** Cells of so many bytes for each of so many shards. */
    public StripeCells(int shards, int cellBytes) {
        this.shards = shards;
        this.cellBytes = cellBytes;
    }

    int cellBytes() {
        return cellBytes;
    }

    byte[][] take() {
        byte[][] cells = spare.poll();
        return cells == null ? new byte[shards][cellBytes] : cells;
    }

    /** Takes back what nobody reads any more. */
    public void giveBack(byte[][] cells) {
        if (spare.size() < MOST_SPARE) {
            spare.push(cells);
        }
    }
}
