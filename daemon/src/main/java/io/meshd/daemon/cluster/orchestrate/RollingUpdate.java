package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.FixedText;
import io.meshd.api.MonitorTime;
import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.api.UpdateState;
import io.meshd.api.settings.PeriodicWork;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.UpdateObstacle;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Replaces outdated tasks, a few slots at a time. As in Swarm, the first new task of each slot
 * shows whether the update works (swarmkit manager/orchestrator/update).
 *
 * <p>A slot is busy from the end of its old task until its first new task has run for the update's
 * delay or has ended. The parallelism limits the number of busy slots. A slot that has lost its
 * node and finds no other is not busy. A first task that ends by itself within the monitor time is
 * a failure, unless it is periodic and has completed; its restarts do not count. The update is
 * complete when every first task has been monitored for that time. Once the last slot has its new
 * task, the monitor time is longer than the delay, as in Swarm: no later slot would show that the
 * tasks crash.
 *
 * <p>A task that reports its {@link TaskHealth} runs from its start, so its health counts instead:
 * it is monitored once it is healthy, and a failure while it is unhealthy. One that outlives its
 * process is also a failure once that has exited, unless it has completed for good, as a Compose
 * project's init service does.
 */
final class RollingUpdate {

  /** The status message of a running update. */
  static final String IN_PROGRESS = FixedText.UPDATE_IN_PROGRESS.text();

  private final ServiceRecord service;
  private final Plan plan;
  private final TaskStarts starts;
  private final Consumer<Slot> create;
  private final Services.UpdateConfig config;
  private final UpdatedTasks updated;
  private final Succession succession;
  private final EarlyPulls pulls;
  private final HomeFit fit;
  private final VolumeHomes homes;

  /**
   * @param create creates a task for a slot
   */
  RollingUpdate(
      ServiceRecord service,
      Plan plan,
      TaskStarts starts,
      UpdatedTasks updated,
      Succession succession,
      EarlyPulls pulls,
      HomeFit fit,
      VolumeHomes homes,
      Consumer<Slot> create) {
    this.service = service;
    this.plan = plan;
    this.starts = starts;
    this.create = create;
    this.updated = updated;
    this.succession = succession;
    this.pulls = pulls;
    this.fit = fit;
    this.homes = homes;
    Services.UpdateConfig chosen = service.updateConfig();
    config = chosen == null ? new Services.UpdateConfig(1L, null, null, null, null, null) : chosen;
  }

  /** Whether an update or rollback of the service is in progress. */
  static boolean active(ServiceRecord service) {
    return service.updateIs(UpdateState.UPDATING) || service.updateIs(UpdateState.ROLLBACK_STARTED);
  }

  /** {@code awaitedService}: why an update may not take the next slot, or null. */
  void advance(Collection<Slot> slots, @Nullable String awaitedService) {
    boolean active = active(service);
    if (active && stoppedByFailure(slots)) {
      return;
    }
    slots.forEach(this::endReplaced);
    if (service.updatePaused()) {
      if (hasRecovered(slots)) {
        complete(slots);
      }
      return;
    }
    Services.UpdateStatus shown = service.updateStatus();
    boolean notStarted = shown == null || shown.state() == null || shown.state().isEmpty();
    if (slots.stream().noneMatch(this::needsUpdate)) {
      if (active) {
        explainWait(null);
        complete(slots);
      } else if (notStarted && (changesEndpoint() || precedesFirstTasks(slots))) {
        plan.updateStatus(service, UpdateState.UPDATING, IN_PROGRESS);
      }
      return;
    }
    if (notStarted && slots.stream().anyMatch(this::startsUpdate)) {
      plan.updateStatus(service, UpdateState.UPDATING, IN_PROGRESS);
    }
    if (awaitedService != null && !service.rolledBack()) {
      plan.explain(service, FixedText.UPDATE_AWAITS_SERVICE.text(awaitedService));
      return;
    }
    List<Slot> replaceable = slots.stream().filter(this::replaceable).toList();
    long parallelism = config.parallelism() == null ? 1 : config.parallelism();
    long free =
        parallelism == 0
            ? replaceable.size()
            : parallelism - slots.stream().filter(this::busy).count();
    String unfit =
        replaceable.stream()
            .flatMap(slot -> Stream.ofNullable(fit.obstacle(slot)))
            .findFirst()
            .orElse(null);
    replaceable.stream()
        .filter(slot -> unfit == null || fit.obstacle(slot) == null)
        .sorted(order())
        .limit(Math.max(0, free))
        .filter(pulls::isReady)
        .forEach(this::replace);
    pulls.ask();
    explainWait(unfit == null ? pulls.progress() : IN_PROGRESS + ", but " + unfit);
  }

