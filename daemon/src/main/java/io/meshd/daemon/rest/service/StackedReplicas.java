package io.meshd.daemon.rest.service;

import io.meshd.api.ServiceVolumes;
import io.meshd.api.settings.DisposableData;
import io.meshd.daemon.cluster.orchestrate.Rebalancing;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.volume.LocalVolumes;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

/** Warns that {@code service update --force} does not spread replicas, which it does in Swarm. */
final class StackedReplicas {
  private StackedReplicas() {}

  static List<String> warnings(ServiceRecord old, ClusterState state, Instant now) {
    ServiceRecord service = state.services().getOrDefault(old.id(), old);
    ServiceVolumes volumes = LocalVolumes.describe(state, service, now);
    if (volumes == null
        || ServiceSpecs.startsFirst(service.spec())
        || forceUpdate(service) <= forceUpdate(old)
        || !ServiceSpecs.mode(service.spec()).equals("replicated")
        || ServiceSpecs.replicas(service.spec()) < 2
        || new Rebalancing(state, old, false).moves(now).isEmpty()) {
      return List.of();
    }
    return List.of(
        "the tasks of %1$s stay with their %2$s on %3$s: to spread them without that data, run `meshctl service rebalance --force %1$s`, or add the label %4$s=true"
            .formatted(
                service.name(),
                volumes.text(),
                String.join(", ", volumes.nodes()),
                DisposableData.KEY));
  }

  private static long forceUpdate(ServiceRecord service) {
    return Objects.requireNonNullElse(service.spec().taskTemplate().forceUpdate(), 0L);
  }
}
