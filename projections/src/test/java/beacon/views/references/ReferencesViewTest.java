package beacon.views.references;

import static org.assertj.core.api.Assertions.assertThat;

import beacon.index.log.AnAppend;
import beacon.model.Cid;
import beacon.proto.v1.Event;
import beacon.proto.v1.PointerRemoved;
import beacon.proto.v1.PointerSet;
import beacon.proto.v1.ReferenceState;
import beacon.views.KeyValues;
import beacon.views.MemoryKeyValues;
import beacon.views.TestLog;
import beacon.views.View;
import beacon.views.ViewDigest;
import beacon.views.ViewRunner;
import beacon.views.ViewSnapshot;
import beacon.views.pins.PinEvents;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The view does not look for what it knows from the log; were it wrong, a listing or its digest would show it. */
class ReferencesViewTest {
    private static final View VIEW = new ReferencesView();
    private static final int FEW = 4;

    @Property(tries = 200)
    void knowsWhatPointsAndWhatPointedWhereverTheCommitsFall(@ForAll long seed) {
        Random random = new Random(seed);
        TestLog log = new TestLog();
        KeyValues store = new MemoryKeyValues();
        ViewRunner runner = new ViewRunner(store, List.of(VIEW));
        Map<Integer, Integer> targets = new HashMap<>();
        Map<Integer, SortedSet<Integer>> everNamed = new HashMap<>();

        for (int step = random.nextInt(40); step >= 0; step--) {
            int name = random.nextInt(FEW);
            String address = AnAppend.address("names/" + name);
            if (random.nextInt(FEW) == 0 && targets.remove(name) != null) {
                log.append(Event.newBuilder()
                        .setPointerRemoved(PointerRemoved.newBuilder().setAddress(address))
                        .build());
            } else {
                int artifact = random.nextInt(FEW);
                log.append(Event.newBuilder()
                        .setPointerSet(
                                PointerSet.newBuilder().setAddress(address).setCid(PinEvents.manifest(artifact)))
                        .build());
                targets.put(name, artifact);
                everNamed.computeIfAbsent(artifact, first -> new TreeSet<>()).add(name);
            }
            if (step == 0 || random.nextInt(FEW) == 0) {
                log.run(runner);
            }
        }

        try (ViewSnapshot state = ViewRunner.snapshot(store, VIEW)) {
            everNamed.forEach((artifact, names) -> assertThat(
                            ReferencesView.list(state, Cid.of(PinEvents.manifest(artifact)), "", FEW))
                    .extracting(ReferenceState::getLive)
                    .isEqualTo(names.stream()
                            .map(name -> artifact.equals(targets.get(name)))
                            .toList()));
            assertThat(ViewDigest.of(state.checkpoint().digest())).hasToString(TestLog.digestOf(state));
        }
    }
}
