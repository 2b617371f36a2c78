package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Json;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.runtime.HostPort;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reports the tasks' status to the leader: the newest status of each task, in batches, repeated
 * until a leader accepts them. Each report is a change of the cluster's state that all nodes
 * receive, so the steps before RUNNING wait a moment: most tasks run before that is over, and their
 * steps are never sent.
 *
 * <p>While many tasks of the node are starting, it reports at each whole second of the clock, so
 * that the reports of all such nodes become one change. Ends and open ports never wait, and other
 * nodes learn from gossip that a task runs.
 */
public final class TaskReports implements TaskStatus.Listener, AutoCloseable {

  /** How long a step before RUNNING waits for the next one. */
  private static final Duration STEP = Duration.ofMillis(250);

  /** From so many starting tasks on, reports wait for the next {@link #TICK}. */
  static final int MANY = 5;

  private static final Duration TICK = Duration.ofSeconds(1);

  /** Well below the limit of a request's body. */
  private static final int BATCH_BYTES = 1 << 20;

  /** Longer than managers need to elect another leader. */
  private static final long NO_LEADER_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Sends reports; blocks until they are in the state. */
  @FunctionalInterface
  public interface Sink {
    /**
     * @throws IOException when no leader took them; they are sent again
     */
    void report(List<Command.Report> reports) throws IOException, InterruptedException;
  }

  private final Sink sink;
  private final Duration step;
  private final Duration tick;
  private final ControlLoop loop =
      new ControlLoop("task-reports", "report task status to the leader", this::send)
          .retryWith(Backoff.everySecond());

  private volatile @Nullable ClusterState newest;

  // Guarded by this.
  private final SequencedMap<String, TaskRecord.Status> waiting = new LinkedHashMap<>();
  private final Set<String> starting = new HashSet<>();
  private final Set<String> routed = new HashSet<>();
  private Runnable changed = () -> {};
  private boolean sending;
  private boolean failing;
  private long failingSince;

  public TaskReports(Sink sink) {
    this(sink, STEP, TICK);
  }

  TaskReports(Sink sink, Duration step, Duration tick) {
    this.sink = sink;
    this.step = step;
    this.tick = tick;
    loop.start();
  }

  @Override
  public void onStatus(String taskId, TaskStatus status) {
    Runnable tell;
    synchronized (this) {
      if (status.phase().compareTo(TaskStatus.Phase.RUNNING) < 0 && status.exits() == null) {
        starting.add(taskId);
      } else {
        starting.remove(taskId);
      }
      waiting.put(taskId, stateOf(status));
      wake();
      tell = changed;
    }
    if (status.phase() != TaskStatus.Phase.PREPARING) {
      tell.run();
    }
  }

  /** Sets the action to run immediately after a change of a task, except within its preparation. */
  synchronized void onChange(Runnable action) {
    changed = action;
  }

  /** Sets the state that says which words for mounts the managers know. */
  void onState(ClusterState state) {
    newest = state;
  }

  /** Translates the kinds of a status's mounts for older managers, which drop unknown kinds. */
  static TaskRecord.Status withKnownMounts(TaskRecord.Status status, @Nullable ClusterState state) {
    List<String> kinds = status.mountData();
    if (kinds == null) {
      return status;
    }
    TaskRecord.Status known =
        state != null && CommandFormat.agreed(state) >= CommandFormat.HELD_FILES
            ? status
            : status.withMountData(
                kinds.stream()
                    .map(kind -> SourceKind.FILE.matches(kind) ? SourceKind.NO_DATA.word() : kind)
                    .toList());
    return state == null
        ? known
        : status.withMountData(new Command.Report("", known).knownTo(state).status().mountData());
  }

  /** Reports a status again, unless a report of the task is waiting. */
  void repeat(String taskId, TaskStatus status) {
    repeat(taskId, stateOf(status));
  }

  /** Tells the leader that a task with {@link TaskRecord#overlayPorts} has its reply routes. */
  synchronized void confirmRoutes(String taskId, TaskStatus status) {
    routed.add(taskId);
    repeat(taskId, status);
  }

  synchronized void repeat(String taskId, TaskRecord.Status status) {
    if (waiting.putIfAbsent(taskId, status) == null) {
      wake();
    }
  }

