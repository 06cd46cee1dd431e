package beacon.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import beacon.node.process.MemberCluster;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node is replaced by an empty one, and the steward fills that: how long it takes, and how much the nodes send for it. All
 * are processes. No build runs it, since it needs 32 GB of disk; docs/performance.md has the command.
 */
class LostNodeBenchmark {
    /** Of 1 MiB, on each node. */
    private static final int BLOCKS = Integer.getInteger("beacon.lost.blocks", 10_000);

    /** The narrowest code: with 10+4 so many blocks on each node would be 150 GB. */
    private static final int DATA_SHARDS = 2;

    private static final String CODE = DATA_SHARDS + "+1";
    private static final int NODES = DATA_SHARDS + 1;
    private static final int LOST = 1;

    /** More than the steward works on at once. */
    private static final int FILES = 40;

    private static final double GOAL = 1.05;
    private static final Duration PATIENCE = Duration.ofMinutes(30);
    private static final Duration LOOK = Duration.ofSeconds(1);
    private static final List<String> JVM = List.of("-Xmx256m", "-XX:+UseParallelGC", "-XX:+ExitOnOutOfMemoryError");

    /** No audit reads meanwhile, and the throttle is not the limit. */
    private static final Map<String, String> STEWARD = Map.of(
            "steward.beat", "1s",
            "steward.bar-beats", "3600",
            "steward.ping", "2s",
            "steward.bytes-per-second", "1GiB");

    @TempDir
    Path directory;

    @Test
    void everyBlockIsMadeAgainOfLittleMoreThanKOthers() throws IOException {
        try (HealingCluster cluster =
                new HealingCluster(directory, NODES, STEWARD, new StorageFleet.Options("1TiB", JVM, ""), JVM)) {
            fill(cluster);
            StorageFleet fleet = cluster.fleet;
            List<Path> lost = fleet.blocks(LOST);
            long lostBytes =
                    lost.stream().mapToLong(block -> block.toFile().length()).sum();
            fleet.kill(LOST);
            SoakFaults.delete(fleet.home(LOST).resolve("data"));
            cluster.await("the node to be seen down", () -> cluster.nodesThatAre("down") == 1);

            double sentBefore = sentBytes(fleet, LOST + 1);
            long start = System.nanoTime();
            fleet.start(LOST);
            MemberCluster.await("all blocks to be back", PATIENCE, () -> {
                LockSupport.parkNanos(LOOK.toNanos());
                return lost.stream().allMatch(Files::exists);
            });
            double seconds = (System.nanoTime() - start) / 1e9;
            double amplification = (sentBytes(fleet, LOST) - sentBefore) / (DATA_SHARDS * lostBytes);
            print(lost.size(), lostBytes, seconds, amplification);

            assertThat(lost).hasSizeGreaterThanOrEqualTo(BLOCKS);
            // Manifests and lists are copied, for one read each.
            assertThat(amplification).isBetween(0.99, GOAL);
            cluster.await("the log to know all columns", () -> hasAllOnEachNode(cluster));
            fleet.kill(NODES);
            cluster.must("get", name(0), "--out", "back");
            assertThat(Files.mismatch(directory.resolve("file"), directory.resolve("back")))
                    .isEqualTo(-1);
        }
    }

    /** Manifests stay endangered: they want five copies, which is more than there are nodes. */
    private static boolean hasAllOnEachNode(HealingCluster cluster) {
        return cluster.rows("repair", "ls", "-o", "json").stream()
                .allMatch(group -> group.get("whole").getAsInt() == NODES);
    }

    private static String name(int number) {
        return "ucxl://any:any@bench:lost/*^/file-" + number;
    }

    /** One file under many names: each put has its own key, and so its own blocks. */
    private void fill(HealingCluster cluster) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        byte[] stripe = new byte[DATA_SHARDS << 20];
        try (OutputStream out = Files.newOutputStream(directory.resolve("file"))) {
            for (int stripes = 0; stripes * FILES < BLOCKS; stripes++) {
                random.nextBytes(stripe);
                out.write(stripe);
            }
        }
        for (int number = 0; number < FILES; number++) {
            cluster.must("put", "file", name(number), "--code", CODE);
            System.out.printf("put %d of %d%n", number + 1, FILES);
        }
    }

    /** By the nodes from this one on, as they count themselves: what was asked for too much or in vain is in it. */
    private static double sentBytes(StorageFleet fleet, int first) {
        String metric = "beacon_bitswap_bytes_sent_total ";
        return IntStream.rangeClosed(first, NODES)
                .mapToObj(number -> fleet.get(number, "/metrics")
                        .lines()
                        .filter(line -> line.startsWith(metric))
                        .findFirst()
                        .orElseThrow())
                .mapToDouble(line -> Double.parseDouble(line.substring(metric.length())))
                .sum();
    }

    private static void print(int blocks, long bytes, double seconds, double amplification) {
        JsonObject said = new JsonObject();
        said.addProperty("java", Runtime.version().toString());
        said.addProperty("processors", Runtime.getRuntime().availableProcessors());
        said.addProperty("coding", CODE);
        said.addProperty("blocks", blocks);
        said.addProperty("bytes", bytes);
        said.addProperty("seconds", seconds);
        said.addProperty("read_amplification", amplification);
        System.out.println(said);
    }
}
