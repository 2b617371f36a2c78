package io.meshd.cli.service;

import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Rebalance;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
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
  private final Services.Service service;
  private final Progress progress;
  private final Set<String> earlier;
  private final Set<Long> slots = new HashSet<>();
  private final Set<String> seen = new HashSet<>();
  private final Map<String, String> hostnames = new HashMap<>();

  MoveWatch(ApiClient api, WaitClock clock, Services.Service service, Progress progress) {
    this.api = api;
    this.clock = clock;
    this.service = service;
    this.progress = progress;
    earlier = tasks().stream().map(Tasks.Task::id).collect(Collectors.toSet());
    api.list(Paths.NODES, List.of(), Nodes.Node[].class)
        .forEach(node -> hostnames.put(node.id(), node.description().hostname()));
  }

  /** Waits until the old tasks have ended and the new ones are ready. */
  void await(List<Rebalance.Move> moves) {
    moves.forEach(move -> slots.add(move.slot()));
    var _ = clock.until(Duration.ZERO, () -> areDone(moves, checkedTasks()));
  }

  private boolean areDone(List<Rebalance.Move> moves, List<Tasks.Task> tasks) {
    return moves.stream().filter(move -> !isDone(move, tasks)).toList().isEmpty();
  }

  void delay() {
    Services.UpdateConfig config = service.spec().updateConfig();
    if (config != null && config.delay() != null && config.delay() > 0) {
      watchFor(Duration.ofNanos(config.delay()));
    }
  }

  void monitor() {
    watchFor(Convergence.monitor(service));
  }

  private void watchFor(Duration time) {
    var _ = clock.until(time, () -> checkedTasks().isEmpty());
  }

  private boolean isDone(Rebalance.Move move, List<Tasks.Task> tasks) {
    List<Tasks.Task> slot =
        tasks.stream().filter(task -> Objects.equals(task.slot(), move.slot())).toList();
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
            && next.is(TaskState.RUNNING)
            && !Tasks.OPENING.equals(next.status().message());
    String to = next == null ? move.to() : hostnames.getOrDefault(next.nodeId(), move.to());
    progress.show(
        name(move.slot()),
        "%s from %s to %s".formatted(done ? "moved" : "moving", move.from(), to));
    if (!done) {
      requireUndisturbed(move, old);
    }
    return done;
  }

  /** After either of these, the move may never end. */
  private void requireUndisturbed(Rebalance.Move move, Tasks.@Nullable Task old) {
    if (!api.get(Paths.SERVICES + "/" + service.id(), Services.Service.class)
        .spec()
        .equals(service.spec())) {
      throw stopped(move.slot(), "the service was changed");
    }
    if (old != null
        && api.get(Paths.NODES + "/" + old.nodeId(), Nodes.Node.class)
            .status()
            .state()
            .equals("down")) {
      throw stopped(move.slot(), "node " + move.from() + " is down");
    }
  }

  private List<Tasks.Task> checkedTasks() {
    List<Tasks.Task> tasks = tasks();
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
    return tasks;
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