  /**
   * Whether every slot now runs the update's first task, although the update was paused: unhealthy
   * tasks have become healthy, a retry has completed, or a move has taken a held slot to a suitable
   * node.
   */
  private boolean hasRecovered(Collection<Slot> slots) {
    return slots.stream().noneMatch(this::needsUpdate)
        && !slots.isEmpty()
        && slots.stream()
            .map(updated::first)
            .allMatch(
                first ->
                    first != null
                        && (hasCompletedForGood(first)
                            || (first.status().runsWell() && !first.status().hasExitedByItself())));
  }

  private static boolean hasCompletedForGood(TaskRecord task) {
    return task.status().staysStopped() && task.status().shown() == TaskState.COMPLETE;
  }

  /** Says why the update waits, or takes back a reason that no longer holds. */
  private void explainWait(@Nullable String progress) {
    Services.UpdateStatus shown = service.updateStatus();
    String message = shown == null ? null : shown.message();
    if (progress != null
        || FixedText.UPDATE_AWAITS_SERVICE.matches(message)
        || FixedText.UPDATE_PULLS.matches(message)
        || UpdateObstacle.of(shown) != null) {
      plan.explain(service, Objects.requireNonNullElse(progress, IN_PROGRESS));
    }
  }

  /**
   * Whether the last update changed published ports or the endpoint mode. Swarm replaces the tasks
   * for that, so clients wait for the status of an update, although the tasks stay here.
   */
  private boolean changesEndpoint() {
    Services.ServiceSpec previous = service.previousSpec();
    return previous != null
        && service.jobStatus() == null
        && (ServiceSpecs.dnsrr(previous) != ServiceSpecs.dnsrr(service.spec())
            || !plainPorts(previous).equals(plainPorts(service.spec())));
  }

  /**
   * Whether the last update has changed the template of a service that had no task yet. In Swarm it
   * would have had some, so clients wait for the status of an update here too. Tasks that the
   * leader was proposing at that moment exist by now, and have got the new template.
   */
  private boolean precedesFirstTasks(Collection<Slot> slots) {
    Instant proposed = plan.time(service.updatedAt()).minus(MonitorTime.DEFAULT);
    return service.previousSpec() != null
        && service.jobStatus() == null
        && service.specVersion() != service.previousSpecVersion()
        && !slots.isEmpty()
        && slots.stream()
            .flatMap(slot -> slot.tasks.stream())
            .allMatch(
                task ->
                    task.specVersion() == service.specVersion()
                        && plan.time(task.createdAt()).isAfter(proposed));
  }

  /** The ports without the settings that are only labels to Docker's clients. */
  private static List<Services.PortConfig> plainPorts(Services.ServiceSpec spec) {
    return ServiceSpecs.ports(spec).stream().map(port -> port.with(null, null, null)).toList();
  }

  /**
   * Whether the slot still needs a current task. With start-first it needs another when the new
   * task has crashed beside the old one and its restart delay is over.
   */
  private boolean needsUpdate(Slot slot) {
    TaskRecord newest = slot.newest();
    if (newest == null || slot.live.stream().anyMatch(updated::isCurrent)) {
      return false;
    }
    boolean restartIsDue = !slot.live.isEmpty() && !slot.restartBlocked && !slot.finished();
    return !updated.isCurrent(newest) || restartIsDue;
  }

  /**
   * Whether the slot requires an update to start. Without one, a returning node gets the current
   * version of a global service (swarmkit's global.reconcileOneNode).
   */
  private boolean startsUpdate(Slot slot) {
    TaskRecord newest = slot.newest();
    boolean nodeReturns =
        slot.number == 0
            && slot.live.isEmpty()
            && slot.stopping.isEmpty()
            && newest != null
            && newest.desiredState() == TaskState.SHUTDOWN;
    return needsUpdate(slot) && !nodeReturns;
  }

  /** Whether the slot's task can be replaced now; an ended task is, without its restart delay. */
  private boolean replaceable(Slot slot) {
    return needsUpdate(slot)
        && !slot.created
        && !slot.away
        && (!slot.live.isEmpty() || slot.stopping.isEmpty());
  }

  /**
   * Slots without a running task come first, so that the update stops no running task while another
   * one is missing. Slots that lack a node come last: their new tasks would wait too.
   */
  private Comparator<Slot> order() {
    return Comparator.<Slot, Boolean>comparing(updated::lacksNode)
        .thenComparing(Slot::running)
        .thenComparing(slot -> pulls.failure(slot) != null);
  }

