package io.meshd.daemon.rest.service;

import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.daemon.state.AwaitedNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.GenericResources;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskRuns;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts a task to the API's JSON. */
public final class TaskView {
  private TaskView() {}

  public static Tasks.Task of(TaskRecord task, ClusterState state) {
    return of(task, state, false);
  }

  /** {@code forMeshctl}: see {@link Tasks#keepsDesiredState}. */
  static Tasks.Task of(TaskRecord stored, ClusterState state, boolean forMeshctl) {
    TaskRecord task = TaskRuns.present(stored, state);
    String nodeId = AwaitedNode.shownNodeId(task);
    return new Tasks.Task(
        task.id(),
        new Services.Version(task.version()),
        task.createdAt(),
        task.updatedAt(),
        Map.of(),
        ProcessImage.toImage(task.spec()),
        task.serviceId(),
        task.slot() > 0 ? task.slot() : null,
        nodeId.isEmpty() ? null : nodeId,
        status(task, forMeshctl),
        desiredState(task, forMeshctl).word(),
        TaskNetworksView.of(task, state),
        GenericResources.shown(task),
        task.jobIteration() == null ? null : new Services.Version(task.jobIteration()));
  }

  /**
   * The desired state in Swarm's words. A job's task is to be complete, where the state says that
   * it is to run. A task that nobody follows is to be complete in the state, and to shut down here,
   * unless it completed its part of a job. The same holds for a task that awaits its restart.
   */
  static TaskState desiredState(TaskRecord task, boolean forMeshctl) {
    boolean awaitsRestart = task.wanted() && task.status().state().terminal();
    TaskState desired = awaitsRestart && !forMeshctl ? TaskState.COMPLETE : task.desiredState();
    boolean ofJob = task.jobIteration() != null;
    if (desired.compareTo(TaskState.COMPLETE) > 0 || (!ofJob && desired != TaskState.COMPLETE)) {
      return desired;
    }
    boolean givenUp =
        !ofJob || (desired == TaskState.COMPLETE && task.status().state() != TaskState.COMPLETE);
    return givenUp ? TaskState.SHUTDOWN : TaskState.COMPLETE;
  }

  private static Tasks.TaskStatus status(TaskRecord task, boolean forMeshctl) {
    TaskRecord.Status status = task.status();
    return new Tasks.TaskStatus(
        status.timestamp(),
        status.shown().word(),
        status.message(),
        forMeshctl ? status.err() : shownError(task),
        container(task),
        new Tasks.PortStatus(task.running() ? status.hostPorts() : null),
        status.state() == TaskState.RUNNING ? status.health() : null,
        status.exits());
  }

  /** A kept container that awaits its restart would otherwise look like one that has given up. */
  private static @Nullable String shownError(TaskRecord task) {
    TaskRecord.Status status = task.status();
    TaskExits exits = status.exits();
    if (exits == null || status.err() == null || !task.wanted() || !status.state().terminal()) {
      return status.err();
    }
    return "restarting after %s, last: %s"
        .formatted(exits.count() == 1 ? "1 exit" : exits.count() + " exits", status.err());
  }

  /**
   * As in Swarm, a task that has ended without a container has an empty status, unless orphaned.
   */
  private static Tasks.@Nullable ContainerStatus container(TaskRecord task) {
    TaskRecord.Status status = task.status();
    boolean ended = status.state().terminal();
    if (status.pid() == null && status.exitCode() == null && status.containerId() == null) {
      return ended && status.state() != TaskState.ORPHANED
          ? new Tasks.ContainerStatus("", 0, 0, null)
          : null;
    }
    return new Tasks.ContainerStatus(
        Objects.requireNonNullElse(status.containerId(), task.id()),
        ended ? 0 : Objects.requireNonNullElse(status.pid(), 0),
        exitCode(status),
        status.imageId());
  }

  /** A container that could not start has the code that the Engine derives from the same error. */
  private static int exitCode(TaskRecord.Status status) {
    if (status.exitCode() != null || status.pid() != null || status.state() != TaskState.FAILED) {
      return Objects.requireNonNullElse(status.exitCode(), 0);
    }
    String error = Objects.requireNonNullElse(status.err(), "");
    if (Stream.of("permission denied", "is a directory").anyMatch(error::contains)) {
      return 126;
    }
    return Stream.of("executable file not found", "no such file", "not a directory")
            .anyMatch(error::contains)
        ? 127
        : 128;
  }
}
