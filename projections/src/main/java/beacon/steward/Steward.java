package beacon.steward;

import beacon.model.Event.MoveCause;
import beacon.model.NodeId;
import beacon.proto.v1.GroupState;
import beacon.proto.v1.PinState;
import beacon.steward.placement.Fleet;
import beacon.steward.placement.Placement;
import beacon.steward.placement.Plan;
import beacon.steward.placement.Shape;
import beacon.steward.placement.Shortfall;
import beacon.views.StateReader;
import beacon.views.pins.GroupRef;
import beacon.views.pins.PinsView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides what to repair, fill and empty: from the nodes, the pins and the time of a beat, and nothing else. So every member
 * decides alike, and the one that leads need not have led before. Looks only at groups of which a column is missing, faulted
 * or on a node that is not simply up; the least likely to last comes first.
 */
public final class Steward {
    /** Groups and shortfalls that a decision names at most. */
    public static final int MAX_NAMED = 100;

    /** Groups that one decision ranks, at most, of those for which something can be done; the others come when these are whole. */
    private static final int MAX_GROUPS = 200_000;

    /** That a column is lost until the next decision; only how risks compare depends on it. */
    private static final double LOSS = 0.01;

    private final StewardPolicy policy;
    private final int maxGroups;

    public Steward(StewardPolicy policy) {
        this(policy, MAX_GROUPS);
    }

    Steward(StewardPolicy policy, int maxGroups) {
        this.policy = policy;
        this.maxGroups = maxGroups;
    }

    /**
     * Decides.
     *
     * @param nodes state of {@link NodesView}
     * @param pins state of {@link PinsView}
     * @param refusing nodes that did not take what they were given lately, and so are given nothing
     * @param nowMicros time of the beat in the log
     */
    public Decision decide(StateReader nodes, StateReader pins, Set<NodeId> refusing, long nowMicros) {
        Known known = Known.of(nodes, nowMicros, policy.graceMicros());
        Round round = new Round(pins, known, refusing);
        ranked(pins, known).forEach(round::take);
        round.plan();
        return round.decision();
    }

    /**
     * Whether to decide again before the next beat: the last decision wanted as much as one may, and most of it was done.
     *
     * @param done intents of it that were carried out
     */
    public boolean hasMore(Decision last, long done) {
        return last.intents().size() >= policy.maxIntents()
                && 2 * done > last.intents().size();
    }

    /**
     * A group of which a column cannot be read now.
     *
     * @param group its number
     * @param whole columns that can
     * @param margin of them that may still be lost
     */
    public record Endangered(long group, int whole, int margin) {}

    /**
     * All groups that are not whole now, the least likely to last first.
     *
     * @param nowMicros present time of the log
     */
    public List<Endangered> endangered(StateReader nodes, StateReader pins, long nowMicros) {
        return ranked(pins, Known.of(nodes, nowMicros, policy.graceMicros())).stream()
                .filter(standing -> !standing.isWhole())
                .map(standing -> new Endangered(standing.group(), standing.whole(), standing.margin()))
                .toList();
    }

    /** Groups of the same risk stay in the order of the listings, which is the same on every member. */
    private List<Standing> ranked(StateReader pins, Known known) {
        // Many groups are lost with a node, and few of them stand differently.
        SortedMap<Double, List<Standing>> byRisk = new TreeMap<>(Comparator.reverseOrder());
        Map<Integer, List<Standing>> byOdds = new LinkedHashMap<>();
        for (Standing each : new Survey(pins, known, maxGroups).standings()) {
            List<Standing> alike = byOdds.get(each.odds());
            if (alike == null) {
                alike = byRisk.computeIfAbsent(each.risk(LOSS), unseen -> new ArrayList<>());
                byOdds.put(each.odds(), alike);
            }
            alike.add(each);
        }
        List<Standing> ranked = new ArrayList<>();
        byRisk.values().forEach(ranked::addAll);
        return ranked;
    }

    /** One decision while it is made. */
    private final class Round {
        private final StateReader pins;
        private final Known known;
        private final Set<NodeId> refusing;
        /** Groups for which something is to be done, in their order. */
        private final List<Standing> wanting = new ArrayList<>();

