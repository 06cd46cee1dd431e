package beacon.views.pins;

import beacon.model.Event;
import beacon.model.Event.ShardFaulted;
import beacon.model.Event.ShardMoved;
import beacon.proto.v1.GroupState;
import beacon.proto.v1.KeptGroup;
import beacon.proto.v1.PinState;
import beacon.views.Keys;
import beacon.views.LogEntry;
import beacon.views.MessageValues;
import beacon.views.StateReader;
import beacon.views.View;
import beacon.views.ViewException;
import beacon.views.ViewState;
import beacon.views.pins.NodeLoads.NodeLoad;
import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Pinned artifacts. Groups are numbered as they are placed, and stay in that order; a number is never given again. Beside each
 * pin and each of its groups two listings are kept, so that questions cost what their answer is long: the columns on a node
 * ({@link NodeColumns}) and the groups of which a column is nowhere or was reported faulted, as they are. Whether
 * a node is there is not in here; whoever asks knows that.
 */
public final class PinsView implements View {
    private static final MessageValues<PinState> PINS = new MessageValues<>(PinState.parser(), "the state of a pin");

    @Override
    public String name() {
        return "pins";
    }

    @Override
    public int version() {
        return 5;
    }

    @Override
    public void evolve(LogEntry entry, ViewState state) {
        if (!entry.isOfTypes(
                beacon.proto.v1.Event.PIN_PLACED_FIELD_NUMBER, beacon.proto.v1.Event.PIN_RELEASED_FIELD_NUMBER)) {
            return;
        }
        if (entry.eventType() == beacon.proto.v1.Event.PIN_PLACED_FIELD_NUMBER) {
            placed(entry, new PlacedPin(entry.bytes()), state);
            return;
        }
        state.writeDraft();
        Event event = entry.event();
        if (event instanceof ShardMoved moved) {
            moved(entry, moved, state);
        } else if (event instanceof ShardFaulted faulted) {
            faulted(entry, faulted, state);
        } else if (event instanceof Event.PinReleased released) {
            find(state, released.manifest().bytes()).ifPresent(pin -> released(pin, state));
        }
    }

    private static void placed(LogEntry entry, PlacedPin placed, ViewState state) {
        ByteString manifest = placed.manifest();
        if (entry.revision() > 1) {
            // At the first entry under its address nothing can be there, and to look for that would cost most of this.
            state.writeDraft();
            find(state, manifest).ifPresent(before -> released(before, state));
        }
        long first = nextNumber(state);
        state.put(PinKeys.nextNumber(), Keys.of(first + placed.groups().size()));
        // Of a pin that is new nothing else is there yet, either.
        state.add(PinKeys.pin(manifest), newPin(entry, placed, first).toByteArray());
        NodeLoad[] nodes = placed.nodes(state.draft(NodeLoads.class, () -> new NodeLoads(state)));
        long number = first;
        for (PlacedGroup group : placed.groups()) {
            byte[] kept = group.kept(manifest, group.addColumns(number, nodes));
            GroupPages.append(state, number, kept);
            if (!group.isWhole()) {
                state.add(PinKeys.endangered(number), kept);
            }
            number++;
        }
    }

    private static PinState newPin(LogEntry entry, PlacedPin placed, long firstNumber) {
        return PinState.newBuilder()
                .setManifestCid(placed.manifest())
                .setGroups(placed.groups().size())
                .setFirstNumber(firstNumber)
                .setRevision(entry.revision())
                .setPlacedSequence(entry.sequence())
                .setPlacedUnixMicros(entry.timeUnixMicros())
                .setActor(entry.actor())
                .setChangedSequence(entry.sequence())
                .build();
    }

    /** The number that the next group gets. */
    static long nextNumber(StateReader state) {
        byte[] known = state.get(PinKeys.nextNumber());
        return known == null ? 0 : Keys.lastLong(known);
    }

    private static void moved(LogEntry entry, ShardMoved moved, ViewState state) {
        PinState pin = changed(entry, moved.manifest().bytes(), state);
        KeptGroup.@Nullable Builder group = groupOf(pin, moved.group(), moved.column(), state);
        if (group == null) {
            return;
        }
        long number = pin.getFirstNumber() + moved.group();
        NodeLoads loads = new NodeLoads(state);
        int from = group.getNodes(moved.column());
        if (from > 0) {
            loads.of(new NodeNames(state).of(from)).remove(number, moved.column(), group.getColumnBytes());
        }
        int to = 0;
        if (!moved.nodeId().isEmpty()) {
            NodeLoad node = loads.of(moved.nodeId());
            node.insert(number, moved.column(), group);
            to = node.number();
        }
        loads.write();
        setFaults(group.setNodes(moved.column(), to), moved.column(), 0);
        put(number, group.build(), state);
    }

    private static void faulted(LogEntry entry, ShardFaulted faulted, ViewState state) {
        PinState pin = changed(entry, faulted.manifest().bytes(), state);
        KeptGroup.@Nullable Builder group = groupOf(pin, faulted.group(), faulted.column(), state);
        // A fault of a node that has the column no more says nothing about where it is now.
        if (group == null
                || !new NodeNames(state).of(group.getNodes(faulted.column())).equals(faulted.nodeId())) {
            return;
        }
        int before = group.getFaultedBlocksCount() == 0 ? 0 : group.getFaultedBlocks(faulted.column());
        int now = Math.min(group.getBlocks(), before + faulted.blocks().size());
        setFaults(group, faulted.column(), now);
        put(pin.getFirstNumber() + faulted.group(), group.build(), state);
    }

