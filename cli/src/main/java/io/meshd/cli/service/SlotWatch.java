package io.meshd.cli.service;

import io.meshd.api.Availability;
import io.meshd.api.FixedText;
import io.meshd.api.MonitorTime;
import io.meshd.api.Moves;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.SignalHandler;
import io.meshd.cli.command.Stopwatches;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the tasks of a slot that moves. It ignores the service's other slots, which may be
 * waiting for the same lost node.
 */
final class SlotWatch {
  private final Session session;
  private final Moves.Move move;
  private final Progress progress;
  private final ClusterPoll poll;
  private final TaskWaits waits;
  private final Stopwatches watches;

  /** The IDs of the tasks that had ended or were stopping at the last reading; null before. */
  private @Nullable Set<String> endedEarlier;

  private boolean stable;

  private record Reading(Services.Service service, List<Tasks.Task> tasks, Nodes.Node node) {}

  SlotWatch(Session session, Moves.Move move, Progress progress) {
    this.session = session;
    this.move = move;
    this.progress = progress;
    poll = new ClusterPoll(session.clock(), error -> progress.show("retrying", error));
    waits = new TaskWaits(session.clock());
    watches = new Stopwatches(session.clock());
  }

  /** Waits until the slot's tasks on the source have ended. */
  void awaitStop() {
    var _ = poll.until(Duration.ZERO, () -> read(move.fromId()), this::hasStopped);
    progress.show(move.name(), "stopped on " + move.from());
  }

  private boolean hasStopped(Reading now) {
    List<Tasks.Task> left = onNode(now).stream().filter(task -> !task.status().hasEnded()).toList();
    for (Tasks.Task task : left) {
      progress.show(move.name(), "stopping on " + move.from());
      requireNode(now.node);
      if (waits.doesNotStop(task, now.service.spec())
          || watches.hasHeld(task.id(), !TaskWaits.isStopping(task), ClusterPoll.PATIENCE)) {
        throw new Failure(move.name() + " does not stop on " + move.from());
      }
    }
    return left.isEmpty();
  }

  /**
   * Waits until the slot's task has run on that node for the monitor period, or a job is complete.
   * A slot that the service does not need at present gets no task.
   */
  void awaitTask(String nodeId, boolean quiet) {
    String command = "meshctl service ps " + move.name().split("\\.", 2)[0];
    try (SignalHandler _ = SignalHandler.leaving(session.out(), quiet ? null : command)) {
      var _ = poll.until(Duration.ZERO, () -> read(nodeId), now -> isStable(now, quiet));
    }
  }

  /** Waits for the task on the source after a failed move. The caller handles Ctrl-C. */
  void awaitReturn() {
    var _ =
        poll.until(
            Duration.ZERO, () -> read(move.fromId()), now -> isJob(now) || isStable(now, true));
  }

  private static boolean isJob(Reading now) {
    Services.ServiceMode mode = now.service.spec().mode();
    return mode != null && mode.replicatedJob() != null;
  }

  private boolean isStable(Reading now, boolean quiet) {
    if (ComposeLabels.isStopped(now.service.spec())) {
      return true;
    }
    Services.ServiceMode mode = now.service.spec().mode();
    if (isJob(now)) {
      return now.tasks.stream().allMatch(task -> task.status().hasEnded())
          || Convergence.await(session, move.serviceId(), quiet) == 0;
    }
    Long replicas = mode == null || mode.replicated() == null ? null : mode.replicated().replicas();
    List<Tasks.Task> wanted = now.tasks.stream().filter(SlotWatch::isWanted).toList();
    if (wanted.stream().noneMatch(this::isInSlot)
        && wanted.stream().map(Tasks.Task::slot).distinct().count()
            >= Objects.requireNonNullElse(replicas, 1L)) {
      return true;
    }
    requireNode(now.node);
    String where = " on " + now.node.description().hostname();
    Tasks.Task next = onNode(now).stream().filter(SlotWatch::isWanted).findAny().orElse(null);
    requireNoFailure(now, where);
    if (next == null && !now.node.spec().is(Availability.ACTIVE)) {
      throw new Failure(
          "%s waits, because node %s is drained or paused"
              .formatted(move.name(), now.node.description().hostname()));
    }
    boolean runs =
        next != null && next.runsWell() && !FixedText.TASK_OPENING.matches(next.status().message());
    progress.show(move.name(), (runs ? "running" : "starting") + where);
    boolean busy =
        runs
            || (next != null && TaskWaits.isStarting(next))
            || now.tasks.stream()
                .filter(task -> isInSlot(task) && TaskWaits.isStopping(task))
                .anyMatch(task -> !waits.doesNotStop(task, now.service.spec()));
    if (watches.hasHeld("idle", !busy, ClusterPoll.PATIENCE)) {
      throw failure(where, wanted.stream().filter(this::isInSlot).findAny().orElse(null));
    }
    stable = watches.hasHeld("stable", runs, MonitorTime.of(now.service.spec().updateConfig()));
    return stable;
  }

  /** Whether {@link #awaitTask} has seen a task run for the monitor period. */
  boolean hasSeenTaskRun() {
    return stable;
  }

  /**
   * The scheduler restarts a failed task, but the user must learn that the data may be at fault.
   */
  private void requireNoFailure(Reading now, String where) {
    for (Tasks.Task task : onNode(now)) {
      if (endedEarlier != null
          && !endedEarlier.contains(task.id())
          && (task.is(TaskState.FAILED)
              || task.is(TaskState.REJECTED)
              || task.is(TaskState.COMPLETE))) {
        throw failure(where, task);
      }
    }
    endedEarlier = new HashSet<>();
    now.tasks.stream()
        .filter(task -> task.status().hasEnded() || TaskWaits.isStopping(task))
        .map(Tasks.Task::id)
        .forEach(endedEarlier::add);
  }

  private Failure failure(String where, Tasks.@Nullable Task task) {
    String error = task == null ? null : task.status().err();
    return new Failure(
        "%s does not run%s: %s"
            .formatted(
                move.name(), where, Objects.requireNonNullElse(error, "see `meshctl service ps`")));
  }

  private void requireNode(Nodes.Node node) {
    if (node.status().state().equals("down") || waits.staysUnready(node)) {
      throw new Failure(move.name() + " waits, because " + TaskWaits.describe(node));
    }
  }

  private static boolean isWanted(Tasks.Task task) {
    return !task.status().hasEnded() && !TaskWaits.isStopping(task);
  }

  private boolean isInSlot(Tasks.Task task) {
    return Objects.requireNonNullElse(task.slot(), 0L) == move.slot();
  }

  private List<Tasks.Task> onNode(Reading now) {
    return now.tasks.stream()
        .filter(task -> isInSlot(task) && now.node.id().equals(task.nodeId()))
        .toList();
  }

  private Reading read(String nodeId) {
    ApiClient api = session.api();
    return new Reading(
        api.get(Paths.SERVICES + "/" + move.serviceId(), Services.Service.class),
        api.list(
            Paths.TASKS, List.of(new FilterSpec("service", move.serviceId())), Tasks.Task[].class),
        api.get(Paths.NODES + "/" + nodeId, Nodes.Node.class));
  }
}
