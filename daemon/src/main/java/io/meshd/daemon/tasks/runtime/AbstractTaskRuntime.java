package io.meshd.daemon.tasks.runtime;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The common part of both runtimes: their tasks by ID, and all answers that do not depend on what a
 * task runs as.
 *
 * @param <T> a process task or a container task
 */
public abstract class AbstractTaskRuntime<T extends ManagedTask>
    implements TaskRuntime, AutoCloseable {
  private final Map<String, T> tasks = new ConcurrentHashMap<>();

  /** Adds a task, or replaces the one with its ID. */
  protected final void put(T task) {
    tasks.put(task.stored().task().id(), task);
  }

  protected final void remove(String taskId) {
    tasks.remove(taskId);
  }

  protected final @Nullable T find(String taskId) {
    return tasks.get(taskId);
  }

  protected final @Nullable T findEnded(String taskId) {
    T task = find(taskId);
    return task != null && task.status().phase().terminal() ? task : null;
  }

  /** The task with that ID; the error is the one that Docker gives for an unknown container. */
  protected final T require(String taskId) throws IOException {
    T task = find(taskId);
    if (task == null) {
      throw new IOException("No such container: " + taskId);
    }
    return task;
  }

  protected final void with(String taskId, Consumer<T> action) {
    T task = find(taskId);
    if (task != null) {
      action.accept(task);
    }
  }

  protected final Collection<T> all() {
    return tasks.values();
  }

  protected final List<StoredTask> allStored() {
    return tasks.values().stream().map(ManagedTask::stored).toList();
  }

  private @Nullable StoredTask stored(String taskId) {
    T task = find(taskId);
    return task == null ? null : task.stored();
  }

  @Override
  public final Set<String> ids() {
    return Set.copyOf(tasks.keySet());
  }

  @Override
  public final boolean knows(String taskId) {
    return tasks.containsKey(taskId);
  }

  @Override
  public final @Nullable TaskStatus status(String taskId) {
    T task = find(taskId);
    return task == null ? null : task.status();
  }

  @Override
  public final @Nullable DesiredTask task(String taskId) {
    StoredTask stored = stored(taskId);
    return stored == null ? null : stored.task();
  }

  @Override
  public final boolean hasDevices(String taskId) {
    StoredTask stored = stored(taskId);
    return stored != null && stored.devices();
  }

  @Override
  public final boolean isDraining(String taskId) {
    StoredTask stored = stored(taskId);
    return stored != null && stored.drainingSince() != null;
  }

  @Override
  public final long longestGraceNanos() {
    return allStored().stream()
        .filter(stored -> !stored.phase().terminal())
        .mapToLong(stored -> stored.task().stopGraceNanos())
        .max()
        .orElse(0);
  }

  @Override
  public final List<TaskRun> endedRuns(String taskId) {
    StoredTask stored = stored(taskId);
    return stored == null ? List.of() : stored.endedRuns();
  }

  @Override
  public final void reject(String taskId, IOException reason) {
    with(taskId, task -> task.reject(reason));
  }

  @Override
  public final void launch(String taskId) {
    with(taskId, ManagedTask::launch);
  }

  @Override
  public final void explainWait(String taskId, String why) {
    with(taskId, task -> task.explainWait(why));
  }

  @Override
  public final boolean hasHealthCheck(String taskId) {
    T task = find(taskId);
    return task != null && task.hasHealthCheck();
  }

  @Override
  public final void drain(String taskId, Duration limit) {
    with(taskId, task -> task.drain(limit));
  }

  @Override
  public final void stop(String taskId) {
    with(taskId, ManagedTask::stop);
  }

  /** Stops watching the tasks, which run on. */
  @Override
  public abstract void close();
}
