package io.meshd.daemon.network.dns;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.KeptNetworks;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.NetworkParts;
import io.meshd.daemon.state.view.OwnTasks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * The zones of a node's networks, each compiled only when something on its network has changed.
 * Removed networks have theirs until their tasks have ended.
 */
final class CompiledZones {
  private final OwnTasks own;
  private final KeptNetworks removed = new KeptNetworks();
  private final NetworkParts parts = new NetworkParts();
  private final Map<String, NetworkZone> compiled = new HashMap<>();

  CompiledZones(String nodeId) {
    this.own = new OwnTasks(nodeId);
  }

  /** The tasks of the node, which are the zones' clients. */
  List<TaskRecord> ownTasks(ClusterState state) {
    return own.in(state);
  }

  /** The next state, with the removed networks that ending tasks still ask on. */
  ClusterState withRemoved(ClusterState next) {
    return removed.keep(next);
  }

  /** The zones of these networks, which must exist, by ID. */
  Map<String, Zone> of(ClusterState state, Set<String> networkIds) {
    parts.retain(networkIds);
    compiled.keySet().retainAll(networkIds);
    Map<String, Zone> zones = new TreeMap<>();
    for (String id : networkIds) {
      NetworkRecord network = Objects.requireNonNull(state.networks().get(id));
      NetworkZone zone = compiled.computeIfAbsent(id, _ -> new NetworkZone());
      zones.put(id, zone.of(parts.of(state, id), network));
    }
    return zones;
  }
}
