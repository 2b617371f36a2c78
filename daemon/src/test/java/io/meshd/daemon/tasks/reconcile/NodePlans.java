package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.network.forwarding.SimulatedNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Underlay;
import java.io.IOException;

/** What a node derives from the state, for tests of other packages. */
public final class NodePlans {
  private NodePlans() {}

  /** Compiles the tables and ports of the task's node, and returns what it would run. */
  public static DesiredTask desired(TaskRecord task, ClusterState state) throws IOException {
    SimulatedNode.compileWhole(state, task.nodeId());
    return DesiredTasks.of(task, state, new Underlay(IpAddress.parse("192.0.2.1"), 1500));
  }
}
