package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the ports of removed services until their tasks have ended. A task on the host's
 * network opens its ports itself, and its record does not name them. Every manager collects them
 * from each version of the state, so a new leader has them too.
 */
final class RemovedPorts implements StateListener {
  /** The ports that each task was created with, by its ID. */
  private final Map<String, List<Services.PortConfig>> ports = new ConcurrentHashMap<>();

  // Used by the thread that brings the states.
  private ClusterState known = ClusterState.empty();

  @Override
  public void onState(ClusterState state) {
    Map<String, ServiceRecord> removed = new HashMap<>();
    RecordMap.changes(
        known.services(),
        state.services(),
        (id, old, service) -> {
          if (old != null && service == null) {
            removed.put(id, old);
          }
        });
    if (!removed.isEmpty() || !ports.isEmpty()) {
      // The removal of a service changes its tasks too.
      RecordMap.changes(
          known.tasks(),
          state.tasks(),
          (id, old, task) -> {
            if (task == null || task.status().state().terminal()) {
              ports.remove(id);
            } else {
              note(task, removed);
            }
          });
    }
    known = state;
  }

  private void note(TaskRecord task, Map<String, ServiceRecord> removed) {
    ServiceRecord service = removed.get(task.serviceId());
    if (service != null && ServiceSpecs.onHostNetwork(task.spec())) {
      ports.put(task.id(), service.portsOf(task));
    }
  }

  /** The ports of a task whose service is gone; empty for an unknown one. */
  List<Services.PortConfig> of(TaskRecord task) {
    return ports.getOrDefault(task.id(), List.of());
  }
}
