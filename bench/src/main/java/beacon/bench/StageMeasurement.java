package beacon.bench;

import beacon.dht.artifact.Coding;
import beacon.dht.erasure.ReedSolomon;
import beacon.dht.erasure.StripeCells;
import beacon.dht.erasure.StripeEncoder;
import beacon.keys.Entropy;
import beacon.keys.envelope.FileKey;
import beacon.keys.envelope.PayloadReader;
import beacon.keys.envelope.PayloadWriter;
import beacon.model.Cid;
import beacon.node.artifacts.CellHash;
import beacon.node.cli.DurableFile;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The stages of put and get, each alone and with as many threads as it has there, on as many bytes of plaintext. Rates are
 * of plaintext, so that they compare with that of the whole.
 */
final class StageMeasurement implements AutoCloseable {
    private static final int BLOCK_BYTES = 1 << 20;
    private static final int OPENED_BYTES = 64 << 20;
    private static final int BUFFER_BYTES = 1 << 18;

    private final Path directory;
    private final long size;
    private final Entropy entropy;
    private final byte[] block;
    private final TransferStage transfer;
    private final List<StoreStage> stores = new ArrayList<>();

    StageMeasurement(Path directory, long size, Entropy entropy) {
        this.directory = directory;
        this.size = size;
        this.entropy = entropy;
        this.block = entropy.bytes(BLOCK_BYTES);
        this.transfer = new TransferStage(entropy, UnsafeByteOperations.unsafeWrap(block));
    }

    Map<String, Stage> ofPut() throws IOException {
        Map<String, Stage> stages = new LinkedHashMap<>();
        stages.put("seal", stage(this::seal));
        stages.put("hash", stage(() -> hash(Coding.DEFAULT.columns())));
        stages.put("encode", stage(this::encode));
        stages.put("transfer", stage(() -> transfer.send(blocks(Coding.DEFAULT.columns()))));
        // Kept until the end: for minutes after many files were deleted, ext4 takes longer for each new one.
        StoreStage store = new StoreStage(directory.resolve("stores-" + stores.size()), block, blocks(1));
        stores.add(store);
        stages.put("disk", stage(store::write));
        return stages;
    }

    /** Reads what the last put wrote. */
    Map<String, Stage> ofGet() throws IOException {
        byte[] nonce;
        ByteArrayOutputStream sealed = new ByteArrayOutputStream();
        try (FileKey key = FileKey.generate(entropy)) {
            PayloadWriter writer = new PayloadWriter(key, entropy, sealed);
            nonce = writer.nonce().toByteArray();
            for (long done = 0; done < Math.min(size, OPENED_BYTES); done += BLOCK_BYTES) {
                writer.write(block, 0, BLOCK_BYTES);
            }
            writer.finish();
            byte[] file = sealed.toByteArray();
            Map<String, Stage> stages = new LinkedHashMap<>();
            stages.put("open", stage(() -> open(key, nonce, file)));
            stages.put("hash", stage(() -> hash(Coding.DEFAULT.dataShards())));
            stages.put("transfer", stage(() -> transfer.send(blocks(Coding.DEFAULT.dataShards()))));
            stages.put("write", stage(this::write));
            // Written past the page cache, so that they are read from the disk, as they are there.
            stages.put("disk", stage(stores.get(stores.size() - 1)::read));
            return stages;
        }
    }

    private Stage stage(Stopwatch.Work work) {
        Stopwatch.Both took = Stopwatch.both(work);
        return new Stage(size / took.seconds() / 1e6, took.processorSeconds() / (size / 1e9));
    }

    private void seal() throws IOException {
        try (FileKey key = FileKey.generate(entropy)) {
            PayloadWriter writer = new PayloadWriter(key, entropy, OutputStream.nullOutputStream());
            for (long done = 0; done < size; done += BLOCK_BYTES) {
                writer.write(block, 0, BLOCK_BYTES);
            }
            writer.finish();
        }
    }

    private void open(FileKey key, byte[] nonce, byte[] file) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        for (long opened = 0; opened < size; ) {
            try (PayloadReader reader = new PayloadReader(key, nonce, new ByteArrayInputStream(file))) {
                for (int read = reader.read(buffer); read >= 0; read = reader.read(buffer)) {
                    opened += read;
                }
            }
        }
    }

    /** Ids of all blocks, so many for each ten of plaintext, on all processors. */
    private void hash(int ofTen) throws Exception {
        int threads = Runtime.getRuntime().availableProcessors();
        long blocks = blocks(ofTen);
        ByteString bytes = UnsafeByteOperations.unsafeWrap(block);
        Parallel.run(threads, number -> {
            for (long i = number; i < blocks; i += threads) {
                Cid unused = CellHash.quickest().id(bytes);
            }
        });
    }

    private void encode() {
        Coding coding = Coding.DEFAULT;
        ReedSolomon code = new ReedSolomon(coding.dataShards(), coding.parityShards());
        StripeCells arrays = new StripeCells(code.totalShards(), BLOCK_BYTES);
        StripeEncoder encoder = new StripeEncoder(code, arrays, (stripe, cells, length) -> arrays.giveBack(cells));
        for (long done = 0; done < size; done += BLOCK_BYTES) {
            encoder.write(block, 0, BLOCK_BYTES);
        }
        encoder.finish();
    }

    private void write() throws IOException {
        Path file = directory.resolve("written");
        try (DurableFile out = new DurableFile(file)) {
            for (long done = 0; done < size; done += BLOCK_BYTES) {
                out.write(block, 0, BLOCK_BYTES);
            }
            out.force();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    @Override
    public void close() throws IOException {
        transfer.close();
        for (StoreStage store : stores) {
            store.close();
        }
    }

    /** Blocks, so many for each ten of plaintext. */
    private long blocks(int ofTen) {
        long stripeBytes = (long) Coding.DEFAULT.dataShards() * BLOCK_BYTES;
        return (size * ofTen + stripeBytes - 1) / stripeBytes;
    }
}