        private final List<Intent> intents = new ArrayList<>();
        private final List<Long> unreadable = new ArrayList<>();
        private final Set<Shortfall> shortfalls = new LinkedHashSet<>();
        private int endangered;
        private int deferred;
        private int withoutPlace;

        Round(StateReader pins, Known known, Set<NodeId> refusing) {
            this.pins = pins;
            this.known = known;
            this.refusing = refusing;
        }

        Decision decision() {
            List<GroupRef> refs = PinsView.allGroups(pins, unreadable).stream()
                    .map(GroupRef::of)
                    .toList();
            return new Decision(intents, endangered, deferred, refs, List.copyOf(shortfalls));
        }

        void take(Standing standing) {
            endangered += standing.isWhole() ? 0 : 1;
            if (standing.margin() < 0) {
                if (unreadable.size() < MAX_NAMED) {
                    unreadable.add(standing.group());
                }
                return;
            }
            if (standing.losses(isUrgent(standing)) > policy.lazyLosses() || standing.isDraining()) {
                // Of those that have no place a few are enough to say what is missing.
                if (standing.isOnAll(known.staying()) && ++withoutPlace > MAX_NAMED) {
                    deferred++;
                } else {
                    wanting.add(standing);
                }
            }
        }

        private boolean isUrgent(Standing standing) {
            return standing.margin() <= policy.urgentMargin();
        }

        /** Reads as many groups at once as there may be intents, since most groups need one. */
        void plan() {
            if (wanting.isEmpty()) {
                return;
            }
            Fleet fleet = known.fleet(pins, refusing);
            int next = 0;
            while (next < wanting.size() && intents.size() < policy.maxIntents()) {
                int atMost = Math.min(policy.maxIntents() - intents.size(), wanting.size() - next);
                List<Standing> some = wanting.subList(next, next + atMost);
                List<GroupState> groups = PinsView.allGroups(
                        pins, some.stream().map(Standing::group).toList());
                List<PinState> ofGroups = PinsView.allPins(
                        pins, groups.stream().map(GroupState::getManifestCid).toList());
                for (int i = 0; i < atMost && intents.size() < policy.maxIntents(); i++) {
                    boolean placed = plan(fleet, groups.get(i), ofGroups.get(i).getRevision(), isUrgent(some.get(i)));
                    deferred += placed ? 0 : 1;
                    next++;
                }
            }
            deferred += wanting.size() - next;
        }

        /** Adds what there is to do for a group; false when something of it has no place. */
        private boolean plan(Fleet fleet, GroupState group, long revision, boolean urgent) {
            GroupRef ref = GroupRef.of(group);
            Health health = known.health(group);
            SortedMap<Integer, NodeId> kept = new TreeMap<>(health.staying());
            health.faulted().forEach((column, node) -> {
                if (!refusing.contains(node)) {
                    kept.put(column, node);
                }
            });
            if (!urgent) {
                // Their nodes may come back; until then nobody else gets these columns.
                kept.putAll(health.waiting());
            }
            Plan plan = Placement.choose(
                    stripe(ref), Shape.shards(group.getDataShards(), group.getParityShards()), fleet, kept);
            if (shortfalls.size() < MAX_NAMED) {
                shortfalls.addAll(plan.shortfalls());
            }
            Intent.Sources sources = new Intent.Sources(
                    health.whole(), group.getDataShards(), group.getParityShards(), group.getColumnBytes());
            plan.nodes().forEach((column, node) -> {
                if (!kept.containsKey(column) || health.faulted().containsKey(column)) {
                    intents.add(new Intent(ref, column, revision, node, cause(health, column), sources));
                }
            });
            return plan.nodes().size() == group.getColumnsCount();
        }

        private MoveCause cause(Health health, int column) {
            if (health.whole().containsKey(column)) {
                return MoveCause.DRAINED;
            }
            return health.group().getColumns(column).getNodeId().isEmpty() ? MoveCause.FILLED : MoveCause.REPAIRED;
        }
    }

    /** Name of a group for placement. */
    private static byte[] stripe(GroupRef group) {
        return ByteBuffer.allocate(group.manifest().size() + Integer.BYTES)
                .put(group.manifest().asReadOnlyByteBuffer())
                .putInt(group.group())
                .array();
    }
}
