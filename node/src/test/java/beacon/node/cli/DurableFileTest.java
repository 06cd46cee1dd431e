package beacon.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DurableFileTest {
    @TempDir
    Path directory;

    @Test
    void whatIsWrittenWhileTheDiskIsAtWorkIsKept() throws IOException {
        byte[] bytes = new byte[100 << 20];
        new SplittableRandom(1).nextBytes(bytes);
        Path path = directory.resolve("long");

        try (DurableFile file = new DurableFile(path)) {
            file.write(bytes[0]);
            for (int at = 1; at < bytes.length; at += 1 << 20) {
                file.write(bytes, at, Math.min(1 << 20, bytes.length - at));
            }
            file.force();
        }

        assertThat(Files.readAllBytes(path)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 512 << 10, (512 << 10) + 1, 9 * (512 << 10), 5_000_001})
    void writingGoesOnAfterEachForce(int length) throws IOException {
        byte[] bytes = new byte[2 * length];
        new SplittableRandom(1).nextBytes(bytes);
        Path path = directory.resolve("twice");

        try (DurableFile file = new DurableFile(path)) {
            file.write(bytes, 0, length);
            file.force();
            assertThat(path).hasSize(length);
            file.write(bytes, length, length);
            file.force();
        }

        assertThat(Files.readAllBytes(path)).isEqualTo(bytes);
    }

    @Test
    void aFullDiskStopsTheWriterAndIsNeverForgotten() throws IOException {
        Path full = Path.of("/dev/full");
        assumeTrue(Files.isWritable(full), "this system has no /dev/full");

        try (DurableFile file = new DurableFile(FileChannel.open(full, StandardOpenOption.WRITE))) {
            IOException first = catchIOException(() -> file.write(new byte[8 << 20]));

            assertThat(first).hasMessageContaining("expected the disk to take the file");
            assertThatThrownBy(file::force)
                    .rootCause()
                    .isSameAs(first.getCause().getCause());
        }
    }

    @Test
    void whatIsThereIsNotTouched() throws IOException {
        Path path = Files.writeString(directory.resolve("there"), "before");

        assertThatThrownBy(() -> new DurableFile(path)).isInstanceOf(FileAlreadyExistsException.class);

        assertThat(path).hasContent("before");
    }
}
