package beacon.node.artifacts;

import beacon.dht.wire.PeerId;
import beacon.model.Cid;
import beacon.node.blocks.BlockService;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Short-circuit reads: a block of a node that runs in this process is taken from its store, not sent through a socket (ADR 46).
 * All else goes over the network, also the question for a block that such a node lacks, so that failures are the usual ones.
 *
 * @param local the nodes of this process
 * @param timeout of reading one block of theirs
 */
public record ShortCircuit(BlockPeers network, Map<PeerId, BlockService> local, Duration timeout)
        implements BlockPeers {
    public ShortCircuit {
        local = Map.copyOf(local);
    }

    @Override
    public CompletableFuture<ByteString> fetch(PeerId node, Cid cid) {
        BlockService blocks = local.get(node);
        if (blocks == null) {
            return network.fetch(node, cid);
        }
        return blocks.read(cid)
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenCompose(found ->
                        found.map(CompletableFuture::completedFuture).orElseGet(() -> network.fetch(node, cid)));
    }

    @Override
    public CompletableFuture<Void> place(PeerId node, Cid cid, ByteString bytes) {
        return network.place(node, cid, bytes);
    }

    @Override
    public CompletableFuture<Boolean> shows(PeerId node, Cid cid) {
        return network.shows(node, cid);
    }

    @Override
    public CompletableFuture<Duration> ping(PeerId node) {
        return network.ping(node);
    }
}
