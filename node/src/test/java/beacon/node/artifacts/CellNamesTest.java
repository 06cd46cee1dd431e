package beacon.node.artifacts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import beacon.dht.artifact.Coding;
import beacon.dht.artifact.Manifest;
import beacon.dht.wire.PeerId;
import beacon.model.Cid;
import beacon.node.artifacts.Pin.PinnedGroup;
import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Which hash names which block, and that any machine reads and repairs what any other one has named (ADR 32). */
class CellNamesTest {
    private static final int CELL = 100;
    private static final Coding CODE = new Coding(4, 2);
    private static final int LOST = 2;

    private final FakePeers peers = new FakePeers(9, 9);
    private final byte[] payload = new byte[3_000];

    private Pin place(byte[] bytes, CellHash hash) {
        new Random(20_261_221).nextBytes(bytes);
        PayloadPlacer.Settings settings = new PayloadPlacer.Settings(
                peers.nodes,
                CODE,
                CELL,
                hash,
                ByteString.copyFromUtf8("seed"),
                Runnable::run,
                written -> {},
                StripeLog.NONE);
        try (PayloadPlacer placer = new PayloadPlacer(peers, settings)) {
            placer.write(bytes, 0, bytes.length);
            return placer.finish(ByteString.copyFrom(new byte[16]), Manifest.BYTES)
                    .pin();
        }
    }

    private static PeerId holder(PinnedGroup group, int column) {
        return group.columns().get(column).orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({"sha_ni, SHA2_256", "sha2, SHA2_256", "avx2, BLAKE3", ", SHA2_256"})
    void blake3IsChosenWhereTheProcessorIsKnownToLackShaInstructions(String itHas, CellHash chosen) {
        assertThat(CellHash.quickest(feature -> Optional.ofNullable(itHas).map(feature::equals)))
                .isEqualTo(chosen);
    }

    @ParameterizedTest
    @CsvSource({"SHA2_256, 0x12", "BLAKE3, 0x1e"})
    void cellsAreNamedByTheChosenHashAndAllElseBySha256(CellHash hash, long multicodec) {
        Pin small = place(new byte[CELL], hash);
        assertThat(names()).isNotEmpty().allMatch(cid -> cid.hashFunction() == Cid.SHA2_256);
        assertThat(small.groups()).extracting(PinnedGroup::coding).containsOnly(Coding.COPIES);
        peers.stored.values().forEach(Map::clear);

        place(payload, hash);

        assertThat(names())
                .extracting(Cid::codec, Cid::hashFunction)
                .containsOnly(tuple(Cid.RAW, multicodec), tuple(Cid.DAG_CBOR, Cid.SHA2_256));
    }

    private List<Cid> names() {
        return peers.stored.values().stream()
                .flatMap(kept -> kept.keySet().stream())
                .toList();
    }

    @ParameterizedTest
    @EnumSource(CellHash.class)
    void anArtifactIsReadAndRepairedWhateverNamesItsCells(CellHash hash) throws Exception {
        Pin pin = place(payload, hash);
        PinnedGroup coded = pin.groups().get(1);
        PeerId lost = holder(coded, LOST);
        Map<Cid, ByteString> before = Map.copyOf(peers.stored.get(lost));
        peers.dead.add(lost);

        assertThat(read(pin)).isEqualTo(payload);

        PeerId target = peers.nodes.stream()
                .map(FleetNode::id)
                .filter(id -> !coded.columns().contains(Optional.of(id)))
                .findFirst()
                .orElseThrow();
        Map<Integer, PeerId> whole = new TreeMap<>();
        for (int column = 0; column < CODE.columns(); column++) {
            if (column != LOST) {
                whole.put(column, holder(coded, column));
            }
        }
        List<PeerId> described =
                pin.groups().get(0).columns().stream().flatMap(Optional::stream).toList();
        ColumnRepair.Done done = new ColumnRepair(peers, bytes -> {}, bytes -> {})
                .run(new ColumnRepair.Task(pin.manifest(), 1, LOST, whole, described, target));

        assertThat(done.blocksWritten()).isEqualTo(coded.blocks());
        assertThat(peers.stored.get(target)).containsAllEntriesOf(cells(before, hash));
    }

    private static Map<Cid, ByteString> cells(Map<Cid, ByteString> kept, CellHash hash) {
        Map<Cid, ByteString> cells = new TreeMap<>(Comparator.comparing(Cid::toString));
        kept.forEach((cid, bytes) -> {
            if (cid.codec() == Cid.RAW) {
                cells.put(cid, bytes);
            }
        });
        assertThat(cells)
                .isNotEmpty()
                .allSatisfy((cid, bytes) -> assertThat(cid).isEqualTo(hash.id(bytes)));
        return cells;
    }

    private byte[] read(Pin pin) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new PayloadStream(ArtifactReader.open(peers, pin, Runnable::run)).transferTo(out);
        return out.toByteArray();
    }
}
