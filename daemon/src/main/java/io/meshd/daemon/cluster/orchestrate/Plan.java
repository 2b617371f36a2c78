package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.UpdateState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.state.AwaitedNode;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Collects the changes decided for one service, with the next time to look at it. Changes of a
 * delayed {@link Step} are dropped. {@link Batches} makes commands of the others.
 */
final class Plan {
  /** Tolerated clock difference between nodes; shorter than any wait of a user. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(1);

  private final String serviceId;
  private final @Nullable ServiceRecord service;
  private final Instant now;

  /** The latest plausible creation time of a task. As text, because sorting compares it often. */
  private final String latestCreation;

  private final Ids ids;
  private final Set<Step> delayed;
  private final Set<Step> steps = EnumSet.noneOf(Step.class);
  private final Set<String> deletes = new TreeSet<>();
  private final Map<TaskState, Set<String>> ends = new EnumMap<>(TaskState.class);
  private final Map<Step, List<Command.NewTask>> creates = new EnumMap<>(Step.class);
  private final List<Command.Assignment> assignments = new ArrayList<>();
  private final List<Command.Report> reports = new ArrayList<>();
  private final List<Command> updates = new ArrayList<>();
  private @Nullable Instant wakeAt;
  private @Nullable TaskError taskError;

  /** An exception during a decision on one task. */
  record TaskError(String taskId, RuntimeException cause) {
    String text() {
      return "internal error for task " + taskId + ": " + cause;
    }
  }

  /** {@code service}: null if it has been removed. */
  Plan(String serviceId, @Nullable ServiceRecord service, Instant now, Ids ids, Set<Step> delayed) {
    this.serviceId = serviceId;
    this.service = service;
    this.now = now;
    latestCreation = Times.format(now.plus(CLOCK_TOLERANCE));
    this.ids = ids;
    this.delayed = delayed;
  }

  String serviceId() {
    return serviceId;
  }

  @Nullable ServiceRecord service() {
    return service;
  }

  Instant now() {
    return now;
  }

  /**
   * Parses a time of the state. A time in the future comes from a leader with a wrong clock; it
   * counts as long past, so that nothing waits for it.
   */
  Instant time(String text) {
    Instant time = Times.parse(text, now);
    return time.isAfter(now.plus(CLOCK_TOLERANCE)) ? now.minus(Duration.ofDays(1)) : time;
  }

  /** Whether a leader with a wrong clock created the task, so that its time is in the future. */
  boolean misdated(TaskRecord task) {
    return task.createdAt().compareTo(latestCreation) > 0;
  }

  /** The order of creation, the newest task first. Misdated tasks count as the oldest. */
  Comparator<TaskRecord> newestFirst() {
    return Comparator.<TaskRecord, Boolean>comparing(task -> !misdated(task))
        .thenComparing(TaskRecord::createdAt)
        .thenComparing(TaskRecord::id)
        .reversed();
  }

  /** Whether the step has failed, and is not tried again yet. */
  boolean delays(Step step) {
    return delayed.contains(step);
  }

  /** Notes that the plan has a change of that step; false if the step is delayed. */
  private boolean accepts(Step step) {
    if (delays(step)) {
      return false;
    }
    steps.add(step);
    return true;
  }

  /** Runs a decision on one task; false if it throws, which {@link #taskError} then reports. */
  boolean isolate(TaskRecord task, Runnable decision) {
    try {
      decision.run();
      return true;
    } catch (RuntimeException e) {
      failed(task, e);
      return false;
    }
  }

  void failed(TaskRecord task, RuntimeException cause) {
    taskError = new TaskError(task.id(), cause);
  }

  /** The last exception for a task, or null. */
  @Nullable TaskError taskError() {
    return taskError;
  }

  void delete(TaskRecord task) {
    if (accepts(Step.DELETE)) {
      deletes.add(task.id());
    }
  }

  /** {@code state}: COMPLETE, SHUTDOWN or REMOVE. */
  void end(TaskRecord task, TaskState state) {
    if (task.desiredState().compareTo(state) < 0 && accepts(Step.END)) {
      ends.computeIfAbsent(state, key -> new TreeSet<>()).add(task.id());
    }
  }

  void create(Slot slot, NodePicker.Choice choice) {
    createLike(null, slot, choice);
  }

  /** {@code model}: see {@link SlotPlacement#model}. */
  void createLike(@Nullable TaskRecord model, Slot slot, NodePicker.Choice choice) {
    var _ = newTask(slot.newest() == null ? Step.ADD : Step.REPLACE, slot, choice, model);
  }

  /** Creates a pending task of a global service. */
  void create(Slot slot, NodePicker.Choice choice, AwaitedNode awaited) {
    String id = newTask(Step.ADD, slot, choice, null);
    if (id != null) {
      reportPending(id, awaited.message(), choice.why());
    }
  }

