package beacon.bench;

import beacon.index.tls.TlsFiles;
import beacon.node.cli.BeaconCli;
import beacon.node.process.FreePorts;
import beacon.node.process.JavaCommand;
import beacon.node.process.LauncherFlags;
import beacon.node.process.LocalProcess;
import beacon.node.process.MemberCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The heap of one storage node, in a process of its own beside the embedded cluster, while a file is put and got. */
final class NodeMeasurement {
    private static final String NAME = "apart";
    private static final String ADDRESS = "ucxl://any:any@bench:files/*^/apart";
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Far more than the others have, so that it is chosen for every file. */
    private static final String CAPACITY = "1TiB";

    private final EmbeddedCluster cluster;
    private final Path directory;
    private final HttpClient http = HttpClient.newHttpClient();

    /** @param directory where {@link FilesMeasurement} left its file */
    NodeMeasurement(EmbeddedCluster cluster, Path directory) {
        this.cluster = cluster;
        this.directory = directory;
    }

    Result run() throws IOException {
        Path home = Files.createDirectories(directory.resolve(NAME));
        int port = FreePorts.find(1).get(0);
        GcLog log = new GcLog(home.resolve("gc"));
        List<String> flags = new ArrayList<>(LauncherFlags.storage());
        flags.add(log.flag());
        ProcessBuilder command = JavaCommand.of(
                BeaconCli.class,
                flags,
                List.of("node", "--config", config(home, port).toString()));
        try (LocalProcess node = LocalProcess.start(NAME, command, home.resolve("log"))) {
            MemberCluster.await("a storage node to be ready", PATIENCE, () -> isReady(node, port));
            cluster.run("put", directory.resolve(FilesMeasurement.FILE).toString(), ADDRESS);
            cluster.run("get", ADDRESS, "--out", home.resolve("back").toString());
        }
        return Result.within(
                "storage_node_heap", Unit.BYTES, List.of((double) log.peakBytes()), FilesMeasurement.HEAP_GOAL_BYTES);
    }

    private Path config(Path home, int port) throws IOException {
        TlsFiles tls = cluster.storageTls(NAME);
        return Files.writeString(home.resolve("beacon.yaml"), """
                role: storage
                storage: {data: data, listen: "127.0.0.1:0", domain: "rack-apart/apart", capacity: %s}
                index: {endpoints: "%s"}
                http: {listen: "127.0.0.1:%d"}
                tls: {ca: "%s", certificate: "%s", key: "%s"}
                """.formatted(
                        CAPACITY, String.join(",", cluster.endpoints()), port, tls.ca(), tls.certificate(), tls.key()));
    }

    private boolean isReady(LocalProcess node, int port) {
        if (!node.isAlive()) {
            throw new BenchException("expected a storage node to run, but it ended: " + node.logTail());
        }
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/readyz"))
                .timeout(PATIENCE)
                .build();
        try {
            return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
        } catch (IOException notYet) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BenchException("expected a storage node to be ready, but was interrupted");
        }
    }
}
