package beacon.node.cli;

import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/** A file that is a result: written beside its place, and put there when it is whole. */
final class OutputFile {
    private static final int BUFFER_BYTES = 1 << 17;

    private OutputFile() {}

    interface Writing {
        void to(OutputStream target) throws IOException;
    }

    /**
     * Writes a result.
     *
     * @param out standard output when null
     * @throws Failure when standard output takes no more
     */
    static void write(Session session, @Nullable Path out, Writing writing) throws IOException {
        if (out == null) {
            writing.to(new StandardOutput(session));
            return;
        }
        Path named = session.resolve(out);
        if (Files.exists(named) && !Files.isRegularFile(named)) {
            // A device or a pipe stays what it is.
            try (OutputStream special =
                    new BufferedOutputStream(Files.newOutputStream(named, StandardOpenOption.WRITE), BUFFER_BYTES)) {
                writing.to(special);
            }
            return;
        }
        Path place = Files.exists(named) ? named.toRealPath() : named;
        try (PartialResult fresh = new PartialResult(place)) {
            try (DurableFile file = new DurableFile(fresh.path())) {
                writing.to(file);
                file.force();
            }
            Files.move(fresh.path(), place, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /** Ends the command when nobody reads on or the disk is full, which a PrintStream says only when it is asked. */
    private static final class StandardOutput extends FilterOutputStream {
        private final Output output;

        StandardOutput(Session session) {
            super(session.console().out());
            output = session.output();
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            out.write(bytes, from, length);
            output.requireReader();
        }
    }
}
