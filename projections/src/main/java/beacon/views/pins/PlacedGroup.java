package beacon.views.pins;

import beacon.proto.v1.KeptGroup;
import beacon.proto.v1.ShardGroup;
import beacon.views.pins.NodeLoads.NodeLoad;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;

/** A {@link ShardGroup} of a {@link PlacedPin} on its way to a {@link KeptGroup}, without an object of either. */
final class PlacedGroup {
    private static final int DATA_SHARDS = ShardGroup.DATA_SHARDS_FIELD_NUMBER << 3;
    private static final int PARITY_SHARDS = ShardGroup.PARITY_SHARDS_FIELD_NUMBER << 3;
    private static final int BLOCKS = ShardGroup.BLOCKS_FIELD_NUMBER << 3;
    private static final int COLUMN_BYTES = ShardGroup.COLUMN_BYTES_FIELD_NUMBER << 3;
    private static final int COLUMN = ShardGroup.COLUMNS_FIELD_NUMBER << 3;
    private static final int PACKED_COLUMNS = COLUMN | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    /** Of a kept group beside manifest and nodes: seven tags, six varints of 32 bits and one of 64. */
    private static final int MOST_OTHER_BYTES = 7 + 6 * 5 + 10;

    /** Columns that there is room for at first. */
    private static final int FEW = 16;

    private final int index;
    private int dataShards;
    private int parityShards;
    private int blocks;
    private long columnBytes;

    /** Of each column: which of the pin's nodes has it, from 1; 0 for none. */
    private int[] places = new int[FEW];

    private int columns;
    private boolean whole = true;

    /**
     * Reads one, from its length on.
     *
     * @param index among the groups of its pin
     */
    PlacedGroup(int index, CodedInputStream in) throws IOException {
        this.index = index;
        int outer = in.pushLimit(in.readRawVarint32());
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case DATA_SHARDS -> dataShards = in.readUInt32();
                case PARITY_SHARDS -> parityShards = in.readUInt32();
                case BLOCKS -> blocks = in.readUInt32();
                case COLUMN_BYTES -> columnBytes = in.readUInt64();
                case COLUMN -> readColumn(in);
                case PACKED_COLUMNS -> readColumns(in);
                default -> in.skipField(tag);
            }
        }
        in.popLimit(outer);
    }

    private void readColumns(CodedInputStream in) throws IOException {
        int outer = in.pushLimit(in.readRawVarint32());
        while (!in.isAtEnd()) {
            readColumn(in);
        }
        in.popLimit(outer);
    }

    private void readColumn(CodedInputStream in) throws IOException {
        if (columns == places.length) {
            places = Arrays.copyOf(places, 2 * columns);
        }
        int place = in.readUInt32();
        whole &= place != 0;
        places[columns++] = place;
    }

    /** Whether each column is on a node. */
    boolean isWhole() {
        return whole;
    }

    /**
     * Gives the nodes of its pin their columns.
     *
     * @param number of the group among all, higher than any before
     * @return for each column the number of its node; 0 for none
     */
    int[] addColumns(long number, NodeLoad[] nodes) {
        ColumnPage.Shape shape = new ColumnPage.Shape(index == 0, dataShards, parityShards);
        int[] numbers = new int[columns];
        for (int column = 0; column < columns; column++) {
            if (places[column] != 0) {
                NodeLoad node = nodes[places[column] - 1];
                node.append(number, column, shape, columnBytes);
                numbers[column] = node.number();
            }
        }
        return numbers;
    }

    /** The very bytes that a {@link KeptGroup} with these nodes writes, since digests are of bytes. */
    byte[] kept(ByteString manifest, int[] nodes) {
        int nodesBytes = 0;
        for (int node : nodes) {
            nodesBytes += CodedOutputStream.computeUInt32SizeNoTag(node);
        }
        byte[] room = new byte[manifest.size() + nodesBytes + MOST_OTHER_BYTES];
        CodedOutputStream out = CodedOutputStream.newInstance(room);
        try {
            out.writeBytes(KeptGroup.MANIFEST_CID_FIELD_NUMBER, manifest);
            writeUnlessZero(out, KeptGroup.GROUP_FIELD_NUMBER, index);
            writeUnlessZero(out, KeptGroup.DATA_SHARDS_FIELD_NUMBER, dataShards);
            writeUnlessZero(out, KeptGroup.PARITY_SHARDS_FIELD_NUMBER, parityShards);
            writeUnlessZero(out, KeptGroup.BLOCKS_FIELD_NUMBER, blocks);
            if (columnBytes != 0) {
                out.writeUInt64(KeptGroup.COLUMN_BYTES_FIELD_NUMBER, columnBytes);
            }
            if (nodesBytes > 0) {
                out.writeTag(KeptGroup.NODES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
                out.writeUInt32NoTag(nodesBytes);
            }
            for (int node : nodes) {
                out.writeUInt32NoTag(node);
            }
        } catch (IOException e) {
            throw new IllegalStateException("the array has room for every field", e);
        }
        return Arrays.copyOf(room, out.getTotalBytesWritten());
    }

    private static void writeUnlessZero(CodedOutputStream out, int field, int value) throws IOException {
        if (value != 0) {
            out.writeUInt32(field, value);
        }
    }
}
