package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.tasks.runtime.TaskRun;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Decides whether a task that ended by itself runs again on its node, as the same task. This
 * happens only while no leader takes reports: a leader would replace the task, by the same rule
 * ({@link RestartTiming}). Earlier runs count like earlier tasks of the slot. Pure.
 */
final class LocalRestart {
  private LocalRestart() {}

  private static final List<Attachment> NO_PLACE = List.of();

  /**
   * @param record from the newest state
   * @param runs of the task on this node that have ended, the newest first
   */
  static boolean due(TaskRecord record, List<TaskRun> runs, ClusterState state, Instant now) {
    if (!record.reachable() || record.desiredState() != TaskState.RUNNING || runs.isEmpty()) {
      return false;
    }
    if (record.keepsContainer()) {
      return false; // it has lost its container, perhaps one that was to stay stopped
    }
    List<TaskRecord> slot = new ArrayList<>();
    runs.forEach(run -> slot.add(ended(record, run)));
    state.tasks().values().stream()
        .filter(other -> before(other, record))
        .sorted(Comparator.comparing(TaskRecord::createdAt).reversed())
        .forEach(slot::add);
    Instant end = Times.parse(runs.getFirst().to(), now);
    return RestartTiming.endedByItself(slot.getFirst())
        && RestartTiming.allowed(slot, now)
        && !end.plus(RestartTiming.delay(slot, now)).isAfter(now);
  }

  private static boolean before(TaskRecord other, TaskRecord record) {
    return other.sharesSlotWith(record) && other.createdAt().compareTo(record.createdAt()) < 0;
  }

  /** A past run in the form of the task record that a leader would have made of it. */
  private static TaskRecord ended(TaskRecord task, TaskRun run) {
    return new TaskRecord(
        task.id(),
        task.version(),
        run.from(),
        run.to(),
        task.serviceId(),
        task.serviceName(),
        task.slot(),
        task.nodeId(),
        task.spec(),
        task.specVersion(),
        task.desiredState(),
        task.status().in(TaskReports.stateOf(run.end()), run.to()),
        NO_PLACE,
        null,
        task.jobIteration(),
        null,
        null,
        null);
  }
}
