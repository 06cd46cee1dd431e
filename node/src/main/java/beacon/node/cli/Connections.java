package beacon.node.cli;

import beacon.dht.wire.PeerId;
import beacon.index.client.BeaconClient;
import beacon.index.client.ClientOptions;
import beacon.index.tls.TlsFiles;
import beacon.keys.client.Channels;
import beacon.node.artifacts.FleetClient;
import beacon.node.blocks.BlockService;
import beacon.node.config.Endpoint;
import beacon.node.introduction.Credentials;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Clients of the cluster, of storage nodes and of custodians. What a command opened stays open for the next one of a batch, since
 * handshakes take longer than the rest of a small put. Of each kind there is one: a command that wants another cluster, caller or
 * timeout gets a new one in its place. Belongs to one thread.
 */
final class Connections implements AutoCloseable {
    private final Kept<BeaconClient> index = new Kept<>();
    private final Kept<FleetClient> fleet = new Kept<>();
    private final Kept<Channels> custodians = new Kept<>();
    private final Map<PeerId, BlockService> localNodes;

    /** Of a process without storage nodes. */
    Connections() {
        this(Map.of());
    }

    Connections(Map<PeerId, BlockService> localNodes) {
        this.localNodes = localNodes;
    }

    /** What a client is for. */
    private record Terms(List<Endpoint> endpoints, TlsFiles tls, List<Long> writtenMillis, Duration timeout) {
        /** The files may be replaced by those of another certificate at any time. */
        static Terms of(List<Endpoint> endpoints, TlsFiles tls, Duration timeout) {
            List<Long> written = Stream.of(tls.ca(), tls.certificate(), tls.key())
                    .map(Path::toFile)
                    .map(File::lastModified)
                    .toList();
            return new Terms(endpoints, tls, written, timeout);
        }
    }

    /** The client of one kind that was opened last. Names no class of one before it is wanted: beacon dht starts without them. */
    private static final class Kept<T> {
        private @Nullable Terms terms;
        private @Nullable T client;
        private Runnable end = () -> {};

        T get(Terms wanted, Supplier<T> opener, Consumer<T> closer) {
            T open = client;
            if (open != null && wanted.equals(terms)) {
                return open;
            }
            close();
            T opened = opener.get();
            end = () -> closer.accept(opened);
            client = opened;
            terms = wanted;
            return opened;
        }

        void close() {
            Runnable last = end;
            end = () -> {};
            client = null;
            last.run();
        }
    }

    /** A client of the cluster, which the caller closes. */
    BeaconClient index(Profile profile, Duration timeout) {
        List<String> targets =
                profile.endpoints().stream().map(Endpoint::toString).toList();
        return index.get(
                        Terms.of(profile.endpoints(), profile.tls(), Duration.ZERO),
                        () -> BeaconClient.open(new ClientOptions(targets, profile.tls(), timeout)),
                        BeaconClient::close)
                .share(timeout);
    }

    /** A client of storage nodes, which the caller closes. */
    FleetClient fleet(TlsFiles tls, Duration timeout) {
        FleetClient last = fleet.client;
        if (last != null && last.hasFailed()) {
            fleet.close();
        }
        return fleet.get(
                        Terms.of(List.of(), tls, timeout),
                        () -> FleetClient.open(Credentials.read(tls), timeout, BuildVersion.text()),
                        FleetClient::close)
                .share();
    }

    /** The storage nodes that run in this process, and need no connection to be read. */
    Map<PeerId, BlockService> localNodes() {
        return localNodes;
    }

    /** Connections to custodians, which the caller closes. */
    Channels custodians(TlsFiles tls, Duration timeout) {
        return custodians
                .get(
                        Terms.of(List.of(), tls, timeout),
                        () -> new Channels(tls.clientContext(), timeout),
                        Channels::close)
                .share();
    }

    /** Closes what is open; what is asked for later is opened anew. */
    @Override
    public void close() {
        custodians.close();
        fleet.close();
        index.close();
    }
}
