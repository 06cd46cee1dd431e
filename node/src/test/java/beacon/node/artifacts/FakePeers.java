package beacon.node.artifacts;

import beacon.dht.bitswap.ExchangeException;
import beacon.dht.blockstore.BlockHash;
import beacon.dht.libp2p.PeerKeys;
import beacon.dht.placement.PlaceOutcome;
import beacon.dht.placement.PlacementRefusal;
import beacon.dht.wire.PeerId;
import beacon.model.Cid;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** Storage nodes that are maps. */
final class FakePeers implements BlockPeers {
    final List<FleetNode> nodes = new ArrayList<>();
    final Map<PeerId, Map<Cid, ByteString>> stored = new ConcurrentHashMap<>();
    /** Nodes that neither take nor give. */
    final Set<PeerId> dead = ConcurrentHashMap.newKeySet();
    /** Nodes that never answer. */
    final Set<PeerId> silent = ConcurrentHashMap.newKeySet();

    /** Nodes that take blocks, but give none in time. */
    final Set<PeerId> slow = ConcurrentHashMap.newKeySet();

    /** Nodes without room. */
    final Set<PeerId> full = ConcurrentHashMap.newKeySet();
    /** Nodes that say they took a block and keep nothing. */
    final Set<PeerId> lying = ConcurrentHashMap.newKeySet();

    /** What dead nodes were given, not copied: it may still be on its way to them. */
    final Queue<Block> underway = new ConcurrentLinkedQueue<>();

    final AtomicInteger fetches = new AtomicInteger();
    final AtomicInteger timeouts = new AtomicInteger();
    /** Blocks that a node had not, so that they had to be sent. */
    final AtomicInteger travelled = new AtomicInteger();
    /** Asked before each block that is placed, with the number of blocks placed so far; true: the node dies. */
    Predicate<Placing> killing = placing -> false;

    /** Blocks come when it is done. */
    CompletableFuture<Void> late = CompletableFuture.completedFuture(null);

    final AtomicInteger placings = new AtomicInteger();

    record Placing(PeerId node, int number) {}

    FakePeers(int count, int domains) {
        for (int i = 0; i < count; i++) {
            byte[] secret = new byte[32];
            secret[0] = (byte) (i + 1);
            PeerId id = new PeerKeys(secret).peerId();
            nodes.add(new FleetNode(id, List.of(), "domain-" + i % domains, 1_000_000, 1_000_000, true, true));
            stored.put(id, new ConcurrentHashMap<>());
        }
    }

    @Override
    public CompletableFuture<Void> place(PeerId node, Cid cid, ByteString bytes) {
        if (killing.test(new Placing(node, placings.incrementAndGet()))) {
            dead.add(node);
        }
        if (dead.contains(node)) {
            underway.add(new Block(cid, bytes));
            return CompletableFuture.failedFuture(new IllegalStateException("found it dead"));
        }
        if (!BlockHash.matches(cid, bytes)) {
            return CompletableFuture.failedFuture(new IllegalStateException("found other bytes than its id says"));
        }
        if (full.contains(node) && !stored.get(node).containsKey(cid)) {
            return CompletableFuture.failedFuture(new FleetClient.NotTakenException(
                    node, new PlaceOutcome.Refused(PlacementRefusal.FULL, "expected room, but found none")));
        }
        // Whoever gave the bytes may use their memory again.
        ByteString kept = ByteString.copyFrom(bytes.toByteArray());
        if (!lying.contains(node) && stored.get(node).put(cid, kept) == null) {
            travelled.incrementAndGet();
        }
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<ByteString> fetch(PeerId node, Cid cid) {
        fetches.incrementAndGet();
        if (silent.contains(node)) {
            return new CompletableFuture<>();
        }
        if (slow.contains(node)) {
            timeouts.incrementAndGet();
            return CompletableFuture.failedFuture(new TimeoutException());
        }
        ByteString bytes = stored.get(node).get(cid);
        if (dead.contains(node) || bytes == null) {
            return CompletableFuture.failedFuture(
                    new ExchangeException(ExchangeException.Kind.NOT_FOUND, "found no block"));
        }
        return late.thenApply(now -> bytes);
    }

    @Override
    public CompletableFuture<Boolean> shows(PeerId node, Cid cid) {
        return CompletableFuture.completedFuture(stored.get(node).containsKey(cid));
    }

    @Override
    public CompletableFuture<Duration> ping(PeerId node) {
        return CompletableFuture.completedFuture(Duration.ZERO);
    }
}
