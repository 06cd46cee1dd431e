package beacon.node.artifacts;

import beacon.dht.blockstore.BlockHash;
import beacon.model.Cid;
import com.google.protobuf.ByteString;

/** Bytes and their id. */
record Block(Cid cid, ByteString bytes) {
    /** What is kept in copies, as small payloads are: the JDK is quick at this hash from the first block of a process on. */
    static Block raw(ByteString bytes) {
        return new Block(BlockHash.sha256(Cid.RAW, bytes), bytes);
    }

    /** A cell of a stripe. */
    static Block cell(CellHash hash, ByteString bytes) {
        return new Block(hash.id(bytes), bytes);
    }

    static Block dagCbor(ByteString bytes) {
        return new Block(BlockHash.sha256(Cid.DAG_CBOR, bytes), bytes);
    }
}
