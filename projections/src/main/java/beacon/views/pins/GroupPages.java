package beacon.views.pins;

import beacon.proto.v1.KeptGroup;
import beacon.views.Keys;
import beacon.views.MessageValues;
import beacon.views.StateReader;
import beacon.views.ViewState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The groups by their numbers, {@value #GROUPS} in a row under one key: a key costs the store more than the few bytes of a group
 * do. A page has an entry for each of its groups that is pinned, in their order: one byte for its place in the page, two for
 * its length, and the {@link KeptGroup}. A page without entries is not kept.
 */
final class GroupPages {
    static final MessageValues<KeptGroup> VALUES = new MessageValues<>(KeptGroup.parser(), "a group of a pin");

    /** About a kilobyte, which is written anew when one column moves. */
    static final int GROUPS = 16;

    private static final int HEADER_BYTES = Byte.BYTES + Character.BYTES;
    private static final byte[] NONE = {};

    private GroupPages() {}

    /** Adds the group with the next number, as the bytes of a {@link KeptGroup}. */
    static void append(ViewState state, long number, byte[] group) {
        if (number % GROUPS == 0) {
            state.add(key(number), entry(number, group));
        } else {
            state.append(key(number), entry(number, group));
        }
    }

    /** Changes a group that is there. */
    static void replace(ViewState state, long number, KeptGroup group) {
        splice(state, number, entry(number, group.toByteArray()));
    }

    /** Removes a group that is there. */
    static void remove(ViewState state, long number) {
        splice(state, number, NONE);
    }

    private static void splice(ViewState state, long number, byte[] entry) {
        byte[] key = key(number);
        byte[] page = Objects.requireNonNull(state.get(key), VALUES.noun());
        int at = start(page, number);
        byte[] changed = Keys.of(Arrays.copyOf(page, at), entry, Arrays.copyOfRange(page, end(page, at), page.length));
        if (changed.length == 0) {
            state.remove(key);
        } else {
            state.put(key, changed);
        }
    }

    static Optional<KeptGroup> find(StateReader state, long number) {
        return read(state.get(key(number)), number);
    }

    /** Groups that are there, in the order of their numbers as given. Each page is read once. */
    static List<KeptGroup> all(StateReader state, List<Long> numbers) {
        long[] firsts = numbers.stream()
                .mapToLong(GroupPages::firstOfPage)
                .sorted()
                .distinct()
                .toArray();
        List<byte @Nullable []> pages =
                state.getAll(Arrays.stream(firsts).mapToObj(GroupPages::key).toList());
        List<KeptGroup> groups = new ArrayList<>(numbers.size());
        for (long number : numbers) {
            groups.add(read(pages.get(Arrays.binarySearch(firsts, firstOfPage(number))), number)
                    .orElseThrow());
        }
        return groups;
    }

    private static long firstOfPage(long number) {
        return number - number % GROUPS;
    }

    private static Optional<KeptGroup> read(byte @Nullable [] page, long number) {
        if (page == null) {
            return Optional.empty();
        }
        int at = start(page, number);
        return at == page.length
                ? Optional.empty()
                : Optional.of(VALUES.decode(Arrays.copyOfRange(page, at + HEADER_BYTES, end(page, at))));
    }

    /** Where the entry of a group begins; the length of the page when it has none. */
    private static int start(byte[] page, long number) {
        int at = 0;
        while (at < page.length && page[at] != number % GROUPS) {
            at = end(page, at);
        }
        return at;
    }

    private static int end(byte[] page, int start) {
        return start + HEADER_BYTES + ByteBuffer.wrap(page).getChar(start + Byte.BYTES);
    }

    /** The length fits: a group has at most 256 columns, each with two numbers. */
    private static byte[] entry(long number, byte[] value) {
        return ByteBuffer.allocate(HEADER_BYTES + value.length)
                .put((byte) (number % GROUPS))
                .putChar((char) value.length)
                .put(value)
                .array();
    }

    private static byte[] key(long number) {
        return PinKeys.groups(number / GROUPS);
    }
}
