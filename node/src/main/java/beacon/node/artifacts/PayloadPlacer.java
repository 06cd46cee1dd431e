package beacon.node.artifacts;

import beacon.dht.artifact.Coding;
import beacon.dht.artifact.Columns;
import beacon.dht.artifact.Group;
import beacon.dht.artifact.Manifest;
import beacon.dht.blockstore.BlockHash;
import beacon.dht.erasure.ReedSolomon;
import beacon.dht.erasure.StripeCells;
import beacon.dht.erasure.StripeEncoder;
import beacon.model.Cid;
import beacon.node.artifacts.ArtifactException.Reason;
import beacon.node.artifacts.Pin.PinnedGroup;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes a sealed payload as it comes and places it, whatever its size, with the memory of a few stripes: one that is filled,
 * one whose blocks get their ids, and those of the {@link SendWindow}. Nothing of it is known to anybody before
 * {@link #finish} and what the caller makes of that. Belongs to one thread.
 */
public final class PayloadPlacer extends OutputStream {
    private static final int LEAST_COPIES = 3;

    private final BlockPeers peers;
    private final Allocation allocation;
    private final Coding coding;
    private final int cellBytes;
    private final CellHash hash;
    private final int mostGroups;
    private final Executor hashers;
    private final LongConsumer placed;
    private final StripeLog log;
    private final byte[] cell;
    private final StripeCells arrays;
    private final GroupPlacer manifestGroup;
    private final List<Group> groups = new ArrayList<>();
    private final List<PinnedGroup> pinned = new ArrayList<>();
    private @Nullable GroupPlacer group;
    private @Nullable StripeEncoder encoder;
    private @Nullable Preparing preparing;
    private int buffered;
    private boolean isCoded;
    private long groupBytes;
    private long bytes;

    /**
     * What a payload is placed with.
     *
     * @param nodes as the log has them
     * @param coding of a payload that is larger than one cell
     * @param cellBytes of a full block
     * @param hash names the cells of stripes
     * @param seed random; gives each artifact its own nodes
     * @param hashers compute ids of blocks, on as many threads as there are processors, and tell the log
     * @param placed told how many bytes of the payload were taken so far
     * @param log told of stripes before they leave
     */
    public record Settings(
            List<FleetNode> nodes,
            Coding coding,
            int cellBytes,
            CellHash hash,
            ByteString seed,
            Executor hashers,
            LongConsumer placed,
            StripeLog log) {
        public Settings {
            nodes = List.copyOf(nodes);
        }
    }

    /** A full stripe that is made ready to leave while the next one is filled. */
    private record Preparing(GroupPlacer group, CompletableFuture<List<Block>> blocks, Runnable placed) {}

    /**
     * What was placed.
     *
     * @param pin where it is
     * @param shortfalls what did not go as wanted, for people
     */
    public record Placed(Manifest manifest, Pin pin, List<String> shortfalls) {
        public Placed {
            shortfalls = List.copyOf(shortfalls);
        }
    }

    /**
     * Begins.
     *
     * @throws ArtifactException when there are too few nodes
     */
    public PayloadPlacer(BlockPeers peers, Settings settings) {
        this.peers = peers;
        this.allocation = new Allocation(settings.seed().toByteArray(), settings.nodes());
        this.coding = settings.coding();
        this.cellBytes = settings.cellBytes();
        this.hash = settings.hash();
        this.mostGroups = PinRoom.groups(coding, cellBytes, allocation.usable());
        this.hashers = settings.hashers();
        this.placed = settings.placed();
        this.log = settings.log();
        this.cell = new byte[cellBytes];
        this.arrays = new StripeCells(coding.columns(), cellBytes);
        // First: it fails before anything is sent when there is no node.
        this.manifestGroup = begin(Coding.COPIES, 0);
    }

    private GroupPlacer begin(Coding of, int ordinal) {
        int least = of.isCopies()
                ? Math.max(1, Math.min(Math.min(LEAST_COPIES, of.columns()), allocation.usable()))
                : of.dataShards() + 1;
        return new GroupPlacer(peers, allocation, of, ordinal, least);
    }

    @Override
    public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int count) {
        Objects.checkFromIndexSize(offset, count, source.length);
        int taken = 0;
        while (taken < count) {
            taken += take(source, offset + taken, count - taken);
        }
        bytes += count;
        placed.accept(bytes);
    }

    /** Takes some of the bytes; how many. */
    private int take(byte[] source, int offset, int count) {
        if (!isCoded && buffered < cellBytes) {
            int part = Math.min(count, cellBytes - buffered);
            System.arraycopy(source, offset, cell, buffered, part);
            buffered += part;
            return part;
        }
        if (!isCoded) {
            // More than one cell: only now is it known how the payload is coded.
            isCoded = true;
            feed(cell, 0, buffered);
        }
        return feed(source, offset, count);
    }

    /** Gives bytes to the group that is open; at most what it has room for. */
    private int feed(byte[] source, int offset, int count) {
        long full = Group.fullBytes(coding, cellBytes);
        if (groupBytes == full) {
            endGroup();
        }
        GroupPlacer open = group;
        if (open == null) {
            requireRoom(groups.size() + 1);
            open = begin(coding, groups.size() + 1);
            group = open;
            encoder = coding.isCopies() ? null : encoderOf(open);
            buffered = 0;
        }
        int part = (int) Math.min(count, full - groupBytes);
        StripeEncoder coder = encoder;
        if (coder != null) {
            coder.write(source, offset, part);
        } else {
            part = Math.min(part, cellBytes - buffered);
            System.arraycopy(source, offset, cell, buffered, part);
            buffered += part;
            if (buffered == cellBytes) {
                emitCopy(open);
            }
        }
        groupBytes += part;
        return part;
    }

    /**
     * Says how large the payload will be, before anything of it is sent.
     *
     * @throws ArtifactException when that is too large
     */
    public void expect(long payloadBytes) {
        long full = Group.fullBytes(coding, cellBytes);
        requireRoom((payloadBytes + full - 1) / full);
    }

    private void requireRoom(long wanted) {
        if (wanted > mostGroups) {
            throw new ArtifactException(
                    Reason.TOO_LARGE,
                    "expected a payload of at most %d bytes with %s on these nodes, but found more; put it in parts"
                            .formatted(mostGroups * Group.fullBytes(coding, cellBytes), coding));
        }
    }

    private StripeEncoder encoderOf(GroupPlacer open) {
        ReedSolomon code = new ReedSolomon(coding.dataShards(), coding.parityShards());
        return new StripeEncoder(code, arrays, (stripe, cells, length) -> {
            sendPrepared();
            preparing = new Preparing(open, prepare(cells, length), () -> arrays.giveBack(cells));
        });
    }

    /** The blocks of a stripe, whose ids are computed side by side, once the log knows them. */
    private CompletableFuture<List<Block>> prepare(byte[][] cells, int length) {
        List<CompletableFuture<Block>> all = new ArrayList<>();
        for (byte[] each : cells) {
            all.add(CompletableFuture.supplyAsync(
                    () -> Block.cell(hash, UnsafeByteOperations.unsafeWrap(each, 0, length)), hashers));
        }
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .thenApplyAsync(
                        done -> {
                            List<Block> blocks =
                                    all.stream().map(CompletableFuture::join).toList();
                            remember(blocks, false);
                            return blocks;
                        },
                        hashers);
    }

    /** Sends the stripe that was being prepared; one at a time, so that the log hears of them in their order. */
    private void sendPrepared() {
        Preparing next = preparing;
        preparing = null;
        if (next == null) {
            return;
        }
        List<Block> blocks;
        try {
            blocks = next.blocks().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException why ? why : e;
        }
        next.group().stripe(blocks, next.placed());
    }

    private void emitCopy(GroupPlacer open) {
        List<Block> block = List.of(Block.raw(ByteString.copyFrom(cell, 0, buffered)));
        remember(block, !isCoded);
        open.stripe(block, () -> {});
        buffered = 0;
    }

    private void remember(List<Block> blocks, boolean only) {
        ByteString ids = ByteString.EMPTY;
        long size = 0;
        for (Block block : blocks) {
            ids = ids.concat(block.cid().bytes());
            size += block.bytes().size();
        }
        log.sending(BlockHash.sha256(Cid.RAW, ids).digest(), size, only);
    }

    private void endGroup() {
        GroupPlacer open = group;
        if (open == null) {
            return;
        }
        StripeEncoder coder = encoder;
        if (coder != null) {
            coder.finish();
            sendPrepared();
        } else if (buffered > 0) {
            emitCopy(open);
        }
        pinned.add(open.finish());
        Columns columns = open.columns();
        Block list = Block.dagCbor(columns.encode());
        manifestGroup.stripe(List.of(list), () -> {});
        groups.add(new Group(columns.coding(), groupBytes, list.cid()));
        group = null;
        encoder = null;
        groupBytes = 0;
    }

    /**
     * Ends the payload: returns when all of it, and its manifest, is on the disks of the nodes.
     *
     * @param nonce of the payload
     * @param content what the plaintext is, as {@link Manifest} says it
     * @throws ArtifactException when too few nodes took their blocks
     */
    public Placed finish(ByteString nonce, String content) {
        if (!isCoded) {
            // All of it fits one cell: copies, whatever larger ones are coded with.
            GroupPlacer open = begin(Coding.COPIES, 1);
            group = open;
            groupBytes = buffered;
        }
        endGroup();
        Manifest manifest = new Manifest(cellBytes, bytes, nonce, groups, content);
        Block root = Block.dagCbor(manifest.encode());
        manifestGroup.stripe(List.of(root), () -> {});
        List<PinnedGroup> all = new ArrayList<>();
        all.add(manifestGroup.finish());
        all.addAll(pinned);
        return new Placed(manifest, new Pin(root.cid(), all), allocation.shortfalls());
    }

    /** Waits for what is under way; a payload that was not finished is known to nobody. */
    @Override
    public void close() {
        Preparing left = preparing;
        if (left != null) {
            // Whatever becomes of it: the log is the caller's, who may end it now.
            left.blocks().handle((blocks, failure) -> blocks).join();
        }
        GroupPlacer open = group;
        if (open != null) {
            open.abandon();
        }
        manifestGroup.abandon();
    }
}
