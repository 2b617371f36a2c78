package io.meshd.daemon.cluster.orchestrate;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Gives the scheduler's verdict on the node to which a user wants to move a slot. */
public final class TargetFit {
  private TargetFit() {}

  /** Why the node could not take the slot's next task; null if it could. */
  public static @Nullable String obstacle(
      ClusterState state, ServiceRecord service, long slot, NodeRecord node, Instant now) {
    NodeLoads loads = new NodeLoads();
    TaskRecord present = null;
    for (TaskRecord task : state.tasks().values()) {
      loads.change(null, task);
      if (task.serviceId().equals(service.id())
          && task.slot() == slot
          && task.nodeId().equals(node.id())
          && !task.status().state().terminal()) {
        present = task;
      }
    }
    NodePicker picker = new NodePicker(state, now, loads, new RemovedPorts(), new RecentFailures());
    return present == null
        ? picker.pick(service, node).why()
        : picker.obstacleInPlaceOf(present, service, node);
  }

  /** Whether the node could take a further task of each of these services. */
  static boolean takesAll(
      ClusterState state, List<ServiceRecord> services, NodeRecord node, Instant now) {
    NodeLoads loads = new NodeLoads();
    state.tasks().values().forEach(task -> loads.change(null, task));
    NodePicker picker = new NodePicker(state, now, loads, new RemovedPorts(), new RecentFailures());
    return services.stream().allMatch(service -> picker.pick(service, node).why() == null);
  }
}