    private static void setFaults(KeptGroup.Builder group, int column, int blocks) {
        int[] faults = new int[group.getNodesCount()];
        for (int each = 0; each < group.getFaultedBlocksCount(); each++) {
            faults[each] = group.getFaultedBlocks(each);
        }
        faults[column] = blocks;
        group.clearFaultedBlocks();
        if (IntStream.of(faults).anyMatch(count -> count > 0)) {
            IntStream.of(faults).forEach(group::addFaultedBlocks);
        }
    }

    private static void released(PinState pin, ViewState state) {
        List<Long> numbers = numbers(pin).boxed().toList();
        List<KeptGroup> groups = GroupPages.all(state, numbers);
        for (long number : numbers) {
            GroupPages.remove(state, number);
            state.remove(PinKeys.endangered(number));
        }
        NodeLoads loads = new NodeLoads(state);
        loads.remove(pin.getFirstNumber(), groups);
        loads.write();
        state.remove(PinKeys.pin(pin.getManifestCid()));
    }

    /** The group that an event is about; null when the pin has no such column, which the log did not check. */
    private static KeptGroup.@Nullable Builder groupOf(PinState pin, int group, int column, ViewState state) {
        if (group < 0 || group >= pin.getGroups()) {
            return null;
        }
        return GroupPages.find(state, pin.getFirstNumber() + group)
                .filter(known -> column < known.getNodesCount())
                .map(KeptGroup::toBuilder)
                .orElse(null);
    }

    private static PinState changed(LogEntry entry, ByteString manifest, ViewState state) {
        PinState.Builder pin = find(state, manifest)
                .orElseThrow(() ->
                        new ViewException("expected entry %d to be about a pinned artifact, but found one that is not"
                                .formatted(entry.sequence())))
                .toBuilder()
                .setChangedSequence(entry.sequence());
        if (entry.revision() > 0) {
            pin.setRevision(entry.revision());
        }
        PinState after = pin.build();
        state.put(PinKeys.pin(manifest), after.toByteArray());
        return after;
    }

    private static void put(long number, KeptGroup group, ViewState state) {
        GroupPages.replace(state, number, group);
        byte[] endangered = PinKeys.endangered(number);
        if (isWhole(group)) {
            state.remove(endangered);
        } else {
            state.put(endangered, group.toByteArray());
        }
    }

    private static boolean isWhole(KeptGroup group) {
        return group.getFaultedBlocksCount() == 0 && !group.getNodesList().contains(0);
    }

    /** The pin of this manifest, if it is pinned. */
    public static Optional<PinState> find(StateReader state, ByteString manifest) {
        return PINS.find(state, PinKeys.pin(manifest));
    }

    /** A group of a pinned artifact, if there is one. */
    public static Optional<GroupState> group(StateReader state, GroupRef ref) {
        return find(state, ref.manifest())
                .filter(pin -> ref.group() < pin.getGroups())
                .flatMap(pin -> group(state, pin.getFirstNumber() + ref.group()));
    }

    /** The group with a number, if its artifact is still pinned. */
    public static Optional<GroupState> group(StateReader state, long number) {
        return GroupPages.find(state, number).map(new NodeNames(state)::show);
    }

    /** Groups that are there, in the order of their numbers as given. */
    public static List<GroupState> allGroups(StateReader state, List<Long> numbers) {
        return GroupPages.all(state, numbers).stream()
                .map(new NodeNames(state)::show)
                .toList();
    }

    private static LongStream numbers(PinState pin) {
        return LongStream.range(pin.getFirstNumber(), pin.getFirstNumber() + pin.getGroups());
    }

    /** Pins that are there, in the order of their manifests as given. */
    public static List<PinState> allPins(StateReader state, List<ByteString> manifests) {
        return PINS.all(state, manifests.stream().map(PinKeys::pin).toList());
    }

    /**
     * Groups of an artifact in their order.
     *
     * @param from first group
     */
    public static List<GroupState> groups(StateReader state, ByteString manifest, int from, int atMost) {
        return find(state, manifest)
                .map(pin -> allGroups(
                        state, numbers(pin).skip(from).limit(atMost).boxed().toList()))
                .orElse(List.of());
    }

    /**
     * Pins in the order of their manifests.
     *
     * @param after manifest of the last pin that the caller has; empty to begin
     */
    public static List<PinState> list(StateReader state, ByteString after, int atMost) {
        byte[] from = after.isEmpty() ? PinKeys.pins() : Keys.next(PinKeys.pin(after));
        return PINS.list(state, from, Keys.after(PinKeys.pins()), atMost);
    }

    /** Looks at a group with its number, and says whether to go on. */
    @FunctionalInterface
    public interface GroupVisitor {
        boolean visit(long number, GroupState group);
    }

    /** Shows the groups of which a column is nowhere or was reported faulted, the oldest first, while the visitor answers true. */
    public static void endangered(StateReader state, GroupVisitor visitor) {
        byte[] all = PinKeys.endangered();
        NodeNames names = new NodeNames(state);
        state.scan(
                all,
                Keys.after(all),
                (key, value) -> visitor.visit(Keys.lastLong(key), names.show(GroupPages.VALUES.decode(value))));
    }
}
