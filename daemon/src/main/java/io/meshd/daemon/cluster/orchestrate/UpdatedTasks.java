package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first task that an update created in each slot: the oldest current task after an
 * outdated one. Later tasks are restarts. A slot without an outdated task is not part of the
 * update.
 */
final class UpdatedTasks {
  private final ClusterState state;
  private final ServiceRecord service;
  private final Plan plan;
  private final Instant started;

  UpdatedTasks(ClusterState state, ServiceRecord service, Plan plan) {
    this.state = state;
    this.service = service;
    this.plan = plan;
    Services.UpdateStatus update = service.updateStatus();
    started =
        update == null || update.startedAt() == null
            ? Instant.MAX
            : Times.parse(update.startedAt(), plan.now());
  }

  /** Whether a task needs no update: neither its spec nor its node is outdated. */
  boolean isCurrent(TaskRecord task) {
    return service.isUpToDate(task)
        && (task.desiredState() == TaskState.COMPLETE || !isExcluded(task));
  }

  private boolean isExcluded(TaskRecord task) {
    try {
      return Constraint.newlyExclude(state, service, task);
    } catch (RuntimeException e) {
      plan.failed(task, e);
      return false;
    }
  }

  /**
   * The update's first task in the slot, or null. Tasks that the leader ended, for example on a
   * drained node, do not count.
   */
  @Nullable TaskRecord first(Slot slot) {
    TaskRecord first = null;
    for (TaskRecord task : slot.tasks) {
      if (!madeByUpdate(task)) {
        return isCurrent(task) ? null : first;
      }
      if (task.wanted() || RestartTiming.endedByItself(task)) {
        first = task;
      }
    }
    return null;
  }

  /** The newest outdated task, which marks the task after it as {@link #first}. */
  @Nullable TaskRecord replaced(Slot slot) {
    for (TaskRecord task : slot.tasks) {
      if (!isCurrent(task)) {
        return task;
      }
    }
    return null;
  }

  /**
   * The slot's task if it has replaced an outdated one and has not ended, or null. The task may be
   * from an earlier update that was interrupted by another one to the same spec.
   */
  @Nullable TaskRecord successor(Slot slot) {
    if (slot.tasks.size() < 2) {
      return null;
    }
    TaskRecord newest = slot.tasks.getFirst();
    TaskRecord before = slot.tasks.get(1);
    boolean replaces =
        isCurrent(newest)
            && !newest.status().state().terminal()
            && !isCurrent(before)
            && !before.nodeId().isEmpty();
    return replaces ? newest : null;
  }

  /**
   * Whether the slot's task waits for a node, but not because of an update: its last node is down,
   * drained or removed, or it never had one.
   */
  boolean lacksNode(Slot slot) {
    if (slot.live.isEmpty() || !slot.live.stream().allMatch(task -> task.nodeId().isEmpty())) {
      return false;
    }
    TaskRecord last = slot.lastPlaced();
    return last == null || hasLostNode(last);
  }

  /** Whether the task has lost its node. An update may have shut it down before the node failed. */
  boolean hasLostNode(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return node == null
        || node.drained()
        || (node.status() == NodeRecord.NodeState.DOWN
            && task.status().state() != TaskState.SHUTDOWN);
  }

  /** Whether the update has ended the slot's last task, and no other has followed. */
  boolean hasEnded(Slot slot) {
    TaskRecord newest = slot.newest();
    return newest != null
        && !isCurrent(newest)
        && !Times.parse(newest.updatedAt(), Instant.MIN).isBefore(started);
  }

  /** Compares the time too: after a rollback, older tasks have the current version as well. */
  private boolean madeByUpdate(TaskRecord task) {
    return isCurrent(task) && !Times.parse(task.createdAt(), Instant.MIN).isBefore(started);
  }
}
