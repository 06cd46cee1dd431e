package beacon.node.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import beacon.dht.blockstore.BlockHash;
import beacon.dht.wire.Multiaddr;
import beacon.dht.wire.PeerId;
import beacon.model.Cid;
import beacon.node.blocks.BlockNode;
import beacon.node.blocks.StoreFolder;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node of two runs in this process, with its store on a disk. */
class ShortCircuitIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final ByteString ZEROS = ByteString.copyFrom(new byte[100_000]);
    private static final Cid ID = BlockHash.sha256(Cid.RAW, ZEROS);

    /** The polynomial of CRC32C: a damage that the checksum of a store does not see. */
    private static final byte[] SAME_CHECKSUM = HexFormat.of().parseHex("f176ec0501");

    private final FakePeers network = new FakePeers(2, 2);
    private final PeerId here = network.nodes.get(0).id();
    private final PeerId elsewhere = network.nodes.get(1).id();

    @TempDir
    Path directory;

    private StoreFolder folder;
    private BlockNode node;
    private BlockPeers peers;

    @BeforeEach
    void start() {
        folder = StoreFolder.open(directory, 1 << 20);
        folder.blocks().put(ID, ZEROS);
        node = BlockNode.start(
                folder,
                new BlockNode.Settings(
                        folder.keys(), Multiaddr.parse("/ip4/127.0.0.1/tcp/0"), List.of(), "beacon-test"));
        peers = new ShortCircuit(network, Map.of(here, node.blocks()), PATIENCE);
    }

    @AfterEach
    void stop() {
        node.close();
        folder.close();
    }

    @Test
    void onlyANodeOfAnotherProcessIsAskedOverTheNetwork() {
        assertThat(peers.fetch(here, ID)).succeedsWithin(PATIENCE).isEqualTo(ZEROS);
        assertThat(network.fetches).hasValue(0);

        network.stored.get(elsewhere).put(ID, ZEROS);
        assertThat(peers.fetch(elsewhere, ID)).succeedsWithin(PATIENCE).isEqualTo(ZEROS);
        assertThat(network.fetches).hasValue(1);
    }

    @Test
    void damageThatTheStoreDoesNotSeeReachesNoReader() throws IOException {
        byte[] damaged = ZEROS.toByteArray();
        System.arraycopy(SAME_CHECKSUM, 0, damaged, 0, SAME_CHECKSUM.length);
        try (Stream<Path> files = Files.walk(directory)) {
            Files.write(
                    files.filter(file -> file.endsWith(ID.toString()))
                            .findFirst()
                            .orElseThrow(),
                    damaged);
        }
        assertThat(folder.blocks().get(ID)).contains(ByteString.copyFrom(damaged));

        assertNotFound();
    }

    @Test
    void aNodeThatWasStoppedIsNotRead() {
        node.blocks().close();

        assertNotFound();
    }

    private void assertNotFound() {
        assertThat(peers.fetch(here, ID))
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .havingCause()
                .matches(Showing::isNotFound);
    }
}
