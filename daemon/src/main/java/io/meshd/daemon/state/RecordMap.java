package io.meshd.daemon.state;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * A persistent map of records by ID whose versions are compared quickly: {@link #changes} visits
 * only what two versions do not share, so finding one change among 100,000 records costs the same
 * as among ten.
 *
 * <p>A hash trie: each level takes five bits of the key's hash, and a node has a slot for each
 * value that occurs. A slot holds an entry, or a node of the next level once two keys share the
 * bits so far. A node below the last bits lists keys of equal hashes.
 *
 * <p>Records come in the order of their keys' hashes, as from pcollections' HashTreePMap, which
 * earlier versions have: managers of two versions must apply a command with the same result, also
 * where it takes the first record that fits.
 */
@SuppressWarnings("deprecation") // PMap deprecates the methods of Map that change a map
public final class RecordMap<V> extends AbstractMap<String, V> implements PMap<String, V> {
  private static final int BITS = 5;
  private static final int LEVELS = 8; // of five bits, and one of equal hashes
  private static final Node EMPTY = new Node(0, new Object[0]);

  private final Node root;
  private final int size;

  private static final class Node {
    /** Which of the 32 slots exist; meaningless below the last bits. */
    final int present;

    /** Entries and nodes. */
    final Object[] slots;

    /** The {@link RecordMap#sum} of the records below this node; 0 until it is known. */
    volatile long sum;

    Node(int present, Object[] slots) {
      this.present = present;
      this.slots = slots;
    }

    int index(int bit) {
      return Integer.bitCount(present & (bit - 1));
    }

    Node with(int index, Object slot) {
      Object[] next = slots.clone();
      next[index] = slot;
      return new Node(present, next);
    }

    Node inserted(int index, int bit, Object slot) {
      Object[] next = new Object[slots.length + 1];
      System.arraycopy(slots, 0, next, 0, index);
      next[index] = slot;
      System.arraycopy(slots, index, next, index + 1, slots.length - index);
      return new Node(present | bit, next);
    }

    Node without(int index, int bit) {
      Object[] next = new Object[slots.length - 1];
      System.arraycopy(slots, 0, next, 0, index);
      System.arraycopy(slots, index + 1, next, index, next.length - index);
      return new Node(present & ~bit, next);
    }
  }

  /** Gets each difference between two versions of a map. */
  @FunctionalInterface
  public interface Difference<V> {
    /** {@code old} is null for a new record, {@code next} for a removed one. */
    void accept(String key, @Nullable V old, @Nullable V next);
  }

  private RecordMap(Node root, int size) {
    this.root = root;
    this.size = size;
  }

  public static <V> RecordMap<V> empty() {
    return new RecordMap<>(EMPTY, 0);
  }

  public static <V> RecordMap<V> of(Map<String, V> map) {
    return map instanceof RecordMap<V> same ? same : RecordMap.<V>empty().plusAll(map);
  }

  /** Visits the records that are not the same object in both versions, in no certain order. */
  public static <V> void changes(Map<String, V> old, Map<String, V> next, Difference<V> visitor) {
    RecordMap.<V>changes(of(old).root, of(next).root, 0, visitor);
  }

  /** Visits the old and the new form of each record that differs between two versions. */
  public static <V> void eachChanged(Map<String, V> old, Map<String, V> next, Consumer<V> visitor) {
    changes(
        old,
        next,
        (_, before, now) -> {
          if (before != null) {
            visitor.accept(before);
          }
          if (now != null) {
            visitor.accept(now);
          }
        });
  }

  /**
   * Adds up the sizes of all records. Nodes remember their sums, so a version costs only what it
   * does not share with one that was summed before. Hence {@code size} must always be the same
   * function for one type of record.
   */
  public static <V> long sum(Map<String, V> map, ToLongFunction<? super V> size) {
    return RecordMap.<V>sumOf(of(map).root, size);
  }

  private static <V> long sumOf(Object slot, ToLongFunction<? super V> size) {
    if (!(slot instanceof Node node)) {
      return size.applyAsLong(RecordMap.<V>entry(slot).getValue());
    }
    long sum = node.sum;
    if (sum == 0) {
      for (Object inner : node.slots) {
        sum += RecordMap.<V>sumOf(inner, size);
      }
      node.sum = sum;
    }
    return sum;
  }

  /** Whether a key of the old version is missing in the next one. */
  public static <V> boolean removesAny(Map<String, V> old, Map<String, V> next) {
    return !allChanges(old, next, (_, now) -> now != null);
  }

  /** Whether each changed record passes the test, which gets its old and its new form. */
  private static <V> boolean allChanges(
      Map<String, V> old, Map<String, V> next, BiPredicate<@Nullable V, @Nullable V> test) {
    boolean[] all = {true};
    changes(old, next, (_, before, now) -> all[0] = all[0] && test.test(before, now));
    return all[0];
  }

  // Versions share what did not change.
  @SuppressWarnings("ReferenceEquality")
  private static <V> void changes(Object old, Object next, int shift, Difference<V> visitor) {
    if (old == next) {
      return;
    }
    if (!(old instanceof Node a) || !(next instanceof Node b) || isList(shift)) {
      RecordMap.<V>each(
          old,
          (key, value) -> {
            V now = find(next, key, shift);
            if (now != value) {
              visitor.accept(key, value, now);
            }
          });
      RecordMap.<V>each(
          next,
          (key, value) -> {
            if (find(old, key, shift) == null) {
              visitor.accept(key, null, value);
            }
          });
      return;
    }
    for (int left = a.present | b.present; left != 0; left &= left - 1) {
      int bit = Integer.lowestOneBit(left);
      Object before = (a.present & bit) == 0 ? EMPTY : a.slots[a.index(bit)];
      Object now = (b.present & bit) == 0 ? EMPTY : b.slots[b.index(bit)];
      RecordMap.<V>changes(before, now, shift + BITS, visitor);
    }
  }

  private static boolean isList(int shift) {
    return shift >= Integer.SIZE;
  }

  /**
   * The slot of a key. From the highest bits down, so that slots are in the order of the hashes.
   */
  private static int bit(String key, int shift) {
    int hash = key.hashCode() ^ Integer.MIN_VALUE; // negative ones first
    return 1 << ((hash << shift) >>> (Integer.SIZE - BITS));
  }

  @SuppressWarnings("unchecked") // a map's slots hold entries of its own type
  private static <V> Map.Entry<String, V> entry(Object slot) {
    return (Map.Entry<String, V>) slot;
  }

  /** The index of a key in a list of equal hashes; -1 for none. */
  private static int indexIn(Node list, String key) {
    for (int i = 0; i < list.slots.length; i++) {
      if (entry(list.slots[i]).getKey().equals(key)) {
        return i;
      }
    }
    return -1;
  }

  /** Looks a key up in a slot of that level. */
  @SuppressWarnings("TypeParameterUnusedInFormals") // a map's slots hold records of its own type
  private static <V> @Nullable V find(Object from, String key, int level) {
    Object slot = from;
    for (int shift = level; slot instanceof Node node; shift += BITS) {
      if (isList(shift)) {
        int index = indexIn(node, key);
        return index < 0 ? null : RecordMap.<V>entry(node.slots[index]).getValue();
      }
      int bit = bit(key, shift);
      if ((node.present & bit) == 0) {
        return null;
      }
      slot = node.slots[node.index(bit)];
    }
    Map.Entry<String, V> entry = entry(slot);
    return entry.getKey().equals(key) ? entry.getValue() : null;
  }

  private static <V> void each(Object slot, BiConsumer<? super String, ? super V> visitor) {
    if (slot instanceof Node node) {
      for (Object inner : node.slots) {
        RecordMap.<V>each(inner, visitor);
      }
    } else {
      Map.Entry<String, V> entry = entry(slot);
      visitor.accept(entry.getKey(), entry.getValue());
    }
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public @Nullable V get(@Nullable Object key) {
    return key instanceof String id ? find(root, id, 0) : null;
  }

  @Override
  public boolean containsKey(@Nullable Object key) {
    return get(key) != null;
  }

  @Override
  public void forEach(BiConsumer<? super String, ? super V> visitor) {
    RecordMap.<V>each(root, visitor);
  }

  @SuppressWarnings("ReferenceEquality") // the same record again changes nothing
  @Override
  public RecordMap<V> plus(String key, V value) {
    V old = get(key);
    return old == value
        ? this
        : new RecordMap<>(plus(root, Map.entry(key, value), 0), old == null ? size + 1 : size);
  }

  private static Node plus(Node node, Map.Entry<String, ?> entry, int shift) {
    String key = entry.getKey();
    if (isList(shift)) {
      int index = indexIn(node, key);
      return index < 0 ? node.inserted(node.slots.length, 0, entry) : node.with(index, entry);
    }
    int bit = bit(key, shift);
    int index = node.index(bit);
    if ((node.present & bit) == 0) {
      return node.inserted(index, bit, entry);
    }
    Object slot = node.slots[index];
    if (slot instanceof Node inner) {
      return node.with(index, plus(inner, entry, shift + BITS));
    }
    Map.Entry<String, ?> there = entry(slot);
    return there.getKey().equals(key)
        ? node.with(index, entry)
        : node.with(index, plus(plus(EMPTY, there, shift + BITS), entry, shift + BITS));
  }

  @Override
  public RecordMap<V> plusAll(Map<? extends String, ? extends V> map) {
    RecordMap<V> all = this;
    for (Map.Entry<? extends String, ? extends V> each : map.entrySet()) {
      all = all.plus(each.getKey(), each.getValue());
    }
    return all;
  }

  @Override
  public RecordMap<V> minus(@Nullable Object key) {
    return key instanceof String id && containsKey(id)
        ? new RecordMap<>(minus(root, id, 0), size - 1)
        : this;
  }

  private static Node minus(Node node, String key, int shift) {
    if (isList(shift)) {
      return node.without(indexIn(node, key), 0);
    }
    int bit = bit(key, shift);
    int index = node.index(bit);
    if (!(node.slots[index] instanceof Node inner)) {
      return node.without(index, bit);
    }
    Node rest = minus(inner, key, shift + BITS);
    boolean single = rest.slots.length == 1 && !(rest.slots[0] instanceof Node);
    return node.with(index, single ? rest.slots[0] : rest);
  }

  @Override
  public RecordMap<V> minusAll(Collection<?> keys) {
    RecordMap<V> all = this;
    for (Object key : keys) {
      all = all.minus(key);
    }
    return all;
  }

  @Override
  public Set<Map.Entry<String, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Map.Entry<String, V>> iterator() {
        return new Entries<>(root);
      }

      @Override
      public int size() {
        return size;
      }
    };
  }

  /** Walks through the trie; each level has its node and the next slot there. */
  private static final class Entries<V> implements Iterator<Map.Entry<String, V>> {
    private final Node[] nodes = new Node[LEVELS];
    private final int[] next = new int[LEVELS];
    private int level;

    Entries(Node root) {
      Arrays.fill(nodes, root);
    }

    @Override
    public boolean hasNext() {
      while (level > 0 && next[level] == nodes[level].slots.length) {
        level--;
      }
      return next[level] < nodes[level].slots.length;
    }

    @Override
    public Map.Entry<String, V> next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      Object slot = nodes[level].slots[next[level]++];
      while (slot instanceof Node inner) {
        level++;
        nodes[level] = inner;
        next[level] = 1;
        slot = inner.slots[0];
      }
      return entry(slot);
    }
  }
}
