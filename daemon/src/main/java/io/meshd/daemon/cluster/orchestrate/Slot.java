package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The tasks of one replica, or of one node for a global service, grouped by their state. {@link
 * SlotBuilder} fills it; later decisions of the same plan change it.
 */
final class Slot {
  final long number;
  final String nodeId;

  /** All tasks except those marked for removal, newest first. */
  final List<TaskRecord> tasks;

  /** Tasks that are to run and have not ended. */
  final List<TaskRecord> live = new ArrayList<>();

  /** Tasks on drained nodes that serve until a live one is ready. */
  final List<TaskRecord> leaving = new ArrayList<>();

  /** Tasks that were to run but have ended, newest first. */
  final List<TaskRecord> ended = new ArrayList<>();

  /** Tasks that are to end and have not yet, if their successor waits; not with start-first. */
  final List<TaskRecord> stopping = new ArrayList<>();

  /** Whether no task may be created now: a restart delay runs, or the policy allows no restart. */
  boolean restartBlocked;

  /** Whether its node is neither ready nor down, so that its task can be replaced only later. */
  boolean away;

  /** Whether this plan already creates a task for the slot. */
  boolean created;

  /** {@code tasks}: in the order of {@link Plan#newestFirst}. */
  Slot(long number, String nodeId, List<TaskRecord> tasks) {
    this.number = number;
    this.nodeId = nodeId;
    this.tasks = tasks;
  }

  @Nullable TaskRecord newest() {
    return tasks.isEmpty() ? null : tasks.getFirst();
  }

  /**
   * Whether the slot needs no other task: the last one ended and the restart policy allows none, or
   * a task of a job is complete.
   */
  boolean finished() {
    TaskRecord newest = newest();
    return (newest != null && newest.desiredState() == TaskState.COMPLETE) || completed();
  }

  /** Whether a job's task has completed, even one that was to be replaced. */
  boolean completed() {
    return tasks.stream()
        .anyMatch(
            task -> task.jobIteration() != null && task.status().state() == TaskState.COMPLETE);
  }

  /** The newest task that has had a node. */
  @Nullable TaskRecord lastPlaced() {
    return tasks.stream().filter(task -> !task.nodeId().isEmpty()).findFirst().orElse(null);
  }

  boolean vacant() {
    return live.isEmpty() && !restartBlocked && !created && stopping.isEmpty();
  }

  boolean running() {
    return live.stream().anyMatch(task -> task.status().answers());
  }
}