  private @Nullable String newTask(
      Step step, Slot slot, NodePicker.Choice choice, @Nullable TaskRecord model) {
    if (!accepts(step)) {
      return null;
    }
    String id = ids.next();
    creates
        .computeIfAbsent(step, key -> new ArrayList<>())
        .add(
            new Command.NewTask(
                id,
                slot.number,
                choice.nodeId(),
                TaskState.RUNNING,
                choice.why(),
                model == null ? null : model.id()));
    return id;
  }

  void assign(TaskRecord task, String nodeId) {
    if (accepts(Step.ASSIGN)) {
      assignments.add(new Command.Assignment(task.id(), nodeId));
    }
  }

  /**
   * Reports why a task has no node, unless the state has the same explanation.
   *
   * @param awaited null if the task may get any node
   */
  void explain(TaskRecord task, @Nullable String why, @Nullable AwaitedNode awaited) {
    if (!Objects.equals(why, task.status().err())
        || !Objects.equals(awaited, AwaitedNode.of(task))) {
      reportPending(
          task.id(), awaited == null ? "pending task scheduling" : awaited.message(), why);
    }
  }

  /** Reports what waits for a task's stop. The next report of its node replaces that. */
  void explainStop(TaskRecord task, String why) {
    if (!why.equals(task.status().err())) {
      report(task.id(), task.status().withError(why));
    }
  }

  private void reportPending(String taskId, String message, @Nullable String why) {
    report(taskId, new TaskRecord.Status(TaskState.PENDING, at(), message, why, null, null));
  }

  private void report(String taskId, TaskRecord.Status status) {
    if (accepts(Step.REPORT)) {
      reports.add(new Command.Report(taskId, status));
    }
  }

  private String at() {
    return Times.format(now);
  }

  /** Sets the message of an update in progress, unless the state has the same one. */
  void explain(ServiceRecord service, String message) {
    Services.UpdateStatus status = service.updateStatus();
    if (status != null && status.is(UpdateState.UPDATING) && !message.equals(status.message())) {
      updateStatus(service, UpdateState.UPDATING, message);
    }
  }

  /** Marks a task as orphaned, because its node is lost. */
  void orphan(TaskRecord task) {
    report(task.id(), task.status().in(TaskState.ORPHANED, at()));
  }

  void updateStatus(ServiceRecord service, UpdateState state, String message) {
    boolean done = state == UpdateState.COMPLETED || state == UpdateState.ROLLBACK_COMPLETED;
    String at = at();
    Services.UpdateStatus old = service.updateStatus();
    add(
        new Command.SetUpdateStatus(
            at,
            service.id(),
            new Services.UpdateStatus(
                state.word(),
                old == null || old.startedAt() == null || old.completedAt() != null
                    ? at
                    : old.startedAt(),
                done ? at : null,
                message)));
  }

  /** Pauses an update whose rollback was refused, so that the rollback is not tried for ever. */
  static Command notRolledBack(ServiceRecord service, String at, String refusal) {
    Services.UpdateStatus old = service.updateStatus();
    String started = old == null || old.startedAt() == null ? at : old.startedAt();
    return new Command.SetUpdateStatus(
        at,
        service.id(),
        new Services.UpdateStatus(
            UpdateState.PAUSED.word(),
            started,
            null,
            "update paused because it cannot be rolled back: " + refusal));
  }

  void rollBack(ServiceRecord service, Services.ServiceSpec previous, String why) {
    add(new Command.UpdateService(at(), service.id(), service.version(), previous, why));
  }

  void add(Command command) {
    if (accepts(Step.UPDATE)) {
      updates.add(command);
    }
  }

  /** Asks for the next decision at this time at the latest. */
  void wakeAt(Instant instant) {
    if (wakeAt == null || instant.isBefore(wakeAt)) {
      wakeAt = instant;
    }
  }

  /** Whether the time has come; otherwise asks for a decision then. */
  boolean hasPassed(Instant time) {
    if (time.isAfter(now)) {
      wakeAt(time);
      return false;
    }
    return true;
  }

  /** The earliest time that was asked for; null for none. */
  @Nullable Instant nextWake() {
    return wakeAt;
  }

  /** The steps that have changes. */
  Set<Step> steps() {
    return steps;
  }

  Set<String> deletes() {
    return deletes;
  }

  Set<String> ends(TaskState state) {
    return ends.getOrDefault(state, Set.of());
  }

  List<Command.NewTask> creates(Step step) {
    return creates.getOrDefault(step, List.of());
  }

  List<Command.Assignment> assignments() {
    return assignments;
  }

  List<Command.Report> reports() {
    return reports;
  }

  List<Command> updates() {
    return updates;
  }
}