  /**
   * Withdraws the report of a task's end, if no leader has accepted reports for a while, so that
   * the node may restart the task.
   *
   * @return false if no such report is waiting, or a leader may have received it
   */
  synchronized boolean withdraw(String taskId) {
    TaskRecord.Status status = waiting.get(taskId);
    if (status == null
        || !status.state().terminal()
        || sending
        || !failing
        || System.nanoTime() - failingSince < NO_LEADER_NANOS) {
      return false;
    }
    waiting.remove(taskId);
    routed.remove(taskId);
    return true;
  }

  static TaskRecord.Status stateOf(TaskStatus status) {
    return new TaskRecord.Status(
            stateOf(status.phase()),
            status.at().toString(),
            status.message(),
            status.err(),
            status.pid(),
            status.exitCode())
        .withPorts(
            status.hostPorts().isEmpty()
                ? null
                : status.hostPorts().stream().map(TaskReports::portOf).toList(),
            status.openPorts())
        .withContainer(status.containerId(), status.imageId())
        .withHealth(status.health())
        .withMountData(status.mountData())
        .withExits(status.exits())
        .abbreviated();
  }

  static TaskState stateOf(TaskStatus.Phase phase) {
    return TaskState.valueOf(phase.name());
  }

  private static PortConfig portOf(HostPort port) {
    return new PortConfig(
        null, port.protocol(), port.target(), port.published(), "host", port.hostIp(), null);
  }

  private synchronized void wake() {
    if (anyUrgent()) {
      loop.wakeUrgently();
    } else if (!waiting.isEmpty()) {
      loop.wake();
    }
  }

  private void send() throws IOException, InterruptedException {
    Duration delay = delay();
    if (delay == null) {
      return;
    }
    loop.pause(delay);
    List<Command.Report> batch = take();
    if (batch.isEmpty()) {
      return;
    }
    try {
      ClusterState state = newest;
      sink.report(
          batch.stream().map(one -> one.with(withKnownMounts(one.status(), state))).toList());
    } catch (IOException | RuntimeException e) {
      failing(true);
      putBack(batch).run();
      throw e;
    }
    failing(false);
    wake();
  }

  /** How long the waiting reports wait for others; null if there are none. */
  private synchronized @Nullable Duration delay() {
    if (waiting.isEmpty()) {
      return null;
    }
    if (anyUrgent()) {
      return Duration.ZERO;
    }
    return starting.size() < MANY ? step : untilTick();
  }

  private synchronized List<Command.Report> take() {
    List<Command.Report> batch = new ArrayList<>();
    long bytes = 0;
    while (!waiting.isEmpty() && bytes < BATCH_BYTES) {
      Map.Entry<String, TaskRecord.Status> next = waiting.pollFirstEntry();
      batch.add(
          new Command.Report(
              next.getKey(), next.getValue(), routed.remove(next.getKey()) ? true : null));
      bytes += Json.bytes(batch.getLast()).length;
    }
    sending = !batch.isEmpty();
    return batch;
  }

  private Duration untilTick() {
    return tick.minusMillis(System.currentTimeMillis() % tick.toMillis());
  }

  /**
   * Whether others wait for a report: a task has exited, opens a port, or runs as one of few, or
   * meshctl can attach to a one-off task.
   */
  private boolean anyUrgent() {
    for (Map.Entry<String, TaskRecord.Status> report : waiting.entrySet()) {
      TaskRecord.Status status = report.getValue();
      if (status.state().terminal()
          || (status.state() == TaskState.PREPARING
              && status.containerId() != null
              && isOneOff(report.getKey()))
          || status.betweenRuns()
          || status.openPorts() != null
          || (status.state() == TaskState.RUNNING && starting.size() < MANY)) {
        return true;
      }
    }
    return false;
  }

  private boolean isOneOff(String taskId) {
    ClusterState state = newest;
    TaskRecord task = state == null ? null : state.tasks().get(taskId);
    return task != null && task.oneOff();
  }

  private synchronized void failing(boolean now) {
    sending = false;
    if (failing != now) {
      failing = now;
      failingSince = System.nanoTime();
    }
  }

  /**
   * Puts back reports that have no newer one. Returns the action to run: if a task's end is among
   * them, {@link #withdraw} may soon apply.
   */
  private synchronized Runnable putBack(List<Command.Report> batch) {
    batch.forEach(report -> waiting.putIfAbsent(report.taskId(), report.status()));
    boolean ended = waiting.values().stream().anyMatch(status -> status.state().terminal());
    return ended ? changed : () -> {};
  }

  @Override
  public void close() {
    loop.close();
  }
}
