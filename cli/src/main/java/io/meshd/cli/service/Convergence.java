package io.meshd.cli.service;

import io.meshd.api.ApiEnum;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.UpdateState;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.SignalHandler;
import io.meshd.cli.command.WaitClock;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a service runs as its spec says and has done so for its monitor period, by default
 * five seconds, or until a job is complete. Asks the daemon every 200 ms, as Docker does. Ctrl-C
 * ends the waiting, not the operation, and is no failure. Any other end before is one, as by
 * SIGTERM.
 */
final class Convergence {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration MONITOR = Duration.ofSeconds(5);

  private final ApiClient api;
  private final String reference;
  private final Progress progress;
  private final JobProgress jobProgress;
  private final Map<Long, Integer> slotNumbers = new LinkedHashMap<>();
  private boolean drawn;
  private boolean done;
  private boolean rollback;
  private @Nullable String schedulingError;

  private Convergence(ApiClient api, String reference, Progress progress) {
    this.api = api;
    this.reference = reference;
    this.progress = progress;
    this.jobProgress = new JobProgress(progress);
  }

  /**
   * Returns 0 once the service converged, or the job is complete.
   *
   * @throws Failure if an update was paused, or a job has failed
   */
  static int await(Session session, String reference, boolean quiet) {
    Progress progress = Progress.of(session, quiet);
    try (SignalHandler _ =
        SignalHandler.leaving(session.out(), quiet ? null : "meshctl service ps " + reference)) {
      new Convergence(session.api(), reference, progress).run(session.clock());
      return 0;
    }
  }

  private void run(WaitClock clock) {
    boolean converged = false;
    long convergedAt = 0;
    @Nullable String rolledBack = null;
    while (true) {
      Services.Service service =
          api.get(Paths.SERVICES + "/" + ApiClient.encode(reference), Services.Service.class);
      Services.UpdateStatus status = service.updateStatus();
      if (status != null) {
        String message = status.message() == null ? "" : status.message();
        switch (ApiEnum.find(UpdateState.values(), status.state())) {
          case UPDATING -> rollback = false;
          case COMPLETED -> {
            if (!converged && drawn) {
              return;
            }
          }
          case PAUSED -> throw new Failure("service update paused: " + message);
          case ROLLBACK_PAUSED -> throw new Failure("service rollback paused: " + message);
          case ROLLBACK_STARTED -> {
            if (!rollback && !message.isEmpty()) {
              progress.show("rollback", message);
            }
            rollback = true;
          }
          case ROLLBACK_COMPLETED -> {
            rolledBack = converged && rollback ? rolledBack : message;
            rollback = true;
          }
          case null -> {}
        }
      }
      showSchedulingError(
          service.schedulingError() == null && status != null
              ? status.waiting()
              : service.schedulingError());
      long monitor = monitor(service).toNanos();
      if (converged && clock.nanoTime() - convergedAt >= monitor) {
        progress.show("verify", "Service converged");
        if (rolledBack != null) {
          progress.show("rollback", rolledBack);
        }
        return;
      }
      boolean before = converged;
      converged = update(service, clock.nanoTime()) && !oldTasksServe(service);
      if (converged && service.jobStatus() != null) {
        progress.show("", "job complete");
        return;
      }
      if (converged) {
        convergedAt = before ? convergedAt : clock.nanoTime();
        long wait = Math.max(0, monitor - (clock.nanoTime() - convergedAt));
        progress.show(
            "verify",
            "Waiting %d seconds to verify that tasks are stable..."
                .formatted(wait / 1_000_000_000L + 1));
      } else if (before) {
        progress.show("verify", "Detected task failure");
      }
      clock.pause(POLL);
    }
  }

  /** With start-first a new task is shown as running before it listens, and takes over. */
  private boolean oldTasksServe(Services.Service service) {
    Services.UpdateConfig config =
        rollback ? service.spec().rollbackConfig() : service.spec().updateConfig();
    Services.UpdateStatus status = service.updateStatus();
    if (config == null || !config.startsFirst() || status == null || status.completedAt() != null) {
      return false;
    }
    List<FilterSpec> old =
        List.of(
            new FilterSpec("service", service.id()),
            new FilterSpec("desired-state", TaskState.RUNNING.word()),
            new FilterSpec("_up-to-date", "false"));
    boolean any = !api.list(Paths.TASKS, old, Tasks.Task[].class).isEmpty();
    if (any) {
      progress.show("verify", "Waiting for the new tasks to listen...");
    }
    return any;
  }

  /** The leader keeps trying, so the wait continues, as it does for a task without a node. */
  private void showSchedulingError(@Nullable String error) {
    if (!Objects.equals(error, schedulingError)) {
      progress.show("scheduler", Objects.requireNonNullElse(error, "proceeding"));
      schedulingError = error;
    }
  }

