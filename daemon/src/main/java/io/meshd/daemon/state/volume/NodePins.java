package io.meshd.daemon.state.volume;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;

/**
 * Decides whether a move may rewrite the constraints that {@link Constraint#namesNode name a node}.
 */
public final class NodePins {
  private NodePins() {}

  /** False if the new constraint would exclude another slot of the service from its node. */
  public static boolean canRewrite(
      ClusterState state, ServiceRecord service, long slot, String targetId) {
    NodeRecord target = state.nodes().get(targetId);
    return target != null
        && CommandFormat.agreed(state) >= CommandFormat.STORED_HOLDS
        && Constraint.isValue(target.hostname())
        && state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()) && task.slot() != slot)
            .noneMatch(task -> task.reachable() && !task.nodeId().equals(targetId))
        && service.homes().entrySet().stream()
            .filter(home -> home.getKey() != slot && !home.getValue().nodeId().equals(targetId))
            .allMatch(home -> home.getValue().own() == null);
  }
}
