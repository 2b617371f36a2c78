package io.meshd.dataplane.lb;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Maglev hashing (Eisenbud and others, NSDI 2016, section 3.4). Nodes with the same members build
 * the same table, in whatever order they list them, and if a member leaves, hardly any other
 * member's clients move. Members take states to claim the next free place of their own permutation,
 * as often as their weight says. Immutable.
 */
public final class MaglevTable {
  /**
   * Number of places; prime, and large compared to the number of members. If one of ten members
   * leaves, 0.3 % of the other members' clients move; with half as many places (65,537) up to 1.3
   * %.
   */
  public static final int SIZE = 131_071;

  private static final char EMPTY = '\uffff';

  /** Places that are tried for a client whose backend fails, by {@link #rehash}. */
  public static final int MOST_LOOKUPS = 32;

  /** The tables that are in use; each keeps its own key alive. Guarded by the class. */
  private static final Map<List<Member>, WeakReference<MaglevTable>> IN_USE = new WeakHashMap<>();

  private final List<Member> members;
  private final char[] places = new char[SIZE];

  /**
   * A backend.
   *
   * @param id ID, the same on every node
   * @param weight share of the places; 0 for none
   */
  public record Member(String id, int weight) {}

  private static final class MemberState {
    final int index;
    final int weight;
    final long skip;
    long place;
    long credit;

    MemberState(int index, Member member) {
      this.index = index;
      weight = member.weight();
      long hash = hash(member.id());
      place = (hash >>> 32) % SIZE;
      skip = (hash & 0xffffffffL) % (SIZE - 1) + 1;
    }
  }

  /**
   * The table of these members. It takes 256 KiB and some milliseconds to build, so all ports and
   * virtual IPs with the same members share one.
   *
   * @param members at most 65,535
   */
  public static synchronized MaglevTable of(List<Member> members) {
    WeakReference<MaglevTable> known = IN_USE.get(members);
    MaglevTable table = known == null ? null : known.get();
    if (table == null) {
      table = new MaglevTable(members);
      IN_USE.remove(members); // or the map would keep the old key
      IN_USE.put(table.members, new WeakReference<>(table));
    }
    return table;
  }

  private MaglevTable(List<Member> members) {
    this.members = new ArrayList<>(members); // never a list that others keep alive
    if (members.size() > EMPTY) {
      throw new IllegalArgumentException("too many members: " + members.size());
    }
    Arrays.fill(places, EMPTY);
    List<MemberState> states = new ArrayList<>();
    for (int i = 0; i < members.size(); i++) {
      if (members.get(i).weight() > 0) {
        states.add(new MemberState(i, members.get(i)));
      }
    }
    states.sort(Comparator.comparing(state -> members.get(state.index).id()));
    if (!states.isEmpty()) {
      fill(states);
    }
  }

  private void fill(List<MemberState> states) {
    long heaviest = states.stream().mapToLong(state -> state.weight).max().orElseThrow();
    int taken = 0;
    while (true) {
      for (MemberState state : states) {
        state.credit += state.weight;
        if (state.credit >= heaviest) {
          state.credit -= heaviest;
          take(state);
          if (++taken == SIZE) {
            return;
          }
        }
      }
    }
  }

  private void take(MemberState state) {
    while (places[(int) state.place] != EMPTY) {
      state.place = (state.place + state.skip) % SIZE;
    }
    places[(int) state.place] = (char) state.index;
  }

  /**
   * Finds the member for a hash.
   *
   * @param hash well spread, as {@link #hash(int)} makes it
   * @return index of the member in the given list; -1 if no member has a weight
   */
  public int lookup(long hash) {
    char member = places[(int) Long.remainderUnsigned(hash, SIZE)];
    return member == EMPTY ? -1 : member;
  }

  /** The hash of a client's IPv4 address, the same on every node. */
  public static long hash(int address) {
    return mix(address & 0xffffffffL);
  }

  /** The hash of a client's next place, the same on every node. */
  public static long rehash(long hash) {
    return hash((int) (hash >>> 32));
  }

  /** Hashes an ID with FNV-1a and mixes the result. */
  private static long hash(String id) {
    long h = 0xcbf29ce484222325L;
    for (int i = 0; i < id.length(); i++) {
      h = (h ^ id.charAt(i)) * 0x100000001b3L;
    }
    return mix(h);
  }

  /** SplitMix64's finalizer: each input bit changes about half of the output bits. */
  private static long mix(long value) {
    long h = value + 0x9e3779b97f4a7c15L;
    h = (h ^ h >>> 30) * 0xbf58476d1ce4e5b9L;
    h = (h ^ h >>> 27) * 0x94d049bb133111ebL;
    return h ^ h >>> 31;
  }
}
