package io.meshd.daemon.state.view;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/** Records chosen for a part of the state, by their keys there. */
final class Selection<V> {
  private final Map<String, V> records = new HashMap<>();
  private final Function<V, String> key;

  Selection(Function<V, String> key) {
    this.key = key;
  }

  void add(@Nullable V record) {
    if (record != null) {
      records.put(key.apply(record), record);
    }
  }

  void add(Collection<V> all) {
    all.forEach(record -> records.put(key.apply(record), record));
  }

  Set<String> ids() {
    return records.keySet();
  }

  Collection<V> records() {
    return records.values();
  }

  /** A map of exactly these records, which is the last one if nothing has changed. */
  PMap<String, V> from(PMap<String, V> last) {
    List<String> gone = last.keySet().stream().filter(id -> !records.containsKey(id)).toList();
    return last.minusAll(gone).plusAll(records);
  }
}
