package io.meshd.daemon.tasks.container;

import com.google.common.collect.Comparators;
import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.daemon.tasks.container.EngineContainers.ContainerState;
import io.meshd.daemon.tasks.runtime.ManagedTask;
import io.meshd.daemon.tasks.runtime.RestartHistory;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a task that outlives its process and keeps its container. The state follows
 * from the task's file, so a restarted daemon continues in it. {@link KeptContainer} supplies the
 * events. The step to RUNNING is that of any task, whoever has started the container.
 */
enum KeptState {
  /** The task has had no permit to keep its container, and ends with its process. */
  NOT_KEPT,
  /** The container's first process has not been seen yet. */
  NEW,
  RUNNING,
  /** The process has exited, and the node starts the container again after a delay. */
  RESTARTING,
  /** The process has exited, and only a deploy or {@code docker start} starts the container. */
  STOPPED;

  private static final String STOPPED_BY_USER = "task: stopped by docker stop or docker kill";
  private static final String PERHAPS_STOPPED =
      "task: exited while meshd was not running, perhaps by docker stop";

  sealed interface Event {}

  record Permitted() implements Event {}

  record ServiceStopped() implements Event {}

  record RemovedByUser() implements Event {}

  /** The process is gone, and the Engine does not respond. */
  record ProcessLost() implements Event {}

  /** The Engine keeps refusing to start the container, so the task is about to fail. */
  record Abandoned() implements Event {}

  /** The task was told to stop, and now ends. */
  record ShutDown() implements Event {}

  record Runs(int pid) implements Event {}

  record Exited(ContainerState container, ExitCauses.Cause cause, boolean serviceStopped)
      implements Event {}

  record KilledWithoutData(ContainerState container, String error) implements Event {}

  record StartFailed(String error) implements Event {}

  static KeptState of(StoredTask task) {
    if (task.restarts() == null) {
      return NOT_KEPT;
    }
    if (task.isBetweenRuns()) {
      return exits(task).staysStopped() ? STOPPED : RESTARTING;
    }
    return task.runs() ? RUNNING : NEW;
  }

  /** Returns the task after the event, or null if the event means nothing in the task's state. */
  static @Nullable StoredTask next(StoredTask task, Event event) {
    KeptState state = of(task);
    RestartHistory history = task.restarts();
    if (history == null) {
      return event instanceof Permitted ? task.withRestarts(RestartHistory.EMPTY) : null;
    }
    return switch (event) {
      case Exited exit -> afterExit(task, history, exit);
      // docker restart has replaced the process between two inspections.
      case Runs(int pid) when task.phase() == Phase.RUNNING && !Objects.equals(task.pid(), pid) ->
          task.betweenRuns(history.stopped(unseenRun(task)), STOPPED_BY_USER);
      case RemovedByUser _ when state == RUNNING ->
          task.betweenRuns(history.stopped(unseenRun(task)), STOPPED_BY_USER);
      case ProcessLost _ when state == RUNNING ->
          task.betweenRuns(history.interrupted(unseenRun(task)), "task: process no longer exists");
      case ServiceStopped _ when state == RESTARTING ->
          task.betweenRuns(history.cancelled(), task.err());
      case KilledWithoutData(var container, var error) ->
          task.betweenRuns(history.stopped(run(container, TaskState.SHUTDOWN)), error);
      case StartFailed(var error) when task.isBetweenRuns() ->
          task.betweenRuns(history.started(), error);
      case Abandoned _ -> task.withRestarts(history.started());
      case ShutDown _ when task.isBetweenRuns() -> {
        Phase last = Phase.valueOf(exits(task).last().end().name());
        yield task.ended(last, "shutdown", history.error(), task.exitCode());
      }
      case Event _ -> null;
    };
  }

  private static StoredTask afterExit(StoredTask task, RestartHistory history, Exited exit) {
    String failure = ExitCauses.failure(exit.container());
    TaskState end = failure == null ? TaskState.COMPLETE : TaskState.FAILED;
    RestartHistory exited = history.exited(run(exit.container(), end), failure, policy(task));
    TaskExits.Run stop = run(exit.container(), TaskState.SHUTDOWN);
    return switch (exit.cause()) {
      case PROCESS -> task.betweenRuns(exited, failure);
      case USER ->
          task.betweenRuns(history.stopped(stop), exit.serviceStopped() ? null : STOPPED_BY_USER);
      case UNKNOWN -> // somebody may be working on the files of a stopped database
          exited.delay(policy(task)) == null
              ? task.betweenRuns(exited, failure)
              : task.betweenRuns(history.stopped(stop), PERHAPS_STOPPED);
      case ENGINE -> task.betweenRuns(history.interrupted(stop), ExitCauses.STOPPED_BY_ENGINE);
      case REBOOT -> task.betweenRuns(history.interrupted(stop), ManagedTask.INTERRUPTED);
    };
  }

  private static TaskExits.Run run(ContainerState container, TaskState end) {
    return new TaskExits.Run(
        container.startedAt().toString(),
        Comparators.max(container.startedAt(), container.finishedAt()).toString(),
        end.word(),
        container.exitCode(),
        container.oomKilled() && end == TaskState.FAILED);
  }

  /** The present run, if its end is known only from the absence of its process. */
  private static TaskExits.Run unseenRun(StoredTask task) {
    String now = Instant.now().toString();
    return new TaskExits.Run(task.changedAt(), now, TaskState.SHUTDOWN.word(), null, false);
  }

  static TaskExits exits(StoredTask task) {
    return Objects.requireNonNull(Objects.requireNonNull(task.restarts()).exits());
  }

  static Services.@Nullable RestartPolicy policy(StoredTask task) {
    return Objects.requireNonNull(task.task().container()).spec().restartPolicy();
  }
}
