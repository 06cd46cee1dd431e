package beacon.node.artifacts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import beacon.dht.artifact.Coding;
import beacon.dht.artifact.Manifest;
import beacon.dht.wire.PeerId;
import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BlockNamesTest {
    private final FakePeers peers = new FakePeers(5, 5);

    @Test
    void aColumnThatOnlyThePinKnowsIsRefused() {
        PayloadPlacer.Settings settings = new PayloadPlacer.Settings(
                peers.nodes,
                Coding.COPIES,
                100,
                CellHash.BLAKE3,
                ByteString.copyFromUtf8("seed"),
                Runnable::run,
                bytes -> {},
                StripeLog.NONE);
        Pin pin;
        try (PayloadPlacer placer = new PayloadPlacer(peers, settings)) {
            placer.write(new byte[50], 0, 50);
            pin = placer.finish(ByteString.copyFrom(new byte[16]), Manifest.BYTES)
                    .pin();
        }
        List<PeerId> copies =
                pin.groups().get(0).columns().stream().flatMap(Optional::stream).toList();
        BlockNames names = new BlockNames(peers);

        assertThat(names.column(pin.manifest(), 1, 4, copies)).hasSize(1);
        assertThatExceptionOfType(ArtifactException.class)
                .isThrownBy(() -> names.column(pin.manifest(), 1, 13, copies))
                .withMessageContaining("below 5");
    }
}
