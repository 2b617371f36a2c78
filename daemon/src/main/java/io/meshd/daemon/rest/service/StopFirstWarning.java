package io.meshd.daemon.rest.service;

import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.api.settings.DisposableData;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.volume.LocalVolumes;
import java.time.Instant;
import java.util.List;

/** Says that an update with the order start-first stops the tasks of held slots first. */
final class StopFirstWarning {
  private StopFirstWarning() {}

  /** {@code old}: the service before the update or rollback that {@code state} has. */
  static List<String> of(ServiceRecord old, ClusterState state, Instant now) {
    ServiceRecord service = state.services().getOrDefault(old.id(), old);
    Services.UpdateConfig config = service.updateConfig();
    ServiceVolumes volumes = LocalVolumes.describe(state, service, now);
    if (config == null
        || !config.startsFirst()
        || volumes == null
        || service.spec().taskTemplate().equals(old.spec().taskTemplate())
        || volumes.heldSlots().stream()
            .noneMatch(held -> LocalVolumes.hasOtherNode(state, service, held.nodeId()))) {
      return List.of();
    }
    return List.of(
        "%s is updated stop-first, not start-first, because its tasks stay with their %s on %s; if it can do without that data, add the label %s=true"
            .formatted(service.name(), volumes.text(), volumes.holders(), DisposableData.KEY));
  }
}
