package io.meshd.daemon.state;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/** Finds the record that a user names. */
public final class References {
  private References() {}

  /** The record that a command's reference names; null if the command will be refused for it. */
  public static <V> @Nullable V find(
      PMap<String, V> map, Function<V, String> name, String reference) {
    try {
      return resolve("record", map, name, reference);
    } catch (Refusal _) {
      return null;
    }
  }

  /** Finds a record by ID, then by name, then by ID prefix, as Docker does. */
  public static <V> V resolve(
      String kind, PMap<String, V> map, Function<V, String> name, @Nullable String reference) {
    if (reference == null || reference.isEmpty()) {
      throw Refusal.notFound(kind, "");
    }
    V exact = map.get(reference);
    if (exact != null) {
      return exact;
    }
    List<V> found = map.values().stream().filter(v -> name.apply(v).equals(reference)).toList();
    if (found.isEmpty()) {
      found =
          map.entrySet().stream()
              .filter(e -> e.getKey().startsWith(reference))
              .map(Map.Entry::getValue)
              .toList();
    }
    if (found.isEmpty()) {
      throw Refusal.notFound(kind, reference);
    }
    if (found.size() > 1) {
      throw Refusal.invalid(
          kind + " " + reference + " is ambiguous (" + found.size() + " matches found)");
    }
    return found.getFirst();
  }
}
