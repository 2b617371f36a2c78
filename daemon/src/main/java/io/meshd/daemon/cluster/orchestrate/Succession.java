package io.meshd.daemon.cluster.orchestrate;

import com.google.common.collect.Comparators;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;

/**
 * Decides when a new task can take over from the one that runs beside it. It must run, and listen
 * on as many TCP ports. Their numbers may differ, since an update can change them.
 */
record Succession(ClusterState state, Plan plan) {
  /** The new version may never open that many ports. */
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

  boolean isReady(TaskRecord next, TaskRecord old) {
    if (next.status().state() != TaskState.RUNNING) {
      return false;
    }
    if (!isCounted(old) || !isCounted(next) || listensLike(next, old)) {
      return true;
    }
    // The timestamp is by the node's clock, the two bounds are by the leader's.
    Instant started =
        Comparators.max(
            plan.time(next.createdAt()),
            Comparators.min(
                Times.parse(next.status().timestamp(), Instant.MAX), plan.time(next.updatedAt())));
    return plan.hasPassed(started.plus(LONGEST_WAIT));
  }

  private boolean isCounted(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return task.status().state() == TaskState.RUNNING
        && task.status().pid() != null
        && node != null
        && node.status() == NodeRecord.NodeState.READY;
  }

  private static boolean listensLike(TaskRecord next, TaskRecord old) {
    int has = Objects.requireNonNullElse(next.status().listeners(), 0);
    Integer needed = old.status().listeners();
    return has == TaskRecord.Status.UNCOUNTED || (needed != null && has >= needed);
  }
}
