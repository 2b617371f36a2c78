package io.meshd.daemon.state;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers on which nodes removed services have left their {@link LocalVolumes}, so that a new
 * service with the same name and source returns there. Each node's record has digests of its newest
 * ones, so they go with the node, and tell the other nodes no path.
 */
public final class RemovedVolumes {
  /** For each node. */
  static final int LIMIT = 256;

  private static final int DIGEST_CHARS = 16;

  private final Map<String, String> nodeByKey = new HashMap<>();

  public RemovedVolumes(ClusterState state) {
    state.nodes().values().forEach(node -> of(node).forEach(key -> nodeByKey.put(key, node.id())));
  }

  /** The ID of the node that has a source of the slot, or null. */
  public @Nullable String find(ServiceRecord service, long slot) {
    return nodeByKey.isEmpty()
        ? null
        : keys(service, slot, null)
            .flatMap(key -> Stream.ofNullable(nodeByKey.get(key)))
            .findFirst()
            .orElse(null);
  }

  /** The nodes whose records change when the service is removed. */
  public static List<NodeRecord> afterRemoval(ServiceRecord service, Collection<NodeRecord> nodes) {
    Map<String, String> left = new LinkedHashMap<>();
    new TreeMap<>(service.homes())
        .descendingMap()
        .forEach(
            (slot, home) -> keys(service, slot, home).forEach(key -> left.put(key, home.nodeId())));
    List<NodeRecord> changed = new ArrayList<>();
    for (NodeRecord node : left.isEmpty() ? List.<NodeRecord>of() : nodes) {
      List<String> keys = new ArrayList<>(of(node));
      keys.removeIf(left::containsKey);
      left.keySet().stream().filter(key -> node.id().equals(left.get(key))).forEach(keys::add);
      if (!keys.equals(of(node))) {
        NodeRecord.Edit edit = node.new Edit();
        edit.removedVolumes =
            List.copyOf(keys.subList(Math.max(0, keys.size() - LIMIT), keys.size()));
        changed.add(edit.build());
      }
    }
    return changed;
  }

  private static List<String> of(NodeRecord node) {
    return Objects.requireNonNullElse(node.removedVolumes(), List.of());
  }

  /** Stored, so the digest must never change. */
  private static Stream<String> keys(ServiceRecord service, long slot, @Nullable VolumeHome home) {
    return LocalVolumes.on(service, home)
        .map(mount -> service.name() + " " + slot + " " + mount.source())
        .map(
            text ->
                Hashing.sha256()
                    .hashString(text, StandardCharsets.UTF_8)
                    .toString()
                    .substring(0, DIGEST_CHARS));
  }
}
