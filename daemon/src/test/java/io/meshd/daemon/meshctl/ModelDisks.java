package io.meshd.daemon.meshctl;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The disks of simulated nodes, which know only which version of a volume's or a directory's bytes
 * each host has. Hosts keep their disks when they leave the cluster and join again.
 */
final class ModelDisks {
  private static final int PARTIAL = -1;

  /** By source and hostname. */
  private final Table<String, String, Integer> versions = HashBasedTable.create();

  private final Map<String, Integer> newest = new HashMap<>();

  /** The copies that a person has made or chosen. */
  private final Set<List<String>> chosen = new HashSet<>();

  /** Whether the host has the newest bytes, or nobody has written any. */
  boolean isCurrent(String source, String host) {
    return !newest.containsKey(source) || newest.get(source).equals(versions.get(source, host));
  }

  boolean has(String source, String host) {
    return versions.contains(source, host);
  }

  boolean isChosen(String source, String host) {
    return chosen.contains(List.of(source, host));
  }

  void write(String source, String host) {
    versions.put(source, host, newest.merge(source, 1, Integer::sum));
    chosen.remove(List.of(source, host));
  }

  /** A person accepts whatever the host has, or copies something there by hand. */
  void choose(String source, String host, boolean withContent) {
    chosen.add(List.of(source, host));
    if (withContent) {
      versions.put(source, host, 0);
    }
  }

  void beginCopy(String source, String to) {
    versions.put(source, to, PARTIAL);
    chosen.remove(List.of(source, to));
  }

  void finishCopy(String source, String from, String to) {
    versions.put(source, to, Objects.requireNonNullElse(versions.get(source, from), 0));
    if (isChosen(source, from)) {
      chosen.add(List.of(source, to));
    }
  }

  /** The host with the newest bytes, or null. */
  @Nullable String holder(String source) {
    return versions.row(source).keySet().stream()
        .filter(host -> newest.containsKey(source) && isCurrent(source, host))
        .max(Comparator.naturalOrder())
        .orElse(null);
  }
}
