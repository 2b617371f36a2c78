package io.meshd.daemon.state.volume;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/** The specs that a service's slots run. During an update they can differ from the stored spec. */
final class RunningSpecs {
  private final ServiceRecord service;
  private final Map<Long, TaskRecord> tasks = new HashMap<>();

  RunningSpecs(ClusterState state, ServiceRecord service) {
    this.service = service;
    state.tasks().values().stream()
        .filter(task -> task.serviceId().equals(service.id()))
        .filter(task -> task.wanted() && task.status().started())
        .sorted(Comparator.comparing(TaskRecord::createdAt))
        .forEach(task -> tasks.putIfAbsent(task.slot(), task));
  }

  /** The service with the spec of the slot's oldest running task, or else with the stored one. */
  ServiceRecord of(long slot) {
    TaskRecord task = tasks.get(slot);
    return task == null ? service : service.asOf(task);
  }
}
