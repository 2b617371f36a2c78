package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordGroups;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskSockets;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Reports on how many TCP ports a task listens while it shares its slot with another, so that the
 * leader stops the old one only when the new one serves. Also reports a task without servers that
 * is slow to stop, which is no outage.
 */
final class ListenerReports {
  static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration SLOW_STOP = Duration.ofSeconds(2);

  private final RecordGroups<TaskRecord> bySlot =
      new RecordGroups<>(task -> task.reachable() ? List.of(slot(task)) : List.of());

  /** By ID: when a task without servers was told to stop, or empty if it had one. */
  private final Map<String, OptionalLong> stopping = new HashMap<>();

  private final TaskRuntime tasks;
  private final TaskReports reports;

  ListenerReports(TaskRuntime tasks, TaskReports reports) {
    this.tasks = tasks;
    this.reports = reports;
  }

  private static String slot(TaskRecord task) {
    return task.serviceId() + "." + (task.slot() > 0 ? task.slot() : task.nodeId());
  }

  /**
   * Call it before tasks are stopped. Returns whether the leader waits for one of them, so that it
   * needs polling.
   */
  boolean report(List<TaskRecord> own, ClusterState state) {
    Set<String> ids = new HashSet<>();
    boolean awaited = false;
    for (TaskRecord task : own) {
      if (task.draining()) {
        ids.add(task.id());
        reportSlowStop(task);
      }
      List<TaskRecord> slot = bySlot.of(state.tasks(), slot(task));
      if (slot.size() > 1 && task.running()) {
        boolean successor =
            slot.stream().anyMatch(other -> other.createdAt().compareTo(task.createdAt()) < 0);
        report(task, successor);
        awaited |= successor;
      }
    }
    stopping.keySet().retainAll(ids);
    return awaited;
  }

  private void reportSlowStop(TaskRecord task) {
    OptionalLong since =
        stopping.computeIfAbsent(
            task.id(),
            id -> servesNobody(id) ? OptionalLong.of(System.nanoTime()) : OptionalLong.empty());
    if (since.isPresent() && System.nanoTime() - since.getAsLong() > SLOW_STOP.toNanos()) {
      report(task, false);
    }
  }

  /** A server that an earlier daemon began to stop may have closed its ports by now. */
  private boolean servesNobody(String id) {
    TaskStatus status = tasks.status(id);
    try {
      return status != null
          && status.pid() != null
          && !tasks.isDraining(id)
          && TaskSockets.of(status.pid()).servesNobody();
    } catch (IOException _) {
      return false;
    }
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
