package beacon.views.pins;

import beacon.proto.v1.Event;
import beacon.proto.v1.PinPlaced;
import beacon.views.pins.NodeLoads.NodeLoad;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A {@link PinPlaced} read in one pass, with the ids of its nodes left where they are. Every third event is one, and the objects of
 * the generated messages were much of what a rebuild costs (ADR 30).
 */
final class PlacedPin {
    private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int BODY = (Event.PIN_PLACED_FIELD_NUMBER << 3) | BYTES;
    private static final int MANIFEST = (PinPlaced.MANIFEST_CID_FIELD_NUMBER << 3) | BYTES;
    private static final int NODE = (PinPlaced.NODES_FIELD_NUMBER << 3) | BYTES;
    private static final int GROUP = (PinPlaced.GROUPS_FIELD_NUMBER << 3) | BYTES;

    /** Nodes that there is room for at first. */
    private static final int FEW = 20;

    private final byte[] bytes;
    private final List<PlacedGroup> groups = new ArrayList<>();
    private ByteString manifest = ByteString.EMPTY;

    /** Where the id of each node begins and ends. */
    private int[] spans = new int[2 * FEW];

    private int nodes;

    /**
     * Reads an {@link Event} with this body.
     *
     * @throws IllegalArgumentException if the bytes are no event
     */
    PlacedPin(ByteString event) {
        bytes = event.toByteArray();
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (tag == BODY) {
                    readBody(in);
                } else {
                    in.skipField(tag);
                }
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("expected the bytes of an event, but found others", e);
        }
    }

    private void readBody(CodedInputStream in) throws IOException {
        int outer = in.pushLimit(in.readRawVarint32());
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case MANIFEST -> manifest = in.readBytes();
                case NODE -> readNode(in);
                case GROUP -> groups.add(new PlacedGroup(groups.size(), in));
                default -> in.skipField(tag);
            }
        }
        in.popLimit(outer);
    }

    private void readNode(CodedInputStream in) throws IOException {
        if (2 * nodes == spans.length) {
            spans = Arrays.copyOf(spans, 2 * spans.length);
        }
        int length = in.readRawVarint32();
        spans[2 * nodes] = in.getTotalBytesRead();
        in.skipRawBytes(length);
        spans[2 * nodes + 1] = in.getTotalBytesRead();
        nodes++;
    }

    ByteString manifest() {
        return manifest;
    }

    List<PlacedGroup> groups() {
        return groups;
    }

    /** Its nodes, in their order. */
    NodeLoad[] nodes(NodeLoads all) {
        NodeLoad[] loads = new NodeLoad[nodes];
        for (int i = 0; i < nodes; i++) {
            loads[i] = all.of(bytes, spans[2 * i], spans[2 * i + 1]);
        }
        return loads;
    }
}
