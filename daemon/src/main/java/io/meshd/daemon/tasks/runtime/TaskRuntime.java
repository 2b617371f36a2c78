package io.meshd.daemon.tasks.runtime;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks on this node, as processes or as containers. Every call can be repeated, and returns
 * soon.
 *
 * <p>For a new task, the caller calls {@link #prepare}, makes the TAPs in {@link #netns} unless the
 * runtime {@link #attachesInterfaces} itself, then calls {@link #connect} and {@link #launch}. To
 * end a task it calls {@link #drain} or {@link #stop}. After the end, when the TAPs are gone, it
 * calls {@link #release}, and {@link #forget} when the logs are no longer needed.
 */
public interface TaskRuntime extends TaskLogs {
  /** IDs of all tasks that this node knows, including ended ones. */
  Set<String> ids();

  @Nullable TaskStatus status(String taskId);

  /** The task's specification, or null when this node does not know it. */
  @Nullable DesiredTask task(String taskId);

  /** Whether a namespace or device of the task may exist. */
  boolean hasDevices(String taskId);

  /** The longest stop grace period among the tasks that have not ended. */
  long longestGraceNanos();

  /** The task's network namespace, or null while it has none. */
  @Nullable Path netns(String taskId);

  /** Whether the runtime attaches the task's interfaces itself, when it starts the task. */
  boolean attachesInterfaces(String taskId);

  /**
   * Writes the task to disk and makes all that it needs before it has interfaces.
   *
   * @throws IOException when the task cannot be written to disk
   */
  void prepare(DesiredTask task) throws IOException;

  /** Rejects a task that cannot be prepared; without effect on a running one. */
  void reject(String taskId, IOException reason);

  /** Sets the interfaces' addresses. */
  void connect(String taskId);

  void launch(String taskId);

  /**
   * Lets a container task outlive its process from now on. The permit replaces the previous one,
   * and a restarted daemon has none.
   */
  default void keepContainer(String taskId, RestartPermit permit) {}

  /** Reports why a task is not launched yet. */
  void explainWait(String taskId, String why);

  /** Whether a health check has decided that the task runs. */
  boolean hasHealthCheck(String taskId);

  /**
   * Keeps new connections away from the task, and stops it when its open ones have ended, at the
   * latest {@code limit} after the first call. They are forwarded until the task exits.
   */
  void drain(String taskId, Duration limit);

  /**
   * Whether the task gets no new connections, even since an earlier daemon: {@link #drain} was
   * called, or the task is being ended because it is unhealthy.
   */
  boolean isDraining(String taskId);

  void stop(String taskId);

  /** Removes an ended task's namespace, devices and files, but not its logs. */
  void release(String taskId) throws IOException;

  /** Releases an ended task and removes its logs; without effect before the end. */
  void forget(String taskId) throws IOException;

  /**
   * Resets an ended task, so that {@link #prepare} can start it again under the same ID. Its TAPs
   * must be gone.
   *
   * @throws IOException when it cannot be reset; it stays ended then
   */
  void reset(String taskId) throws IOException;

  /** The ended runs of the task, the newest first; empty for one that runs once. */
  List<TaskRun> endedRuns(String taskId);
}