  static Duration monitor(Services.Service service) {
    Services.UpdateConfig config = service.spec().updateConfig();
    Long monitor = config == null ? null : config.monitor();
    return monitor == null || monitor == 0 ? MONITOR : Duration.ofNanos(monitor);
  }

  /** Shows the state of each task. Returns whether all tasks run, or a job's are complete. */
  private boolean update(Services.Service service, long nowNanos) {
    List<FilterSpec> filters =
        List.of(new FilterSpec("service", service.id()), new FilterSpec("_up-to-date", "true"));
    List<Tasks.Task> tasks =
        api.list(Paths.TASKS, filters, Tasks.Task[].class).stream()
            .filter(task -> TaskStates.number(task.desiredState()) > 0)
            .filter(task -> TaskStates.number(task.status().state()) > 0)
            .toList();
    if (service.jobStatus() != null) {
      return jobProgress.update(service, tasks, nowNanos);
    }
    Set<String> active =
        Arrays.stream(api.get(Paths.NODES, Nodes.Node[].class))
            .filter(node -> !node.status().state().equals("down"))
            .map(Nodes.Node::id)
            .collect(Collectors.toSet());
    Services.ServiceMode mode = service.spec().mode();
    Long replicas = mode == null || mode.replicated() == null ? null : mode.replicated().replicas();
    if (mode != null && mode.global() != null) {
      return global(tasks, active);
    }
    return replicated(replicas == null ? 1 : replicas, tasks, active);
  }

  private boolean replicated(long replicas, List<Tasks.Task> tasks, Set<String> active) {
    if (!drawn) {
      overall(0, replicas);
      for (int i = 1; i <= replicas && replicas <= Progress.MAX_BARS; i++) {
        progress.show(i + "/" + replicas, " ");
      }
      drawn = true;
    }
    Map<Long, Tasks.Task> bySlot = new TreeMap<>();
    for (Tasks.Task task : tasks) {
      String node = task.nodeId();
      boolean reachable = node == null || node.isEmpty() || active.contains(node);
      if (reachable) {
        bySlot.merge(TaskStates.slot(task), task, TaskStates::shown);
      }
    }
    checkStillDone(bySlot.values());
    long running = 0;
    for (Tasks.Task task : bySlot.values()) {
      int number = slotNumbers.computeIfAbsent(TaskStates.slot(task), s -> slotNumbers.size() + 1);
      running += TaskStates.isRunning(task) ? 1 : 0;
      if (number <= replicas && replicas <= Progress.MAX_BARS) {
        showTask(number + "/" + replicas, task);
      }
    }
    return finish(running, replicas);
  }

  private boolean global(List<Tasks.Task> tasks, Set<String> active) {
    Map<String, Tasks.Task> byNode = new TreeMap<>();
    for (Tasks.Task task : tasks) {
      byNode.merge(Objects.requireNonNullElse(task.nodeId(), ""), task, TaskStates::shown);
    }
    if (!drawn) {
      if (byNode.isEmpty()) {
        // The orchestrator has made no tasks yet, or no node fits. Both can only be waited for.
        progress.show("overall progress", "waiting for new tasks");
        return false;
      }
      overall(0, byNode.size());
      drawn = true;
    }
    checkStillDone(byNode.values());
    long running = 0;
    for (Map.Entry<String, Tasks.Task> entry : byNode.entrySet()) {
      if (active.contains(entry.getKey())) {
        running += TaskStates.isRunning(entry.getValue()) ? 1 : 0;
        if (byNode.size() <= Progress.MAX_BARS) {
          showTask(HumanText.shortId(entry.getKey()), entry.getValue());
        }
      }
    }
    return finish(running, byNode.size());
  }

  private void checkStillDone(Iterable<Tasks.Task> tasks) {
    for (Tasks.Task task : tasks) {
      done = done && task.runsWell();
    }
  }

  private boolean finish(long running, long wanted) {
    if (!done) {
      overall(running, wanted);
      done = running == wanted;
    }
    return running == wanted;
  }

  private void overall(long running, long wanted) {
    progress.show(
        "overall progress",
        "%s%d out of %d tasks".formatted(rollback ? "rolling back update: " : "", running, wanted));
  }

  private void showTask(String name, Tasks.Task task) {
    String error = task.status().err();
    boolean ended =
        TaskStates.ended(task.desiredState()) || TaskStates.ended(task.status().state());
    if (!done && (!ended || (error != null && !error.isEmpty()))) {
      progress.show(name, task, TaskStates.RUNNING);
    }
  }
}
