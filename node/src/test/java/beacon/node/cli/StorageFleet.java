package beacon.node.cli;

import beacon.index.tls.TlsFiles;
import beacon.node.process.FreePorts;
import beacon.node.process.JavaCommand;
import beacon.node.process.LocalProcess;
import beacon.node.process.MemberCluster;
import beacon.node.process.Places;
import beacon.proto.grpc.PeerIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Storage nodes as processes of their own, numbered from 1, beside the members of an index. */
final class StorageFleet implements AutoCloseable {
    private static final Duration START = Duration.ofMinutes(2);
    private static final List<String> JVM = List.of(
            "-Xmx64m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xss256k", "-XX:MaxDirectMemorySize=64m");

    private final Path directory;
    private final MemberCluster members;
    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Integer> httpPorts;
    private final Map<Integer, LocalProcess> running = new TreeMap<>();

    private final Options options;
    private final Places places;

    /**
     * What each node is like.
     *
     * @param more lines of its configuration
     */
    record Options(String capacity, List<String> jvmFlags, String more) {
        /** One that starts quickly and keeps little. */
        static Options small(String more) {
            return new Options("4GiB", JVM, more);
        }
    }

    StorageFleet(Path directory, MemberCluster members, int size) throws IOException {
        this(directory, members, size, Options.small(""));
    }

    /** Writes their configurations. */
    StorageFleet(Path directory, MemberCluster members, int size, Options options) throws IOException {
        this(directory, members, size, options, Places.LOOPBACK);
    }

    /** The same with processes that run elsewhere: as s1, s2, … */
    StorageFleet(Path directory, MemberCluster members, int size, Options options, Places places) throws IOException {
        this.places = places;
        this.options = options;
        this.directory = directory;
        this.members = members;
        this.httpPorts = FreePorts.find(size);
        for (int number = 1; number <= size; number++) {
            members.issue(PeerIdentity.Kind.STORAGE, name(number));
            writeConfig(number);
        }
    }

    private static String name(int number) {
        return "s" + number;
    }

    private void writeConfig(int number) throws IOException {
        TlsFiles tls = TlsFiles.in(directory.resolve("members").resolve("tls").resolve(name(number)));
        Files.createDirectories(home(number));
        Files.writeString(home(number).resolve("beacon.yaml"), """
            role: storage
            storage: {data: data, listen: "%s:0", domain: "rack-%d/%s", capacity: %s}
            index: {endpoints: "%s"}
            http: {listen: "%s:%d"}
            tls: {ca: "%s", certificate: "%s", key: "%s"}
            log: {format: text}
            %s
            """.formatted(
                        places.host(name(number)),
                        number % 7,
                        name(number),
                        options.capacity(),
                        String.join(",", members.endpoints()),
                        places.host(name(number)),
                        httpPorts.get(number - 1),
                        tls.ca(),
                        tls.certificate(),
                        tls.key(),
                        options.more()));
    }

    Path home(int number) {
        return directory.resolve("storage-" + name(number));
    }

    /** Files of the blocks that a node keeps. It may run: what comes or goes meanwhile may be missing. */
    List<Path> blocks(int number) {
        List<Path> all = new ArrayList<>();
        try {
            Files.walkFileTree(home(number).resolve("data/blocks/blocks"), new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    all.add(file);
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException gone) {
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException("expected to list the blocks of node " + number, e);
        }
        return all;
    }

    /** The same without manifests, lists and small files. */
    List<Path> largeBlocks(int number) {
        return blocks(number).stream()
                .filter(file -> file.toFile().length() > 100_000)
                .toList();
    }

    void start(int number) {
        ProcessBuilder command = JavaCommand.of(
                BeaconCli.class,
                options.jvmFlags(),
                List.of("node", "--config", home(number).resolve("beacon.yaml").toString()));
        command.command().addAll(0, places.launcher(name(number)));
        running.put(number, LocalProcess.start(name(number), command, log(number)));
    }

    void startAll() {
        for (int number = 1; number <= httpPorts.size(); number++) {
            start(number);
        }
        for (int number = 1; number <= httpPorts.size(); number++) {
            awaitReady(number);
        }
    }

    void awaitReady(int number) {
        MemberCluster.await("storage node " + number + " to be ready", START, () -> {
            if (!running.get(number).isAlive()) {
                throw new IllegalStateException(running.get(number).logTail());
            }
            return get(number, "/readyz").startsWith("200 ");
        });
    }

    /** Status and body of a page; empty when nobody answers. */
    String get(int number, String page) {
        try {
            HttpResponse<String> response = http.send(
                    HttpRequest.newBuilder(URI.create("http://%s:%d%s"
                                    .formatted(places.host(name(number)), httpPorts.get(number - 1), page)))
                            .timeout(Duration.ofSeconds(10))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            return response.statusCode() + " " + response.body();
        } catch (IOException e) {
            return "";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }

    LocalProcess process(int number) {
        return running.get(number);
    }

    /** Has every node print what its threads do into its log file. */
    void dumpThreads() throws IOException {
        for (LocalProcess process : running.values()) {
            new ProcessBuilder("kill", "-QUIT", Long.toString(process.pid())).start();
        }
    }

    boolean hasDumpedThreads(int number) {
        try {
            return Files.readString(log(number)).contains("Full thread dump");
        } catch (IOException e) {
            throw new UncheckedIOException("expected to read " + log(number), e);
        }
    }

    Path log(int number) {
        return directory.resolve(name(number) + ".log");
    }

    /** SIGKILL. */
    void kill(int number) {
        running.get(number).kill();
    }

    @Override
    public void close() {
        running.values().forEach(LocalProcess::close);
    }
}
