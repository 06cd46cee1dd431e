package beacon.node.cli;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * A new file that can be put in the place of another: {@link #force} has brought it to the disk, so that no loss of power
 * leaves a name with half of its bytes. Belongs to one thread.
 *
 * <p>It writes behind: taking bytes into new pages costs the kernel as much as decrypting them costs the caller, so another
 * thread does that, and a third one has the disk work meanwhile. A failure of either is thrown by a later call, and by every
 * {@link #force} after it. A file of one buffer starts no thread.
 */
public final class DurableFile extends OutputStream {
    private static final int BUFFER_BYTES = 512 << 10;
    /** Buffers that wait to be written; with so many the caller waits. */
    private static final int MOST_BEHIND = 8;

    private static final long STEP_BYTES = 32 << 20;

    private final FileChannel channel;
    private final ExecutorService writer = thread("result-to-file");
    private final ExecutorService syncer = thread("result-to-disk");
    private final Deque<Future<ByteBuffer>> behind = new ArrayDeque<>();
    private ByteBuffer filling = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private long sinceStepBytes;
    /** The system tells a failure to write something out only once, so each step has to be asked. */
    private Future<?> step = CompletableFuture.completedFuture(null);

    /** Creates it; fails when it is there. */
    public DurableFile(Path path) throws IOException {
        this(FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
    }

    DurableFile(FileChannel channel) {
        this.channel = channel;
    }

    private static ExecutorService thread(String name) {
        return Executors.newSingleThreadExecutor(task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        });
    }

    @Override
    public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
        Objects.checkFromIndexSize(from, length, bytes.length);
        for (int taken = 0; taken < length; ) {
            if (!filling.hasRemaining()) {
                handOver();
            }
            int part = Math.min(length - taken, filling.remaining());
            filling.put(bytes, from + taken, part);
            taken += part;
        }
    }

    private void handOver() throws IOException {
        ByteBuffer full = filling;
        filling = behind.size() < MOST_BEHIND ? ByteBuffer.allocateDirect(BUFFER_BYTES) : awaitOldest();
        behind.add(writer.submit(() -> drain(full)));
        sinceStepBytes += BUFFER_BYTES;
        if (sinceStepBytes >= STEP_BYTES && step.isDone()) {
            await(step);
            sinceStepBytes = 0;
            step = syncer.submit(() -> {
                channel.force(false);
                return null;
            });
        }
    }

    private ByteBuffer drain(ByteBuffer buffer) throws IOException {
        buffer.flip();
        while (buffer.hasRemaining()) {
            channel.write(buffer);
        }
        return buffer.clear();
    }

    /** One that failed stays the oldest. */
    private ByteBuffer awaitOldest() throws IOException {
        ByteBuffer free = await(behind.getFirst());
        Future<?> unused = behind.removeFirst();
        return free;
    }

    /** Returns when everything written is on the disk. */
    public void force() throws IOException {
        while (!behind.isEmpty()) {
            awaitOldest();
        }
        drain(filling);
        await(step);
        channel.force(true);
    }

    private static <T> T await(Future<T> work) throws IOException {
        try {
            return work.get();
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException("expected the disk to take the file, but found " + cause.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while the disk took the file");
        }
    }

    /** What was written after the last {@link #force} may be missing in the file. */
    @Override
    public void close() throws IOException {
        writer.shutdown();
        syncer.shutdown();
        channel.close();
    }
}
