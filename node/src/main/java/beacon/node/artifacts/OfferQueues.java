package beacon.node.artifacts;

import beacon.dht.HostException;
import beacon.dht.Stages;
import beacon.dht.placement.PlacementLimits;
import beacon.dht.wire.PeerId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Has the offers of blocks to one node take turns, first come first served. A node resets the streams that one peer opens
 * beyond its limit, and the repairs or puts that share a client are one peer. Those who offer bound what waits here, each by
 * the blocks it may hold. Belongs to the loop.
 */
final class OfferQueues {
    /** Half of what a node takes: it counts a stream until it hears of its end, which the next one may overtake. */
    static final int AT_ONCE = PlacementLimits.defaults().streamsPerPeer() / 2;

    private final Executor loop;
    private final Map<PeerId, Line> lines = new HashMap<>();

    private static final class Line {
        private final Deque<CompletableFuture<Void>> waiting = new ArrayDeque<>();
        private int underway;
    }

    OfferQueues(Executor loop) {
        this.loop = loop;
    }

    /**
     * Makes an offer when it is its turn.
     *
     * @return as the offer; fails without it when one before it times out, so that a silent node costs one timeout in all
     */
    CompletionStage<Void> inTurn(PeerId node, Supplier<CompletionStage<Void>> offer) {
        Line line = lines.computeIfAbsent(node, first -> new Line());
        CompletableFuture<Void> turn = new CompletableFuture<>();
        if (line.underway < AT_ONCE) {
            line.underway++;
            turn.complete(null);
        } else {
            line.waiting.add(turn);
        }
        return turn.thenCompose(now -> offer.get())
                .whenCompleteAsync(
                        (done, failure) -> {
                            if (!turn.isCompletedExceptionally()) {
                                ended(node, line, failure);
                            }
                        },
                        loop);
    }

    private void ended(PeerId node, Line line, @Nullable Throwable failure) {
        if (failure != null
                && Stages.cause(failure) instanceof HostException silent
                && silent.reason() == HostException.Reason.TIMEOUT) {
            List<CompletableFuture<Void>> inVain = List.copyOf(line.waiting);
            line.waiting.clear();
            inVain.forEach(turn -> turn.completeExceptionally(silent));
        }
        CompletableFuture<Void> next = line.waiting.poll();
        if (next != null) {
            next.complete(null);
        } else if (--line.underway == 0) {
            lines.remove(node);
        }
    }
}
