package io.meshd.daemon.state.view;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;

/** What the state knows of a node's containers, for the times when its Engine cannot be asked. */
public final class NodeContainers {
  private NodeContainers() {}

  /** Whether a container task runs on the node, or a user's container there is on an overlay. */
  public static boolean anyOn(String nodeId, ClusterState state) {
    return state.tasks().values().stream()
            .anyMatch(
                task ->
                    task.nodeId().equals(nodeId)
                        && task.status().state() == TaskState.RUNNING
                        && task.status().containerId() != null)
        || state.endpoints().values().stream()
            .anyMatch(one -> one.nodeId().equals(nodeId) && one.container() != null);
  }
}
