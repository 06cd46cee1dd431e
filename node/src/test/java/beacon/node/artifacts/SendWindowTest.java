package beacon.node.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SendWindowTest {
    private static final long CELL_BYTES = 1_048_832;

    @Test
    void opensForTheDefaultCodeOnAQuickLink() {
        assertThat(SendWindow.after(14 * CELL_BYTES, Duration.ofMillis(300))).isEqualTo(4);
    }

    @Test
    void staysNarrowOnASlowLink() {
        assertThat(SendWindow.after(14 * CELL_BYTES, Duration.ofSeconds(5))).isEqualTo(2);
    }

    @Test
    void staysNarrowForStripesThatWouldFillTheHeap() {
        assertThat(SendWindow.after(32 * CELL_BYTES, Duration.ofMillis(300))).isEqualTo(2);
    }
}
