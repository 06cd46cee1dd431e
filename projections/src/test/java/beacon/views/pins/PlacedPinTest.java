package beacon.views.pins;

import static org.assertj.core.api.Assertions.assertThat;

import beacon.proto.v1.Event;
import beacon.proto.v1.KeptGroup;
import beacon.proto.v1.PinPlaced;
import beacon.proto.v1.ShardGroup;
import beacon.views.LogEntry;
import beacon.views.MemoryKeyValues;
import beacon.views.TestLog;
import beacon.views.View;
import beacon.views.ViewRunner;
import beacon.views.ViewState;
import beacon.views.pins.NodeLoads.NodeLoad;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** What is read and written by hand is what the generated messages read and write. */
class PlacedPinTest {
    private static final int LATER_FIELD = 1_000;

    @Property(tries = 300)
    void keepsTheSameBytesAsGeneratedMessagesWould(@ForAll long seed) throws InvalidProtocolBufferException {
        Random random = new Random(seed);
        // Two messages one after the other are one.
        ByteString bytes = random.nextBoolean() ? event(random) : event(random).concat(event(random));
        PinPlaced expected = Event.parseFrom(bytes).getPinPlaced();

        PlacedPin pin = new PlacedPin(bytes);

        assertThat(pin.groups()).hasSize(expected.getGroupsCount());
        withState(state -> {
            NodeLoads loads = new NodeLoads(state);
            NodeLoad[] nodes = pin.nodes(loads);
            for (int index = 0; index < expected.getGroupsCount(); index++) {
                PlacedGroup group = pin.groups().get(index);
                KeptGroup kept = kept(expected, index, loads);
                assertThat(group.kept(pin.manifest(), group.addColumns(index, nodes)))
                        .isEqualTo(kept.toByteArray());
                assertThat(group.isWhole()).isEqualTo(!kept.getNodesList().contains(0));
            }
        });
    }

    private static KeptGroup kept(PinPlaced pin, int index, NodeLoads loads) {
        ShardGroup group = pin.getGroups(index);
        KeptGroup.Builder kept = KeptGroup.newBuilder()
                .setManifestCid(pin.getManifestCid())
                .setGroup(index)
                .setDataShards(group.getDataShards())
                .setParityShards(group.getParityShards())
                .setBlocks(group.getBlocks())
                .setColumnBytes(group.getColumnBytes());
        for (int place : group.getColumnsList()) {
            kept.addNodes(place == 0 ? 0 : loads.of(pin.getNodes(place - 1)).number());
        }
        return kept.build();
    }

    private static ByteString event(Random random) {
        PinPlaced.Builder pin = PinPlaced.newBuilder()
                .setManifestCid(TestLog.node(random.nextInt()))
                .setUnknownFields(field(LATER_FIELD, 1));
        int nodes = 1 + random.nextInt(300);
        random.ints(nodes).mapToObj(TestLog::node).forEach(pin::addNodes);
        for (int groups = random.nextInt(5); groups > 0; groups--) {
            ShardGroup.Builder group = ShardGroup.newBuilder()
                    .setDataShards((int) number(random))
                    .setParityShards((int) number(random))
                    .setBlocks((int) number(random))
                    .setColumnBytes(number(random))
                    // Or one more column, which is not packed.
                    .setUnknownFields(
                            field(random.nextBoolean() ? LATER_FIELD : ShardGroup.COLUMNS_FIELD_NUMBER, nodes));
            random.ints(random.nextInt(1 << random.nextInt(9)), 0, nodes + 1).forEach(group::addColumns);
            pin.addGroups(group);
        }
        return Event.newBuilder()
                .setPinPlaced(pin)
                .setUnknownFields(field(LATER_FIELD, 1))
                .build()
                .toByteString();
    }

    /** Of any length, and often the one that is not written. */
    private static long number(Random random) {
        return random.nextInt(4) == 0 ? 0 : random.nextLong() >>> random.nextInt(Long.SIZE);
    }

    private static UnknownFieldSet field(int number, int value) {
        return UnknownFieldSet.newBuilder().mergeVarintField(number, value).build();
    }

    private static void withState(Consumer<ViewState> work) {
        record Once(String name, int version, Consumer<ViewState> work) implements View {
            @Override
            public void evolve(LogEntry entry, ViewState state) {
                work.accept(state);
            }
        }
        TestLog log = new TestLog();
        log.append(TestLog.joined(1, "rack", 1));
        log.run(new ViewRunner(new MemoryKeyValues(), List.of(new Once("once", 1, work))));
    }
}
