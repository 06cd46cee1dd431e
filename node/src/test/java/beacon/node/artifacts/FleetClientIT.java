package beacon.node.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import beacon.dht.bitswap.Bitswap;
import beacon.dht.blockstore.BlockHash;
import beacon.dht.kademlia.KadConfig;
import beacon.dht.libp2p.Limits;
import beacon.dht.libp2p.PeerKeys;
import beacon.dht.libp2p.TcpHost;
import beacon.dht.node.DhtLoop;
import beacon.dht.placement.PlacementLimits;
import beacon.dht.wire.Multiaddr;
import beacon.model.Cid;
import beacon.node.ca.CertificateAuthority;
import beacon.node.ca.CertificateRequest;
import beacon.node.config.StorageConfig;
import beacon.node.introduction.Credentials;
import beacon.node.process.FreePorts;
import beacon.node.storage.StorageNode;
import beacon.proto.grpc.PeerIdentity;
import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FleetClientIT {
    @TempDir
    Path directory;

    private Credentials credentials() {
        CertificateAuthority authority =
                CertificateAuthority.create(directory.resolve("ca"), "test", "Test", InstantSource.system());
        PeerIdentity alice = new PeerIdentity("test", PeerIdentity.Kind.CLIENT, "alice");
        return Credentials.read(authority.issue(
                directory.resolve("alice"), new CertificateRequest(alice, List.of(), Duration.ofDays(1))));
    }

    private static TcpHost host(int number, DhtLoop loop) {
        return TcpHost.start(new TcpHost.Settings(
                new PeerKeys(ByteBuffer.allocate(32).putInt(number).array()),
                List.of(Multiaddr.parse("/ip4/127.0.0.1/tcp/0")),
                Limits.forLoopback(),
                loop,
                new SecureRandom(),
                InstantSource.system(),
                "silent",
                false));
    }

    @Test
    void reachesMoreNodesThanANodeTakesConnections() {
        DhtLoop loop = new DhtLoop();
        int count = Limits.defaults().connections().total() + 10;
        List<TcpHost> hosts =
                IntStream.range(0, count).mapToObj(i -> host(i, loop)).toList();
        try (FleetClient client = FleetClient.open(credentials(), Duration.ofMinutes(1), "test")) {
            client.know(hosts.stream()
                    .map(host -> new FleetNode(host.id(), host.listenAddresses(), "", 1, 1, true, true))
                    .toList());

            for (TcpHost host : hosts) {
                assertThat(client.ping(host.id())).succeedsWithin(Duration.ofMinutes(1));
            }
        } finally {
            hosts.stream()
                    .map(host ->
                            CompletableFuture.supplyAsync(host::close, loop).thenCompose(closed -> closed))
                    .toList()
                    .forEach(CompletableFuture::join);
            loop.shutdown();
        }
    }

    /** As when all repairs go to the one node that replaces a lost one. */
    @Test
    void placesMoreBlocksOnOneNodeAtOnceThanItTakesStreams() {
        DhtLoop loop = new DhtLoop();
        Credentials credentials = credentials();
        Multiaddr address =
                Multiaddr.parse("/ip4/127.0.0.1/tcp/" + FreePorts.find(1).get(0));
        StorageNode.Settings settings = new StorageNode.Settings(
                directory.resolve("node"),
                address,
                List.of(),
                "rack",
                1 << 30,
                StorageConfig.SCRUB_PASS,
                KadConfig.server(KadConfig.BEACON, List.of()),
                credentials,
                "test");
        List<Block> blocks = IntStream.range(0, 10 * PlacementLimits.defaults().streamsPerPeer())
                .mapToObj(number -> Block.raw(ByteString.copyFromUtf8("block " + number)))
                .toList();
        try (StorageNode node = StorageNode.start(settings, loop);
                FleetClient client = FleetClient.open(credentials, Duration.ofMinutes(1), "test")) {
            client.know(List.of(new FleetNode(node.id(), List.of(address), "", 1, 1, true, true)));

            CompletableFuture<Void> placed = CompletableFuture.allOf(blocks.stream()
                    .map(block -> client.place(node.id(), block.cid(), block.bytes()))
                    .toArray(CompletableFuture[]::new));

            assertThat(placed).succeedsWithin(Duration.ofMinutes(1));
            assertThat(blocks)
                    .allSatisfy(block -> assertThat(
                                    client.fetch(node.id(), block.cid()).join())
                            .isEqualTo(block.bytes()));
        } finally {
            loop.shutdown();
        }
    }

    @Test
    void aBlockThatNobodyWaitsForIsNotAskedForAnyLonger() {
        DhtLoop loop = new DhtLoop();
        TcpHost silent = host(0, loop);
        CompletableFuture.runAsync(() -> silent.handle(Bitswap.PROTOCOL, stream -> {}), loop)
                .join();
        Cid cid = BlockHash.sha256(Cid.RAW, ByteString.copyFromUtf8("nowhere"));
        try (FleetClient client = FleetClient.open(credentials(), Duration.ofSeconds(1), "test")) {
            client.know(List.of(new FleetNode(silent.id(), silent.listenAddresses(), "", 1, 1, true, true)));

            CompletableFuture<ByteString> fetched = client.fetch(silent.id(), cid);

            assertThat(fetched).failsWithin(Duration.ofMinutes(1));
            assertThat(client.sessions()).isZero();
        } finally {
            CompletableFuture.supplyAsync(silent::close, loop)
                    .thenCompose(closed -> closed)
                    .join();
            loop.shutdown();
        }
    }
}
