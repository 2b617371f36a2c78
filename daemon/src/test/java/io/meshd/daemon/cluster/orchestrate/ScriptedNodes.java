package io.meshd.daemon.cluster.orchestrate;

import com.google.common.collect.Comparators;
import io.meshd.api.Containers;
import io.meshd.api.Services;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskRuns;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.runtime.RestartHistory;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the states of tasks as their {@link TaskScript}s say, in place of the nodes' runtimes.
 */
final class ScriptedNodes {
  private final TestCluster cluster;
  private final Supplier<Duration> latency;

  /** When each step began, by task ID and the state that the step leads to. */
  private final Map<String, Instant> began = new HashMap<>();

  /** Of the tasks that keep their container, by ID. */
  private final Map<String, RestartHistory> histories = new HashMap<>();

  private record Transition(TaskState state, Duration delay, @Nullable TaskHealth health) {
    Transition(TaskState state, Duration delay) {
      this(state, delay, null);
    }
  }

  /** {@code latency}: gives the time that is added to each step of a task. */
  ScriptedNodes(TestCluster cluster, Supplier<Duration> latency) {
    this.cluster = cluster;
    this.latency = latency;
  }

  /** Reports the task's next state if it is due, and returns the time at which it is due. */
  Instant advance(TaskRecord task, TaskScript script, Instant now) {
    if (TaskRuns.isAskedToStop(task, cluster.state())) {
      return stopContainer(task, script, now);
    }
    Transition next = next(task, script);
    String run = TaskExits.runId(task.id(), task.status().exits());
    Duration wait = Duration.ZERO;
    if (task.status().betweenRuns() && task.wanted()) {
      if (TaskRuns.isAskedToStart(task, cluster.state())) {
        run += " asked";
      } else {
        wait = history(task).delay(task.spec().restartPolicy());
      }
    }
    if (wait == null) {
      return Instant.MAX;
    }
    Instant due =
        began
            .computeIfAbsent(run + next.state() + next.health(), _ -> now.plus(latency.get()))
            .plus(task.status().betweenRuns() ? wait : next.delay());
    if (!due.isAfter(now)) {
      String at = Times.format(now);
      Command.Report report =
          new Command.Report(
              task.id(),
              withExits(task, status(task, next, script, at))
                  .withMountData(mountData(task, script)));
      cluster.done(new Command.ReportTasks(at, List.of(report.knownTo(cluster.state()))));
    }
    return due;
  }

  /** Stops the kept container of a stopped service. */
  private Instant stopContainer(TaskRecord task, TaskScript script, Instant now) {
    TaskRecord.Status status = task.status();
    if (status.staysStopped() || status.state().compareTo(TaskState.STARTING) < 0) {
      return Instant.MAX;
    }
    Instant due =
        began
            .computeIfAbsent(
                TaskExits.runId(task.id(), status.exits()) + " stop", _ -> now.plus(latency.get()))
            .plus(status.betweenRuns() ? Duration.ZERO : script.stop());
    if (!due.isAfter(now)) {
      String at = Times.format(now);
      RestartHistory history =
          status.betweenRuns()
              ? history(task).cancelled()
              : history(task)
                  .stopped(new TaskExits.Run(status.timestamp(), at, "shutdown", 0, false));
      histories.put(task.id(), history);
      TaskRecord.Status stopped =
          new TaskRecord.Status(TaskState.STARTING, at, "stopped", null, null, 0)
              .withMountData(status.mountData())
              .withExits(history.exits());
      cluster.done(new Command.ReportTasks(at, List.of(new Command.Report(task.id(), stopped))));
    }
    return due;
  }

  private RestartHistory history(TaskRecord task) {
    return histories.getOrDefault(task.id(), RestartHistory.EMPTY);
  }

  /** A task that keeps its container reports its exit in place of its end. */
  private TaskRecord.Status withExits(TaskRecord task, TaskRecord.Status status) {
    if (!task.keepsContainer() || status.state() == TaskState.REJECTED) {
      return status;
    }
    RestartHistory history = history(task);
    if (status.state().endedByItself()) {
      TaskExits.Run run =
          new TaskExits.Run(
              task.status().timestamp(),
              status.timestamp(),
              status.state().word(),
              Objects.requireNonNullElse(status.exitCode(), 0),
              false);
      history = history.exited(run, status.err(), task.spec().restartPolicy());
      histories.put(task.id(), history);
      return status.in(TaskState.STARTING, status.timestamp()).withExits(history.exits());
    }
    if (status.state() == TaskState.RUNNING) {
      history = history.started();
      histories.put(task.id(), history);
    }
    return status
        .withError(status.err() == null ? history.note() : status.err())
        .withExits(history.exits());
  }

