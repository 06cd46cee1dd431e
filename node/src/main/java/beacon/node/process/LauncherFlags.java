package beacon.node.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** JVM flags from the files that the launcher reads, for whoever starts the same processes from Java. */
public final class LauncherFlags {
    private LauncherFlags() {}

    /** Of a node of the data plane: little memory, one collector thread. */
    public static List<String> storage() {
        return read("storage-jvm.args");
    }

    /** Of {@code beacon up}, without the size of its heap. */
    public static List<String> up() {
        return read("up-jvm.args");
    }

    private static List<String> read(String file) {
        try (InputStream in = LauncherFlags.class.getResourceAsStream(file)) {
            if (in == null) {
                throw new IllegalStateException("expected the resource " + file + ", but found none");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith("-"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
