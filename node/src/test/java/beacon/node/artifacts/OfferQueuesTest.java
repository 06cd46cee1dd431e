package beacon.node.artifacts;

import static beacon.node.artifacts.OfferQueues.AT_ONCE;
import static org.assertj.core.api.Assertions.assertThat;

import beacon.dht.HostException;
import beacon.dht.HostException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OfferQueuesTest {
    private final List<FleetNode> nodes = new FakePeers(2, 2).nodes;
    private final OfferQueues queues = new OfferQueues(Runnable::run);
    private final List<CompletableFuture<Void>> made = new ArrayList<>();

    private List<CompletableFuture<Void>> offer(int node, int count) {
        return Stream.generate(
                        () -> queues.inTurn(nodes.get(node).id(), this::make).toCompletableFuture())
                .limit(count)
                .toList();
    }

    private CompletableFuture<Void> make() {
        CompletableFuture<Void> offer = new CompletableFuture<>();
        made.add(offer);
        return offer;
    }

    @Test
    void eachOfferThatEndsGivesItsTurnToTheOldestThatWaits() {
        List<CompletableFuture<Void>> all = offer(0, AT_ONCE + 3);
        assertThat(made).hasSize(AT_ONCE);

        made.get(0).complete(null);
        made.get(1).completeExceptionally(new HostException(Reason.CLOSED, "closed"));

        assertThat(made).hasSize(AT_ONCE + 2);
        made.get(AT_ONCE).complete(null);
        assertThat(all.get(AT_ONCE)).isCompleted();
    }

    @Test
    void aBusyNodeHoldsUpNoOther() {
        offer(0, AT_ONCE + 3);

        offer(1, 1);

        assertThat(made).hasSize(AT_ONCE + 1);
    }

    @Test
    void aTimeoutFailsAllThatWaitAndFreesOneTurn() {
        List<CompletableFuture<Void>> all = offer(0, AT_ONCE + 3);

        made.get(0).completeExceptionally(new HostException(Reason.TIMEOUT, "silent"));

        assertThat(all.subList(AT_ONCE, all.size())).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(made).hasSize(AT_ONCE);
        offer(0, 2);
        assertThat(made).hasSize(AT_ONCE + 1);
    }
}