  /** Reports the pulls that are due, and returns the earliest time at which one is. */
  Instant pull(BiFunction<String, String, TaskScript> scripts, Instant now) {
    Instant first = Instant.MAX;
    for (ServiceRecord service : cluster.state().services().values()) {
      for (var request : new TreeMap<>(service.pulls()).entrySet()) {
        NodeRecord node = cluster.state().nodes().get(request.getKey());
        if (!request.getValue().pending()
            || node == null
            || node.status() != NodeRecord.NodeState.READY) {
          continue;
        }
        TaskScript script = scripts.apply(request.getValue().image(), node.id());
        String update = Objects.requireNonNull(service.runningUpdate());
        Instant due =
            began
                .computeIfAbsent(service.id() + update + node.id(), _ -> now.plus(latency.get()))
                .plus(script.start());
        if (!due.isAfter(now)) {
          String error = script.rejected() ? "manifest unknown" : null;
          cluster.done(
              new Command.ReportPull(
                  Times.format(now), node.id(), new ImagePull.Result(service.id(), update, error)));
        }
        first = Comparators.min(first, due);
      }
    }
    return first;
  }

  private static Transition next(TaskRecord task, TaskScript script) {
    TaskState state = task.status().state();
    if (task.desiredState().terminal()) {
      return new Transition(TaskState.SHUTDOWN, script.stop());
    }
    if (task.oneOff() && task.desiredState() == TaskState.READY && !script.rejected()) {
      return new Transition(
          TaskState.PREPARING, state == TaskState.PREPARING ? TaskScript.NEVER : script.start());
    }
    if (ComposeLabels.isPlain(task.spec()) && !script.rejected() && !task.status().runsWell()) {
      return nextHealth(task.status(), script);
    }
    if (state == TaskState.RUNNING) {
      return new Transition(
          script.exitCode() == 0 ? TaskState.COMPLETE : TaskState.FAILED, script.run());
    }
    if (script.rejected()) {
      return new Transition(TaskState.REJECTED, script.start());
    }
    return state == TaskState.STARTING || script.start().isZero()
        ? new Transition(TaskState.RUNNING, script.start())
        : new Transition(TaskState.STARTING, Duration.ZERO);
  }

  /** The Engine's error for a bind mount, if the task has one, and otherwise for an image. */
  private static String rejection(TaskRecord task) {
    return SocketPaths.mounts(task.spec()).stream().anyMatch(mount -> "bind".equals(mount.type()))
        ? "invalid mount config for type \"bind\": bind source path does not exist"
        : "No such image";
  }

  /** A plain task runs from its start, and its check may give up on it for a while. */
  private static Transition nextHealth(TaskRecord.Status status, TaskScript script) {
    Duration unhealthy = Comparators.min(script.unhealthy(), script.start());
    if (status.state() != TaskState.RUNNING) {
      return new Transition(
          TaskState.RUNNING,
          Duration.ZERO,
          script.start().isZero() ? TaskHealth.HEALTHY : TaskHealth.STARTING);
    }
    if (status.reports(TaskHealth.UNHEALTHY)) {
      return new Transition(TaskState.RUNNING, script.start().minus(unhealthy), TaskHealth.HEALTHY);
    }
    return new Transition(
        TaskState.RUNNING,
        unhealthy,
        unhealthy.equals(script.start()) ? TaskHealth.HEALTHY : TaskHealth.UNHEALTHY);
  }

  private TaskRecord.Status status(TaskRecord task, Transition next, TaskScript script, String at) {
    TaskState state = next.state();
    int exitCode = script.exitCode();
    String message = state.name().toLowerCase(Locale.ROOT);
    return switch (state) {
      case RUNNING ->
          new TaskRecord.Status(
              state,
              at,
              message,
              next.health() == TaskHealth.UNHEALTHY ? "unhealthy, but not stopped" : null,
              17,
              null,
              hostPorts(task),
              null,
              null,
              null,
              0,
              next.health() == null ? null : next.health().word(),
              null,
              null);
      case PREPARING ->
          new TaskRecord.Status(state, at, message, null, null, null, null, "c", null, null);
      case FAILED ->
          new TaskRecord.Status(
              state, at, message, "task: non-zero exit (" + exitCode + ")", null, exitCode);
      case REJECTED -> new TaskRecord.Status(state, at, message, rejection(task), null, null);
      default ->
          new TaskRecord.Status(
              state,
              at,
              message,
              task.status().reports(TaskHealth.UNHEALTHY) ? "was unhealthy" : null,
              null,
              null);
    };
  }

  /** A node of 0.8 reports only what differs from the spec. */
  private @Nullable List<String> mountData(TaskRecord task, TaskScript script) {
    List<Containers.Mount> mounts = ServiceSpecs.mounts(task.spec());
    NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get(task.nodeId()));
    return script.mountData() != null || mounts.isEmpty() || !node.knows(CommandFormat.HELD_SLOTS)
        ? script.mountData()
        : mounts.stream().map(mount -> SourceKind.of(mount).word()).toList();
  }

  /** A task on the host's network reports no ports. */
  private @Nullable List<Services.PortConfig> hostPorts(TaskRecord task) {
    if (task.oneOff()) {
      return null;
    }
    List<Services.PortConfig> ports =
        Objects.requireNonNull(cluster.state().services().get(task.serviceId())).ports().stream()
            .filter(port -> ServiceSpecs.host(port) && !ServiceSpecs.onHostNetwork(task.spec()))
            .toList();
    return ports.isEmpty() ? null : ports;
  }
}
