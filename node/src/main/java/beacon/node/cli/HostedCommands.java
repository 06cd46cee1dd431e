package beacon.node.cli;

import beacon.dht.wire.PeerId;
import beacon.node.blocks.BlockService;
import beacon.node.hosted.CommandHost;
import beacon.node.hosted.Request;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Deque;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.ExitCode;

/**
 * Commands that are typed while {@code beacon up} runs: it does them itself, since it is warm and has connections already. What
 * one opened stays open for the next.
 */
final class HostedCommands implements AutoCloseable {
    /** In a home: the socket that takes them; the launcher knows it, too. */
    private static final String SOCKET = "commands";

    /** What a process for one command has at most, and what the cluster itself needs. */
    private static final double HEAP_BYTES = 256 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(HostedCommands.class);

    private final InstantSource clock;
    private final Map<PeerId, BlockService> localNodes;
    private final Deque<Connections> idle = new ConcurrentLinkedDeque<>();

    private HostedCommands(InstantSource clock, Map<PeerId, BlockService> localNodes) {
        this.clock = clock;
        this.localNodes = localNodes;
    }

    /** Takes commands from now on; none when there is no room for them. */
    static AutoCloseable open(Path home, InstantSource clock, Map<PeerId, BlockService> localNodes) {
        HostedCommands commands = new HostedCommands(clock, localNodes);
        int most = (int) Math.round(Runtime.getRuntime().maxMemory() / HEAP_BYTES) - 1;
        if (most < 1) {
            return commands;
        }
        try {
            CommandHost host = CommandHost.open(home.resolve(SOCKET), most, commands::run);
            return () -> {
                host.close();
                commands.close();
            };
        } catch (UncheckedIOException e) {
            LOG.warn("commands run in processes of their own: {}", String.valueOf(e.getCause()));
            return commands;
        }
    }

    private OptionalInt run(Request request, InputStream in, OutputStream out, OutputStream err) {
        String[] arguments = request.arguments().toArray(String[]::new);
        if (!BeaconCli.isOfCluster(arguments)) {
            return OptionalInt.empty();
        }
        Connections last = idle.poll();
        Connections connections = last == null ? new Connections(localNodes) : last;
        int exitCode = ExitCode.SOFTWARE;
        try {
            exitCode = BeaconCli.ofCluster(new Session(
                            new RootCommand(),
                            Console.of(in, out, err, request.environment()),
                            request.environment(),
                            request.directory(),
                            clock,
                            connections))
                    .runNext(arguments);
        } finally {
            if (exitCode != ExitCode.OK) {
                // Whatever broke, the next command does not meet it; and who interrupted this one does not mean its
                // end.
                Thread.interrupted();
                connections.close();
            }
            idle.push(connections);
        }
        return OptionalInt.of(exitCode);
    }

    @Override
    public void close() {
        idle.forEach(Connections::close);
    }
}
