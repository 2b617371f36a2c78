package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.HostPermissions;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.state.EngineFeature;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The first check that a node fails, in Swarm's order (swarmkit manager/scheduler). */
enum Obstacle {
  UNAVAILABLE,
  RESOURCES,
  PLUGIN,
  CONSTRAINTS,
  PLATFORM,
  NO_ENGINE,
  OLD_MESHD,
  OLD_ENGINE,
  PRIVILEGED,
  DEVICES,
  HOST_PORT,
  MAX_REPLICAS,
  ERROR;

  /** Whether the node's present task of the slot may be the cause. */
  boolean endsWithTask() {
    return this == RESOURCES || this == HOST_PORT || this == MAX_REPLICAS;
  }

  private String explain(long count, @Nullable EngineFeature feature) {
    String on = count == 1 ? "1 node" : count + " nodes";
    return switch (this) {
      case UNAVAILABLE -> on + " not available for new tasks";
      case RESOURCES -> "insufficient resources on " + on;
      case PLUGIN -> "missing plugin on " + on;
      case CONSTRAINTS -> "scheduling constraints not satisfied on " + on;
      case PLATFORM -> "unsupported platform on " + on;
      case NO_ENGINE -> "no Docker Engine on " + on;

      case OLD_MESHD -> "meshd older than " + VersionFloor.RELEASE + " on " + on;
      case OLD_ENGINE ->
          "Docker Engine too old for " + Objects.requireNonNull(feature).text() + " on " + on;
      case PRIVILEGED ->
          "privileged mode not allowed on %s: set %s in meshd.yaml"
              .formatted(on, HostPermissions.PRIVILEGED_KEY);
      case DEVICES ->
          "devices not allowed on %s: list them under %s in meshd.yaml"
              .formatted(on, HostPermissions.DEVICES_KEY);
      case HOST_PORT -> "host-mode port already in use on " + on;
      case MAX_REPLICAS -> "max replicas per node limit exceed";
      case ERROR -> "internal error on " + on + ", see meshctl doctor";
    };
  }

  /**
   * Swarm's explanation of a pending task, from the number of nodes with each obstacle.
   *
   * @param feature the newest that the task needs of an Engine
   */
  static String explain(Map<Obstacle, Long> obstacles, @Nullable EngineFeature feature) {
    if (obstacles.isEmpty()) {
      return "no suitable node";
    }
    List<String> reasons =
        obstacles.entrySet().stream()
            .sorted(
                Map.Entry.<Obstacle, Long>comparingByValue()
                    .reversed()
                    .thenComparing(Map.Entry.comparingByKey()))
            .map(entry -> entry.getKey().explain(entry.getValue(), feature))
            .toList();
    return "no suitable node (" + String.join("; ", reasons) + ")";
  }
}
