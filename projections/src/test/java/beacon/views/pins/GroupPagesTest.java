package beacon.views.pins;

import static org.assertj.core.api.Assertions.assertThat;

import beacon.proto.v1.KeptGroup;
import beacon.views.KeyValues;
import beacon.views.LogEntry;
import beacon.views.MemoryKeyValues;
import beacon.views.TestLog;
import beacon.views.View;
import beacon.views.ViewDigest;
import beacon.views.ViewRunner;
import beacon.views.ViewSnapshot;
import beacon.views.ViewState;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Groups that share pages are a map by their numbers, wherever the commits fall. */
class GroupPagesTest {
    private static final int STEPS = 10 * GroupPages.GROUPS;

    @Property(tries = 100)
    void behaveAsAMapAndLeaveNothingBehind(@ForAll long seed) {
        Random random = new Random(seed);
        Changes changes = new Changes(random);
        TestLog log = new TestLog();
        KeyValues store = new MemoryKeyValues();
        ViewRunner runner = new ViewRunner(store, List.of(changes));

        while (runner.nextSequence() <= STEPS || !changes.expected.isEmpty()) {
            for (int entries = random.nextInt(2 * GroupPages.GROUPS); entries >= 0; entries--) {
                log.append(TestLog.joined(1, "rack", 1));
            }
            log.run(runner);
            try (ViewSnapshot pages = ViewRunner.snapshot(store, changes)) {
                for (long number = 0; number <= changes.next; number++) {
                    assertThat(GroupPages.find(pages, number))
                            .isEqualTo(Optional.ofNullable(changes.expected.get(number)));
                }
                assertThat(GroupPages.all(pages, List.copyOf(changes.expected.keySet())))
                        .isEqualTo(List.copyOf(changes.expected.values()));
            }
        }

        try (ViewSnapshot pages = ViewRunner.snapshot(store, changes)) {
            assertThat(TestLog.digestOf(pages)).isEqualTo(new ViewDigest().toString());
            assertThat(pages.checkpoint().digest()).isEqualTo(new ViewDigest().bytes());
        }
    }

    /** Makes a change by lot for each entry, whatever that says; after {@link #STEPS} it adds no more. */
    private static final class Changes implements View {
        private final Random random;
        private final SortedMap<Long, KeptGroup> expected = new TreeMap<>();
        private long next;

        Changes(Random random) {
            this.random = random;
        }

        @Override
        public String name() {
            return "pages";
        }

        @Override
        public int version() {
            return 1;
        }

        @Override
        public void evolve(LogEntry entry, ViewState state) {
            List<Integer> columns = Collections.nCopies(1 + random.nextInt(256), random.nextInt());
            KeptGroup group = KeptGroup.newBuilder()
                    .addAllNodes(columns)
                    .addAllFaultedBlocks(columns)
                    .build();
            if (entry.sequence() <= STEPS && random.nextBoolean()) {
                GroupPages.append(state, next, group.toByteArray());
                expected.put(next++, group);
            } else if (!expected.isEmpty()) {
                long number = List.copyOf(expected.keySet()).get(random.nextInt(expected.size()));
                if (random.nextInt(4) == 0) {
                    GroupPages.replace(state, number, group);
                    expected.put(number, group);
                } else {
                    GroupPages.remove(state, number);
                    expected.remove(number);
                }
            }
        }
    }
}
