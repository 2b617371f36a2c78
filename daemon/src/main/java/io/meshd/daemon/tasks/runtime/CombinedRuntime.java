package io.meshd.daemon.tasks.runtime;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** All tasks of this node; passes each call on to the runtime that has the task. */
public final class CombinedRuntime implements TaskRuntime {
  private final TaskRuntime processes;
  private final TaskRuntime containers;

  public CombinedRuntime(TaskRuntime processes, TaskRuntime containers) {
    this.processes = processes;
    this.containers = containers;
  }

  /** The runtime that has the task; for an unknown task the process runtime, which reports that. */
  private TaskRuntime runtimeOf(String taskId) {
    return containers.knows(taskId) ? containers : processes;
  }

  @Override
  public boolean knows(String taskId) {
    return runtimeOf(taskId).knows(taskId);
  }

  @Override
  public Set<String> ids() {
    Set<String> all = new HashSet<>(processes.ids());
    all.addAll(containers.ids());
    return all;
  }

  @Override
  public @Nullable TaskStatus status(String taskId) {
    return runtimeOf(taskId).status(taskId);
  }

  @Override
  public @Nullable DesiredTask task(String taskId) {
    return runtimeOf(taskId).task(taskId);
  }

  @Override
  public boolean hasDevices(String taskId) {
    return runtimeOf(taskId).hasDevices(taskId);
  }

  @Override
  public long longestGraceNanos() {
    return Math.max(processes.longestGraceNanos(), containers.longestGraceNanos());
  }

  @Override
  public @Nullable Path netns(String taskId) {
    return runtimeOf(taskId).netns(taskId);
  }

  @Override
  public boolean attachesInterfaces(String taskId) {
    return runtimeOf(taskId).attachesInterfaces(taskId);
  }

  @Override
  public void prepare(DesiredTask task) throws IOException {
    (task.container() == null ? processes : containers).prepare(task);
  }

  @Override
  public void reject(String taskId, IOException reason) {
    runtimeOf(taskId).reject(taskId, reason);
  }

  @Override
  public void connect(String taskId) {
    runtimeOf(taskId).connect(taskId);
  }

  @Override
  public void launch(String taskId) {
    runtimeOf(taskId).launch(taskId);
  }

  @Override
  public void keepContainer(String taskId, RestartPermit permit) {
    runtimeOf(taskId).keepContainer(taskId, permit);
  }

  @Override
  public void explainWait(String taskId, String why) {
    runtimeOf(taskId).explainWait(taskId, why);
  }

  @Override
  public boolean hasHealthCheck(String taskId) {
    return runtimeOf(taskId).hasHealthCheck(taskId);
  }

  @Override
  public void drain(String taskId, Duration limit) {
    runtimeOf(taskId).drain(taskId, limit);
  }

  @Override
  public boolean isDraining(String taskId) {
    return runtimeOf(taskId).isDraining(taskId);
  }

  @Override
  public void stop(String taskId) {
    runtimeOf(taskId).stop(taskId);
  }

  @Override
  public void release(String taskId) throws IOException {
    runtimeOf(taskId).release(taskId);
  }

  @Override
  public void forget(String taskId) throws IOException {
    runtimeOf(taskId).forget(taskId);
  }

  @Override
  public void reset(String taskId) throws IOException {
    runtimeOf(taskId).reset(taskId);
  }

  @Override
  public List<TaskRun> endedRuns(String taskId) {
    return runtimeOf(taskId).endedRuns(taskId);
  }

  @Override
  public void logs(String taskId, Selection selection, LogSink sink)
      throws IOException, InterruptedException {
    runtimeOf(taskId).logs(taskId, selection, sink);
  }
}
