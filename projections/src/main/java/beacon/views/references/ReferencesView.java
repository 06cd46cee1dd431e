package beacon.views.references;

import beacon.model.Cid;
import beacon.model.Event;
import beacon.proto.v1.ReferenceState;
import beacon.views.Keys;
import beacon.views.LogEntry;
import beacon.views.StateReader;
import beacon.views.View;
import beacon.views.ViewState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Addresses by what they point at, and by what they pointed at: a key for each such pair. Only of an address that changed after
 * its first revision another key says where it points now, if anywhere; any other address has one pair, which is live.
 */
public final class ReferencesView implements View {
    private static final byte[] TARGET = {'t'};
    private static final byte[] REFERENCE = {'r'};
    private static final byte[] NOTHING = {};

    @Override
    public String name() {
        return "references";
    }

    @Override
    public int version() {
        return 2;
    }

    @Override
    public void evolve(LogEntry entry, ViewState state) {
        if (entry.eventType() == beacon.proto.v1.Event.POINTER_SET_FIELD_NUMBER
                && entry.event() instanceof Event.PointerSet set) {
            pointed(entry, set.addressKey(), set.cid().bytes().toByteArray(), state);
        } else if (entry.eventType() == beacon.proto.v1.Event.POINTER_REMOVED_FIELD_NUMBER
                && entry.event() instanceof Event.PointerRemoved removed) {
            state.put(target(removed.addressKey()), NOTHING);
        }
    }

    private static void pointed(LogEntry entry, String key, byte[] target, ViewState state) {
        if (entry.revision() == 1) {
            // Nothing can be there of a new address, so it is not looked for.
            state.add(reference(target, key), NOTHING);
        } else {
            state.put(reference(target, key), NOTHING);
            state.put(target(key), target);
        }
    }

    private static byte[] target(String key) {
        return Keys.of(TARGET, key.getBytes(StandardCharsets.UTF_8));
    }

    /** A CID says its own length, so none begins another. */
    private static byte[] reference(byte[] target, String key) {
        return Keys.of(REFERENCE, target, key.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Addresses that point or pointed at something, in their order.
     *
     * @param after key of the last address that the caller has; empty to begin
     */
    public static List<ReferenceState> list(StateReader state, Cid target, String after, int atMost) {
        byte[] manifest = target.bytes().toByteArray();
        byte[] all = Keys.of(REFERENCE, manifest);
        byte[] from = after.isEmpty() ? all : Keys.next(reference(manifest, after));
        List<ReferenceState> found = new ArrayList<>();
        state.scan(from, Keys.after(all), (key, value) -> {
            String address = new String(key, all.length, key.length - all.length, StandardCharsets.UTF_8);
            byte[] changedTo = state.get(target(address));
            found.add(ReferenceState.newBuilder()
                    .setAddressKey(address)
                    .setLive(changedTo == null || Arrays.equals(changedTo, manifest))
                    .build());
            return found.size() < atMost;
        });
        return found;
    }
}
