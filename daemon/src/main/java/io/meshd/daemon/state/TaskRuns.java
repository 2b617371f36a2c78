package io.meshd.daemon.state;

import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Shows a task that {@linkplain TaskRecord#keepsContainer keeps its container} in the terms of
 * Swarm, where each run is a task. The API and the findings use these records; none is stored.
 */
public final class TaskRuns {
  private TaskRuns() {}

  /** Whether {@code stack stop} asks the node to stop the task's container, and to keep it. */
  public static boolean isAskedToStop(TaskRecord task, ClusterState state) {
    ServiceRecord service = state.services().get(task.serviceId());
    return service != null
        && ComposeLabels.isStopped(service.spec())
        && task.keepsContainer()
        && task.reachable();
  }

  /** Whether a deploy or {@code stack start} asks the node to start the stopped container. */
  public static boolean isAskedToStart(TaskRecord task, ClusterState state) {
    ServiceRecord service = state.services().get(task.serviceId());
    return service != null
        && !ComposeLabels.isStopped(service.spec())
        && task.status().betweenRuns()
        && service.isUpToDate(task)
        && ComposeLabels.starts(service.spec(), TaskExits.runId(task.id(), task.status().exits()));
  }

  /**
   * The task as its present run. Between two runs it has ended like the last one, unless it is
   * about to start again after no fault of its own. Only a task that can run again has exits.
   */
  public static TaskRecord present(TaskRecord task, ClusterState state) {
    TaskRecord.Status status = task.status();
    TaskExits exits = status.exits();
    if (isAskedToStop(task, state) && !(status.betweenRuns() && status.staysStopped())) {
      return task.with(TaskState.SHUTDOWN, status.withExits(null)); // until its node confirms
    }
    if (exits == null) {
      return task;
    }
    if (!task.reachable()) {
      return task.with(task.desiredState(), status.withExits(null));
    }
    if (!status.betweenRuns()) {
      return task;
    }
    if (isAskedToStart(task, state)) {
      // The error of a container that stays stopped is about its stop, not about this start.
      String error = exits.staysStopped() ? null : status.err();
      return task.with(task.desiredState(), status.withExits(null).withError(error));
    }
    if (exits.last().is(TaskState.SHUTDOWN) && !exits.staysStopped()) {
      return task.with(task.desiredState(), status.withExits(null));
    }
    return task.with(
        exits.staysStopped() ? TaskState.COMPLETE : task.desiredState(),
        status.in(exits.last().end(), status.timestamp()));
  }

  /** The {@link #present} run and those before it that are known, the newest first. */
  public static List<TaskRecord> all(TaskRecord task, ClusterState state) {
    TaskRecord present = present(task, state);
    TaskExits exits = task.status().exits();
    if (exits == null || !task.reachable()) {
      return List.of(present);
    }
    boolean ended = present.status().state().terminal();
    TaskRecord.Edit first = present.new Edit();
    first.createdAt = ended ? exits.last().startedAt() : task.updatedAt();
    List<TaskRecord> runs = new ArrayList<>(List.of(first.build()));
    exits.latest().stream()
        .skip(ended ? 1 : 0)
        .forEach(run -> runs.add(past(task, run, task.status().err())));
    return runs;
  }

  private static TaskRecord past(TaskRecord task, TaskExits.Run run, @Nullable String error) {
    TaskRecord.Edit edit = task.new Edit();
    edit.createdAt = run.startedAt();
    edit.updatedAt = run.finishedAt();
    edit.desiredState = TaskState.SHUTDOWN;
    edit.status =
        new TaskRecord.Status(run.end(), run.finishedAt(), null, error, null, run.exitCode());
    return edit.build();
  }
}
