package beacon.node.artifacts;

import java.time.Duration;

/**
 * How many stripes a writer has on their way. Two at least, one to disks and one to nodes. More keep the processors at work
 * while a disk is late, but on a slow link they would only bring each block nearer to its timeout.
 */
final class SendWindow {
    static final int LEAST = 2;

    private static final int MOST = 4;
    private static final long MOST_BYTES = 64 << 20;
    private static final Duration QUICK = Duration.ofSeconds(1);

    private SendWindow() {}

    /** The stripes that may be on their way after one of so many bytes, of all columns, was placed in this time. */
    static int after(long stripeBytes, Duration took) {
        return took.compareTo(QUICK) < 0 && MOST * stripeBytes <= MOST_BYTES ? MOST : LEAST;
    }
}
