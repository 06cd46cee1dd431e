package beacon.bench;

import beacon.dht.artifact.Coding;
import beacon.dht.blockstore.BlockLimits;
import beacon.dht.blockstore.PutOutcome;
import beacon.dht.blockstore.file.FileBlockstore;
import beacon.model.Cid;
import beacon.node.artifacts.CellHash;
import beacon.node.views.Directories;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The disks of put and get as they are used there: the block stores of as many nodes as there are columns, each with one
 * thread, which keep a block when it matches its id and answer when it is durable.
 */
final class StoreStage implements AutoCloseable {
    private static final int COLUMNS = Coding.DEFAULT.columns();

    private final Path directory;
    private final byte[] block;
    private final List<FileBlockstore> stores = new ArrayList<>();
    private final List<List<Cid>> columns = new ArrayList<>();

    /**
     * Opens the stores and names the blocks.
     *
     * @param block what differs from block to block in its number only
     */
    StoreStage(Path directory, byte[] block, long stripes) {
        this.directory = directory;
        this.block = block;
        BlockLimits limits = new BlockLimits(Long.MAX_VALUE, BlockLimits.DEFAULT_MAX_BLOCK_BYTES);
        for (int column = 0; column < COLUMNS; column++) {
            stores.add(FileBlockstore.open(
                    directory.resolve("store-" + column),
                    new FileBlockstore.Options(limits, 0, true),
                    (cid, size) -> {}));
            List<Cid> cids = new ArrayList<>();
            for (long stripe = 0; stripe < stripes; stripe++) {
                cids.add(CellHash.quickest().id(numbered(block.clone(), column, stripe)));
            }
            columns.add(cids);
        }
    }

    private static ByteString numbered(byte[] bytes, int column, long stripe) {
        ByteBuffer.wrap(bytes).putInt(column).putLong(stripe);
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    void write() throws Exception {
        Parallel.run(COLUMNS, column -> {
            byte[] own = block.clone();
            List<Cid> cids = columns.get(column);
            for (int stripe = 0; stripe < cids.size(); stripe++) {
                PutOutcome outcome = stores.get(column).put(cids.get(stripe), numbered(own, column, stripe));
                if (!(outcome instanceof PutOutcome.Stored)) {
                    throw new BenchException("expected a block to be stored, but found " + outcome);
                }
            }
        });
    }

    /** What a get reads when no column is lost. */
    void read() throws Exception {
        Parallel.run(Coding.DEFAULT.dataShards(), column -> {
            for (Cid cid : columns.get(column)) {
                ByteString unused = stores.get(column).get(cid).orElseThrow();
            }
        });
    }

    @Override
    public void close() throws IOException {
        stores.forEach(FileBlockstore::close);
        Directories.remove(directory);
    }
}
