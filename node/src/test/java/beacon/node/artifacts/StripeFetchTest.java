package beacon.node.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import beacon.dht.wire.PeerId;
import com.google.protobuf.ByteString;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StripeFetchTest {
    @Test
    void noTimerKeepsTheBlocksOfAFetchThatIsDone() {
        WeakReference<ByteString> fetched = fetchAndForget();

        System.gc();

        assertThat(fetched.get()).isNull();
    }

    private static WeakReference<ByteString> fetchAndForget() {
        FakePeers peers = new FakePeers(1, 1);
        PeerId node = peers.nodes.get(0).id();
        Block block = Block.raw(ByteString.copyFromUtf8("a cell"));
        peers.place(node, block.cid(), block.bytes()).join();
        peers.late = new CompletableFuture<>();
        NodeScores patient = new NodeScores();
        patient.answered(node, Duration.ofMinutes(1).toNanos());

        var fetch = StripeFetch.start(peers, patient, List.of(new StripeFetch.Source(0, node, block.cid())), 1);
        peers.late.complete(null);
        return new WeakReference<>(fetch.join().get(0));
    }
}
