package io.meshd.daemon.state.volume;

import com.google.common.hash.Hashing;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.VolumeHome;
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

  /** Follows a digest, and precedes the time at which the slot left that node for another. */
  private static final String LEFT = "@";

  private final Map<String, String> nodeByKey = new HashMap<>();
  private final Map<String, Map<String, String>> leftByKey = new HashMap<>();

  public RemovedVolumes(ClusterState state) {
    for (NodeRecord node : state.nodes().values()) {
      for (String entry : of(node)) {
        String[] parts = entry.split(LEFT, 2);
        if (parts.length == 1) {
          nodeByKey.put(entry, node.id());
        } else {
          leftByKey.computeIfAbsent(parts[0], _ -> new TreeMap<>()).put(node.id(), parts[1]);
        }
      }
    }
  }

  /** The home that the slot had with one of its sources, or null. */
  public @Nullable VolumeHome find(ServiceRecord service, long slot) {
    for (String key :
        nodeByKey.isEmpty() ? List.<String>of() : keys(service, slot, null).toList()) {
      String nodeId = nodeByKey.get(key);
      if (nodeId != null) {
        return new VolumeHome(
            nodeId, leftByKey.getOrDefault(key, Map.of()), null, null, null, null);
      }
    }
    return null;
  }

  /** The nodes whose records change when the service is removed. */
  public static List<NodeRecord> afterRemoval(ServiceRecord service, Collection<NodeRecord> nodes) {
    Map<String, VolumeHome> homes = new LinkedHashMap<>();
    new TreeMap<>(service.homes())
        .descendingMap()
        .forEach((slot, home) -> keys(service, slot, home).forEach(key -> homes.put(key, home)));
    List<NodeRecord> changed = new ArrayList<>();
    for (NodeRecord node : homes.isEmpty() ? List.<NodeRecord>of() : nodes) {
      List<String> entries = new ArrayList<>(of(node));
      entries.removeIf(entry -> homes.containsKey(entry.split(LEFT, 2)[0]));
      homes.forEach(
          (key, home) -> {
            if (home.nodeId().equals(node.id())) {
              entries.add(key);
            } else if (home.left().containsKey(node.id())) {
              entries.add(key + LEFT + home.left().get(node.id()));
            }
          });
      if (!entries.equals(of(node))) {
        NodeRecord.Edit edit = node.new Edit();
        edit.removedVolumes =
            List.copyOf(entries.subList(Math.max(0, entries.size() - LIMIT), entries.size()));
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
