package beacon.views.pins;

import beacon.proto.v1.KeptGroup;
import beacon.proto.v1.KeptGroupOrBuilder;
import beacon.views.Keys;
import beacon.views.ViewState;
import beacon.views.ViewState.Draft;
import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What an event changes of the nodes that it is about, or many that only place: their columns, and the sums of these, which are
 * read and written once.
 */
final class NodeLoads implements Draft {
    /** Columns that there is room for at first. */
    private static final int FEW = 16;

    /** A power of two. */
    private static final int SLOTS = 2_048;

    private final ViewState state;
    private final Map<ByteString, NodeLoad> nodes = new LinkedHashMap<>();

    /** By the last bytes of their ids, which are of a key or a digest; of two in one slot the one that was asked for last. */
    private final @Nullable NodeLoad[] recent = new NodeLoad[SLOTS];

    NodeLoads(ViewState state) {
        this.state = state;
    }

    /** The node whose id is a part of an array; each node of each pin is asked for, so mostly nothing is copied or hashed. */
    NodeLoad of(byte[] bytes, int from, int to) {
        int slot = to - from < 2 ? 0 : ((bytes[to - 2] << Byte.SIZE) ^ bytes[to - 1]) & (SLOTS - 1);
        NodeLoad known = recent[slot];
        if (known == null || !Arrays.equals(known.id, 0, known.id.length, bytes, from, to)) {
            known = of(ByteString.copyFrom(bytes, from, to - from));
            recent[slot] = known;
        }
        return known;
    }

    NodeLoad of(ByteString node) {
        return nodes.computeIfAbsent(node, id -> new NodeLoad(state, id));
    }

    /** All columns of these groups go, whose numbers follow one another; each page is changed once. */
    void remove(long first, List<KeptGroup> groups) {
        NodeNames names = new NodeNames(state);
        Map<ByteString, Set<Long>> pages = new LinkedHashMap<>();
        long end = first;
        for (KeptGroup group : groups) {
            for (int number : group.getNodesList()) {
                if (number > 0) {
                    ByteString node = names.of(number);
                    pages.computeIfAbsent(node, unseen -> new TreeSet<>()).add(ColumnPage.of(end));
                    of(node).removed(group.getColumnBytes());
                }
            }
            end++;
        }
        for (Map.Entry<ByteString, Set<Long>> of : pages.entrySet()) {
            for (long number : of.getValue()) {
                ColumnPage page = NodeColumns.page(state, of.getKey(), number);
                NodeColumns.set(state, of.getKey(), number, page.without(page.find(first, 0), page.find(end, 0)));
            }
        }
    }

    /** The last change; what is there from now on is read again. */
    @Override
    public void write() {
        nodes.values().forEach(NodeLoad::write);
    }

    /** The columns of one node. */
    static final class NodeLoad {
        private final ViewState state;
        private final ByteString node;
        private final byte[] id;
        private final byte[] key;
        private long columns;
        private long bytes;
        /** Pages from this one on are not there, and not looked for. */
        private long endPage;
        /** The page of the newest groups, and what is to come at its end. */
        private long newestPage;

        private byte[] appended = {};
        private int appendedBytes;
        /** By which groups name it; 0 while none does. */
        private long number;

        NodeLoad(ViewState state, ByteString node) {
            this.state = state;
            this.node = node;
            this.id = node.toByteArray();
            this.key = PinKeys.load(node);
            byte[] known = state.get(key);
            if (known != null) {
                ByteBuffer numbers = ByteBuffer.wrap(known);
                columns = numbers.getLong();
                bytes = numbers.getLong();
                endPage = numbers.getLong();
                number = numbers.getLong();
            }
        }

        /** By which groups name the node as long as it has columns. */
        int number() {
            if (number == 0) {
                byte[] last = state.get(PinKeys.lastName());
                number = 1 + (last == null ? 0 : Keys.lastLong(last));
                state.put(PinKeys.lastName(), Keys.of(number));
                state.add(PinKeys.name(number), node.toByteArray());
            }
            return Math.toIntExact(number);
        }

        /** A column of the newest group, which comes after all others. */
        void append(long group, int column, ColumnPage.Shape of, long columnBytes) {
            long page = ColumnPage.of(group);
            if (page != newestPage) {
                writeAppended();
                newestPage = page;
            }
            if (appendedBytes == appended.length) {
                appended = Arrays.copyOf(appended, Math.max(FEW * ColumnPage.ENTRY_BYTES, 2 * appendedBytes));
            }
            ColumnPage.entry(group, column, of, appended, appendedBytes);
            appendedBytes += ColumnPage.ENTRY_BYTES;
            columns++;
            bytes += columnBytes;
        }

        private void writeAppended() {
            if (appendedBytes > 0) {
                byte[] key = PinKeys.columnsOn(node, newestPage);
                byte[] entries = Arrays.copyOf(appended, appendedBytes);
                if (newestPage < endPage) {
                    state.append(key, entries);
                } else {
                    state.add(key, entries);
                    endPage = newestPage + 1;
                }
                appendedBytes = 0;
            }
        }

        /** A column of any group. */
        void insert(long group, int column, KeptGroupOrBuilder of) {
            long at = ColumnPage.of(group);
            ColumnPage page = NodeColumns.page(state, node, at);
            NodeColumns.set(state, node, at, page.with(page.find(group, column), ColumnPage.entry(group, column, of)));
            columns++;
            bytes += of.getColumnBytes();
            endPage = Math.max(endPage, at + 1);
        }

        void remove(long group, int column, long columnBytes) {
            long at = ColumnPage.of(group);
            ColumnPage page = NodeColumns.page(state, node, at);
            int index = page.find(group, column);
            NodeColumns.set(state, node, at, page.without(index, index + 1));
            removed(columnBytes);
        }

        private void removed(long columnBytes) {
            columns--;
            bytes -= columnBytes;
        }

        private void write() {
            writeAppended();
            if (columns > 0) {
                ByteBuffer numbers = ByteBuffer.allocate(4 * Long.BYTES);
                numbers.putLong(columns).putLong(bytes).putLong(endPage).putLong(number);
                state.put(key, numbers.array());
            } else if (number > 0) {
                // No group names it, and all its pages are gone.
                state.remove(key);
                state.remove(PinKeys.name(number));
            }
        }
    }
}
