package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the one-off tasks that have ended, or that nobody starts. The leader never replaces or
 * stops a running one, not even on a node that is drained or down: it may be a migration.
 */
final class OneOffRemoval {
  private static final Logger LOG = LoggerFactory.getLogger(OneOffRemoval.class);

  /** How long meshctl has to attach to a prepared task, and to start it. */
  private static final Duration START_LIMIT = Duration.ofMinutes(1);

  /** How long meshctl and the task's node have to read its result. */
  private static final Duration RESULT_LIMIT = Duration.ofSeconds(10);

  private OneOffRemoval() {}

  static void decide(ClusterState state, TaskRecord task, Plan plan) {
    NodeRecord node = state.nodes().get(task.nodeId());
    boolean ended = task.status().state().terminal();
    boolean awaitsStart =
        task.desiredState() == TaskState.READY && task.status().containerId() != null;
    if (node == null
        || node.abandoned()
        || ((ended || awaitsStart)
            && plan.hasPassed(
                plan.time(task.updatedAt()).plus(ended ? RESULT_LIMIT : START_LIMIT)))) {
      plan.end(task, TaskState.REMOVE);
    }
  }

  /** Logs the results of the one-off tasks that a command removes: their clients may have gone. */
  static void log(Command.SetDesiredState command, ClusterState state) {
    for (String id : command.taskIds()) {
      TaskRecord task = state.tasks().get(id);
      if (task != null && task.oneOff()) {
        TaskRecord.Status status = task.status();
        LOG.info(
            "removing one-off task {}: {}{}",
            task.name(),
            status.state().word(),
            status.exitCode() == null ? "" : ", exit code " + status.exitCode());
      }
    }
  }
}