  private void replace(Slot slot) {
    slot.ended.forEach(task -> plan.end(task, TaskState.SHUTDOWN));
    if (slot.live.isEmpty() || homes.startsFirst(slot)) {
      // Ends tasks of an earlier update that never had clients.
      for (TaskRecord task : new ArrayList<>(slot.live)) {
        if (!task.status().answers()) {
          plan.end(task, TaskState.SHUTDOWN);
          slot.live.remove(task);
        }
      }
      create.accept(slot);
      return;
    }
    for (TaskRecord task : slot.live) {
      plan.end(task, TaskState.SHUTDOWN);
    }
    // An unassigned task ends at once; other tasks get a successor when they have ended.
    slot.live.clear();
  }

  /**
   * Ends the old task beside a new one: with start-first once the new one is ready, otherwise at
   * once. An update that began with start-first may leave both, with the new task waiting for ports
   * of the old one.
   */
  private void endReplaced(Slot slot) {
    if (isMove(slot)) {
      TaskRecord next = slot.live.getFirst();
      if (next.nodeId().isEmpty()) {
        plan.end(slot.live.removeFirst(), TaskState.REMOVE);
      } else if (canTakeOver(slot, next)) {
        plan.end(slot.live.removeLast(), TaskState.SHUTDOWN);
      }
      return;
    }
    Optional<TaskRecord> keep =
        slot.live.stream()
            .filter(updated::isCurrent)
            .filter(task -> !config.startsFirst() || canTakeOver(slot, task))
            .min(Comparator.comparing(task -> task.status().state() != TaskState.RUNNING))
            .or(() -> Optional.ofNullable(slot.newest()).filter(this::isPeriodicCompletion));
    if (keep.isEmpty()) {
      return;
    }
    for (TaskRecord task : new ArrayList<>(slot.live)) {
      if (!task.id().equals(keep.get().id())) {
        plan.end(task, TaskState.SHUTDOWN);
        slot.live.remove(task);
      }
    }
  }

  /** Whether a task of the same version has started beside a serving one, on another node. */
  private boolean isMove(Slot slot) {
    return slot.live.size() == 2
        && slot.live.stream().allMatch(updated::isCurrent)
        && slot.live.getLast().status().answers()
        && ServiceSpecs.startsFirst(service.spec());
  }

  /** After a rollback the current task is the older one, and has nothing to catch up with. */
  private boolean canTakeOver(Slot slot, TaskRecord task) {
    return task.status().runsWell()
        && slot.live.stream()
            .skip(slot.live.indexOf(task) + 1L)
            .allMatch(old -> succession.isReady(task, old));
  }

  private boolean busy(Slot slot) {
    if (updated.lacksNode(slot)) {
      return false;
    }
    if (needsUpdate(slot)) {
      return slot.created || (slot.live.isEmpty() && !slot.stopping.isEmpty());
    }
    TaskRecord first = updated.first(slot);
    if (slot.live.size() > 1) {
      return true;
    }
    TaskRecord latest = first == null ? updated.successor(slot) : first;
    return latest != null && !elapsed(latest, duration(config.delay(), Duration.ZERO));
  }

  /** Whether the task has run, or has been over, for that time by the leader's clock. */
  private boolean elapsed(TaskRecord task, Duration time) {
    boolean ended = task.status().shown().terminal();
    if (!ended && !task.status().runsWell() && !task.status().reports(TaskHealth.UNHEALTHY)) {
      return false;
    }
    // Not updatedAt for an ended task: its record changes again when a successor is created.
    Instant since = plan.time(ended ? task.status().timestamp() : task.updatedAt());
    return plan.hasPassed(since.plus(time));
  }

  private static Duration duration(@Nullable Long nanos, Duration otherwise) {
    return nanos == null ? otherwise : Duration.ofNanos(nanos);
  }

  private Duration monitor() {
    return MonitorTime.of(config);
  }

  /** The monitor time once the last slot has its new task. */
  private Duration lastMonitor() {
    Duration delay = duration(config.delay(), Duration.ZERO);
    return delay.compareTo(monitor()) >= 0 ? delay.plusSeconds(1) : monitor();
  }

  /** When the last slot got its new task; {@link Instant#MAX} while one still needs it. */
  private Instant allReplacedAt(Collection<Slot> slots) {
    Instant last = Instant.MIN;
    for (Slot slot : slots) {
      TaskRecord first = updated.first(slot);
      if (first == null && needsUpdate(slot)) {
        return Instant.MAX;
      }
      if (first != null && plan.time(first.createdAt()).isAfter(last)) {
        last = plan.time(first.createdAt());
      }
    }
    return last;
  }

