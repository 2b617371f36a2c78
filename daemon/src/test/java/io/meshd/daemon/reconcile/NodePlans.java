package io.meshd.daemon.reconcile;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.DesiredTask;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Underlay;
import java.io.IOException;
import java.util.List;

/** What a node derives from the state, for tests of other packages. */
public final class NodePlans {
  private NodePlans() {}

  /** Compiles the tables and ports of the task's node, and returns what it would run. */
  public static DesiredTask desired(TaskRecord task, ClusterState state) throws IOException {
    var _ =
        ForwardingCompiler.compile(state.withKeys(List.of(), List.of()), task.nodeId(), _ -> true);
    var _ = IngressCompiler.compile(state, task.nodeId(), List.of());
    return DesiredTasks.of(task, state, new Underlay(IpAddress.parse("192.0.2.1"), 1500));
  }
}
