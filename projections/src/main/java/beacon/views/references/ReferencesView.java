package beacon.views.references;

import beacon.model.Cid;
import beacon.model.Event;
import beacon.proto.v1.ReferenceState;
import beacon.views.Keys;
import beacon.views.LogEntry;
import beacon.views.StateReader;
import beacon.views.View;
import beacon.views.ViewState;
import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Addresses by what they point at, and by what they pointed at. */
public final class ReferencesView implements View {
    private static final byte[] TARGET = {'t'};
    private static final byte[] REFERENCE = {'r'};
    private static final byte[] LIVE = {1};
    private static final byte[] PAST = {0};

    @Override
    public String name() {
        return "references";
    }

    @Override
    public int version() {
        return 1;
    }

    @Override
    public void evolve(LogEntry entry, ViewState state) {
        if (entry.eventType() == beacon.proto.v1.Event.POINTER_SET_FIELD_NUMBER
                && entry.event() instanceof Event.PointerSet set) {
            pointed(entry, set.addressKey(), set.cid().bytes().toByteArray(), state);
        } else if (entry.eventType() == beacon.proto.v1.Event.POINTER_REMOVED_FIELD_NUMBER
                && entry.event() instanceof Event.PointerRemoved removed) {
            leave(state.get(target(removed.addressKey())), removed.addressKey(), state);
            state.remove(target(removed.addressKey()));
        }
    }

    private static void pointed(LogEntry entry, String key, byte[] target, ViewState state) {
        if (entry.revision() == 1) {
            // Nothing can be there of a new address, and to look for it would cost more than all other views together.
            state.add(target(key), target);
            state.add(reference(target, key), LIVE);
            return;
        }
        byte[] before = state.get(target(key));
        if (!Arrays.equals(before, target)) {
            leave(before, key, state);
            state.replace(target(key), before, target);
            state.put(reference(target, key), LIVE);
        }
    }

    private static void leave(byte @Nullable [] before, String key, ViewState state) {
        if (before != null) {
            state.replace(reference(before, key), LIVE, PAST);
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
        ByteString manifest = target.bytes();
        byte[] all = Keys.of(REFERENCE, manifest.toByteArray());
        byte[] from = after.isEmpty() ? all : Keys.next(reference(manifest.toByteArray(), after));
        List<ReferenceState> found = new ArrayList<>();
        state.scan(from, Keys.after(all), (key, value) -> {
            found.add(ReferenceState.newBuilder()
                    .setAddressKey(new String(key, all.length, key.length - all.length, StandardCharsets.UTF_8))
                    .setLive(value[0] == LIVE[0])
                    .build());
            return found.size() < atMost;
        });
        return found;
    }
}