  private boolean hasFailed(Slot slot, TaskRecord first, Instant allReplacedAt) {
    if (first.status().reports(TaskHealth.UNHEALTHY)) {
      return true;
    }
    TaskExits exits = first.status().exits();
    if (exits != null && first.status().hasExitedByItself()) {
      // It is its service's only task, so the update is complete once its monitor time is over.
      return !hasCompletedForGood(first)
          && (!exits.last().is(TaskState.COMPLETE) || !PeriodicWork.is(service.spec()));
    }
    if (!RestartTiming.endedByItself(first) || isPeriodicCompletion(first)) {
      return false;
    }
    if (!slot.live.stream().allMatch(updated::isCurrent)) {
      return true; // it never took over from the old task, however long it ran
    }
    boolean earlier = plan.time(first.status().timestamp()).isBefore(allReplacedAt);
    return starts.endedWithin(first, earlier ? monitor() : lastMonitor());
  }

  private boolean isPeriodicCompletion(TaskRecord task) {
    return task.status().state() == TaskState.COMPLETE
        && updated.isCurrent(task)
        && PeriodicWork.is(service.spec());
  }

  private void complete(Collection<Slot> slots) {
    Services.UpdateStatus update = service.updateStatus();
    String started = update == null ? null : update.startedAt();
    // Clients stop waiting at "completed", so the nodes get the monitor time to open new ports.
    boolean elapsed =
        started == null || !changesEndpoint() || plan.hasPassed(plan.time(started).plus(monitor()));
    for (Slot slot : slots) {
      TaskRecord first = updated.first(slot);
      elapsed &= first == null || (elapsed(first, lastMonitor()) && slot.live.size() < 2);
    }
    if (elapsed) {
      // No task has this error, so the message keeps it.
      UpdateObstacle obstacle = UpdateObstacle.of(update);
      String cause = obstacle == null ? "" : "; the update failed because " + obstacle.text();
      plan.updateStatus(
          service,
          service.rolledBack() ? UpdateState.ROLLBACK_COMPLETED : UpdateState.COMPLETED,
          service.rolledBack() ? "rollback completed" + cause : "update completed");
    }
  }

  /** Pauses or rolls back the update if too many of the updated slots have failed. */
  private boolean stoppedByFailure(Collection<Slot> slots) {
    if ("continue".equals(config.failureAction())) {
      return false;
    }
    List<TaskRecord> failed = new ArrayList<>();
    Instant allReplacedAt = allReplacedAt(slots);
    int all = 0;
    for (Slot slot : slots) {
      TaskRecord first = updated.first(slot);
      if (first != null || needsUpdate(slot)) {
        all++;
      }
      if (first != null && hasFailed(slot, first, allReplacedAt)) {
        failed.add(first);
      }
    }
    List<String> notBegun =
        slots.stream()
            .flatMap(
                slot ->
                    Optional.ofNullable(pulls.failure(slot))
                        .or(() -> Optional.ofNullable(fit.failure(slot)))
                        .stream())
            .toList();
    int failures = failed.size() + notBegun.size();
    double maxRatio = config.maxFailureRatio() == null ? 0 : config.maxFailureRatio();
    if (failures == 0 || (double) failures / all <= maxRatio) {
      return false;
    }
    failed.sort(plan.newestFirst());
    String cause =
        failed.isEmpty()
            ? "because " + notBegun.getFirst()
            : failed.getFirst().status().reports(TaskHealth.UNHEALTHY)
                ? "because task " + failed.getFirst().id() + " is unhealthy"
                : "due to failure or early termination of task " + failed.getFirst().id();
    Services.ServiceSpec previous = service.previousSpec();
    if (service.rolledBack()) {
      plan.updateStatus(service, UpdateState.ROLLBACK_PAUSED, "rollback paused " + cause);
    } else if ("rollback".equals(config.failureAction()) && previous != null) {
      rollBack(previous, cause);
    } else {
      String advice = failed.isEmpty() ? pulls.advice() : "";
      plan.updateStatus(service, UpdateState.PAUSED, "update paused " + cause + advice);
    }
    return true;
  }

  private void rollBack(Services.ServiceSpec previous, String cause) {
    String refusal = homes.rollbackRefusal(previous);
    if (refusal == null) {
      plan.rollBack(service, previous, "update rolled back " + cause);
    } else {
      plan.updateStatus(
          service,
          UpdateState.PAUSED,
          "update paused %s; it cannot be rolled back: %s".formatted(cause, refusal));
    }
  }
}
