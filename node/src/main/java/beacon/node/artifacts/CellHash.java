package beacon.node.artifacts;

import beacon.dht.blockstore.BlockHash;
import beacon.dht.libp2p.Processor;
import beacon.model.Cid;
import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.function.Function;

/**
 * The hash function that names the cells of a payload's stripes. The writer chooses it; nodes, readers and repairs find it in
 * each id. All of them hash every cell, and the wrong function for a processor takes two or three times as long (docs/adr/0032).
 */
public enum CellHash {
    /** The quicker one where the processor has instructions for it. */
    SHA2_256,
    /** The quicker one elsewhere. */
    BLAKE3;

    /** The quicker one on this machine. */
    public static CellHash quickest() {
        return quickest(Processor::has);
    }

    /** By the names that Linux has for the instructions on x86-64 and AArch64. Where nobody says, most processors have them. */
    static CellHash quickest(Function<String, Optional<Boolean>> has) {
        return has.apply("sha_ni").orElse(true) || has.apply("sha2").orElse(true) ? SHA2_256 : BLAKE3;
    }

    /** The id of a cell: CIDv1, raw. */
    public Cid id(ByteString cell) {
        return switch (this) {
            case SHA2_256 -> BlockHash.sha256(Cid.RAW, cell);
            case BLAKE3 -> BlockHash.blake3(Cid.RAW, cell);
        };
    }
}
