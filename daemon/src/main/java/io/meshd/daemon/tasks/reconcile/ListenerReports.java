package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.RecordGroups;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskSockets;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * Reports on how many TCP ports a task listens while it shares its slot with another, so that the
 * leader stops the old one only when the new one serves.
 */
final class ListenerReports {
  static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final RecordGroups<TaskRecord> bySlot =
      new RecordGroups<>(task -> task.reachable() ? List.of(slot(task)) : List.of());
  private final TaskRuntime tasks;
  private final TaskReports reports;

  ListenerReports(TaskRuntime tasks, TaskReports reports) {
    this.tasks = tasks;
    this.reports = reports;
  }

  private static String slot(TaskRecord task) {
    return task.serviceId() + "." + (task.slot() > 0 ? task.slot() : task.nodeId());
  }

  /** Returns whether the leader waits for one of these tasks, so that it needs polling. */
  boolean report(List<TaskRecord> own, ClusterState state) {
    boolean awaited = false;
    for (TaskRecord task : own) {
      List<TaskRecord> slot = bySlot.of(state.tasks(), slot(task));
      if (slot.size() > 1
          && task.running()
          && CommandFormat.agreed(state) >= CommandFormat.LISTENERS) {
        boolean successor =
            slot.stream().anyMatch(other -> other.createdAt().compareTo(task.createdAt()) < 0);
        report(task, successor);
        awaited |= successor;
      }
    }
    return awaited;
  }

  private void report(TaskRecord task, boolean successor) {
    TaskStatus status = tasks.status(task.id());
    if (status == null || status.phase() != TaskStatus.Phase.RUNNING || status.pid() == null) {
      return;
    }
    boolean uncounted =
        ServiceSpecs.onHostNetwork(task.spec()) || (successor && tasks.hasHealthCheck(task.id()));
    try {
      int count =
          uncounted ? TaskRecord.Status.UNCOUNTED : TaskSockets.of(status.pid()).listening().size();
      if (!Objects.equals(count, task.status().listeners())) {
        reports.repeat(task.id(), TaskReports.stateOf(status).withListeners(count));
      }
    } catch (IOException _) {
      // Its process is gone, which its runtime reports.
    }
  }
}
