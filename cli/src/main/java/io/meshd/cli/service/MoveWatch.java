package io.meshd.cli.service;

import io.meshd.api.FixedText;
import io.meshd.api.MonitorTime;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Rebalance;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.Stopwatches;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.command.WaitClock;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Follows the moves of one service. Each method throws a {@link Failure} if a new task fails. */
final class MoveWatch {
  private final ApiClient api;
  private final WaitClock clock;
  private final ClusterPoll poll;
  private final TaskWaits waits;
  private final Stopwatches idle;
  private final Services.Service service;
  private final Progress progress;
  private final Set<String> earlier;
  private final Set<Long> slots = new HashSet<>();
  private final Set<String> seen = new HashSet<>();
  private final Map<String, String> hostnames = new HashMap<>();

  private record Reading(
      List<Tasks.Task> tasks, Services.Service service, List<Nodes.Node> nodes) {}

  MoveWatch(ApiClient api, WaitClock clock, Services.Service service, Progress progress) {
    this.api = api;
    this.clock = clock;
    poll = new ClusterPoll(clock, error -> progress.show("retrying", error));
    waits = new TaskWaits(clock);
    idle = new Stopwatches(clock);
    this.service = service;
    this.progress = progress;
    earlier = tasks().stream().map(Tasks.Task::id).collect(Collectors.toSet());
    api.list(Paths.NODES, List.of(), Nodes.Node[].class)
        .forEach(node -> hostnames.put(node.id(), node.description().hostname()));
  }

  /** Waits until the old tasks have ended and the new ones are ready. */
  void await(List<Rebalance.Move> moves) {
    moves.forEach(move -> slots.add(move.slot()));
    var _ = poll.until(Duration.ZERO, this::read, now -> areDone(moves, now));
  }

  private boolean areDone(List<Rebalance.Move> moves, Reading now) {
    check(now.tasks);
    return moves.stream().filter(move -> !isDone(move, now)).toList().isEmpty();
  }

  void delay() {
    Services.UpdateConfig config = service.spec().updateConfig();
    if (config != null && config.delay() != null && config.delay() > 0) {
      watchFor(Duration.ofNanos(config.delay()));
    }
  }

  void monitor() {
    watchFor(MonitorTime.of(service.spec().updateConfig()));
  }

  private void watchFor(Duration time) {
    long begun = clock.nanoTime();
    var _ =
        poll.until(
            Duration.ZERO,
            this::read,
            now -> areDone(List.of(), now) && clock.nanoTime() - begun >= time.toNanos());
  }

  private Reading read() {
    return new Reading(
        tasks(),
        api.get(Paths.SERVICES + "/" + service.id(), Services.Service.class),
        api.list(Paths.NODES, List.of(), Nodes.Node[].class));
  }

  private boolean isDone(Rebalance.Move move, Reading now) {
    List<Tasks.Task> slot =
        now.tasks.stream().filter(task -> Objects.equals(task.slot(), move.slot())).toList();
    Tasks.Task old =
        slot.stream()
            .filter(task -> task.id().equals(move.taskId()) && !task.status().hasEnded())
            .findAny()
            .orElse(null);
    Tasks.Task next =
        slot.stream()
            .filter(task -> !earlier.contains(task.id()) && !task.id().equals(move.taskId()))
            .findAny()
            .orElse(null);
    if (next == null && old != null && old.desires(TaskState.RUNNING)) {
      throw stopped(move.slot(), "its new task could not be placed");
    }
    boolean done =
        old == null
            && next != null
            && next.runsWell()
            && !FixedText.TASK_OPENING.matches(next.status().message());
    String to = next == null ? move.to() : hostnames.getOrDefault(next.nodeId(), move.to());
    progress.show(
        name(move.slot()),
        "%s from %s to %s".formatted(done ? "moved" : "moving", move.from(), to));
    if (!done) {
      requireProgress(move, old, next, now);
    }
    return done;
  }

  /** After any of these, the move may never end. */
  private void requireProgress(
      Rebalance.Move move, Tasks.@Nullable Task old, Tasks.@Nullable Task next, Reading now) {
    if (!now.service.spec().equals(service.spec())) {
      throw stopped(move.slot(), "the service was changed");
    }
    for (Nodes.Node node : now.nodes) {
      boolean away = waits.staysUnready(node) || node.status().state().equals("down");
      if (away && (isOn(old, node) || isOn(next, node))) {
        throw stopped(move.slot(), TaskWaits.describe(node));
      }
    }
    if (old != null && waits.doesNotStop(old, service.spec())) {
      throw stopped(move.slot(), "node " + move.from() + " does not stop the old task");
    }
    boolean busy =
        (old != null && TaskWaits.isStopping(old)) || (next != null && TaskWaits.isStarting(next));
    if (idle.hasHeld(move.taskId(), !busy, ClusterPoll.PATIENCE)) {
      throw stopped(
          move.slot(),
          Objects.requireNonNullElse(now.service.schedulingError(), "its new task does not start"));
    }
  }

  private static boolean isOn(Tasks.@Nullable Task task, Nodes.Node node) {
    return task != null && node.id().equals(task.nodeId());
  }

  private void check(List<Tasks.Task> tasks) {
    Set<String> present = new HashSet<>();
    for (Tasks.Task task : tasks) {
      Long slot = task.slot();
      if (slot == null || earlier.contains(task.id()) || !slots.contains(slot)) {
        continue;
      }
      Tasks.TaskStatus status = task.status();
      if (status.hasEnded()
          || !task.desires(TaskState.RUNNING)
          || (task.is(TaskState.PENDING) && status.err() != null)) {
        throw stopped(
            slot,
            "its new task on %s does not run: %s"
                    .formatted(
                        hostnames.getOrDefault(task.nodeId(), "another node"),
                        Objects.requireNonNullElse(status.err(), "it has ended or lost its node"))
                + "\nThe service may lack this replica now: see `meshctl service ps %s`"
                    .formatted(service.spec().name()));
      }
      present.add(task.id());
    }
    if (!present.containsAll(seen)) { // a short task history keeps no failed task
      throw new Failure(
          service.spec().name() + ": rebalance stopped, because a new task has ended");
    }
    seen.addAll(present);
  }

  private List<Tasks.Task> tasks() {
    return api.list(
        Paths.TASKS, List.of(new FilterSpec("service", service.id())), Tasks.Task[].class);
  }

  private String name(long slot) {
    return service.spec().name() + "." + slot;
  }

  private Failure stopped(long slot, String why) {
    return new Failure(name(slot) + ": rebalance stopped, because " + why);
  }
}
