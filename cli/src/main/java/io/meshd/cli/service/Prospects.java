package io.meshd.cli.service;

import io.meshd.api.FixedText;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.Stopwatches;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.command.WaitClock;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows one service that a command waits for, and finds out when only a person can help it. That
 * is the case if a slot keeps failing, or if nothing happens for long. Neither counts while another
 * task is starting, because that may be the database for which the service waits.
 */
public final class Prospects {
  private static final int MOST_FAILURES = 5;

  /** A slot's next task may be this much slower than those that ended, and still be like them. */
  private static final Duration SPREAD = Duration.ofSeconds(30);

  /** A later restart is not waited for. */
  private static final Duration LONGEST_RESTART_DELAY = Duration.ofMinutes(5);

  private final WaitClock clock;
  private final TaskWaits waits;
  private final Stopwatches ages;
  private final Map<String, SlotHistory> slots = new HashMap<>();
  private final Set<String> counted = new HashSet<>();
  private long mostGood;
  private long progressNanos;

  private static final class SlotHistory {
    /** Of the longest task that ended by itself. */
    Duration lifetime = Duration.ZERO;

    int failures;
    long firstNanos;
    long lastNanos;
  }

  public Prospects(WaitClock clock) {
    this.clock = clock;
    waits = new TaskWaits(clock);
    ages = new Stopwatches(clock);
    progressNanos = clock.nanoTime();
  }

  /** Takes each reading. Returns whether the service does something that may help any service. */
  public boolean follow(Rollout rollout) {
    for (Tasks.Task task : rollout.current()) {
      if ((rollout.hasFailed(task) || task.is(TaskState.COMPLETE)) && counted.add(task.runId())) {
        count(rollout, task);
      }
    }
    boolean advanced = rollout.good() > mostGood;
    mostGood = Math.max(mostGood, rollout.good());
    if (advanced) {
      restartIdleTime();
    }
    return !rollout.tasks().filter(task -> isBusy(rollout, task)).toList().isEmpty()
        || isPulling(rollout);
  }

  /** No task shows the pull that precedes the stop of an old one. */
  private static boolean isPulling(Rollout rollout) {
    Services.UpdateStatus update = rollout.service().updateStatus();
    String hostname = update == null ? null : FixedText.UPDATE_PULLS.detailOf(update.message());
    return rollout.nodes().values().stream()
        .filter(TaskWaits::isReady)
        .anyMatch(node -> hostname != null && hostname.equals(node.description().hostname()));
  }

  private void count(Rollout rollout, Tasks.Task task) {
    SlotHistory slot = slots.computeIfAbsent(rollout.slot(task), _ -> new SlotHistory());
    Duration lifetime = Rollout.lifetime(task, task.status().timestamp());
    slot.lifetime = Collections.max(List.of(slot.lifetime, lifetime));
    if (!rollout.hasFailed(task)) {
      slot.failures = 0;
      return;
    }
    slot.lastNanos = clock.nanoTime();
    if (slot.failures++ == 0) {
      slot.firstNanos = slot.lastNanos;
    }
    restartIdleTime();
  }

  private boolean isBusy(Rollout rollout, Tasks.Task task) {
    if (rollout.node(task).filter(TaskWaits::isReady).isEmpty()) {
      return false;
    }
    if (TaskWaits.isStopping(task)) {
      return !waits.doesNotStop(task, rollout.service().spec());
    }
    if (!TaskWaits.isStarting(task) && !(rollout.isJob() && task.is(TaskState.RUNNING))) {
      return false;
    }
    SlotHistory slot = slots.get(rollout.slot(task));
    if (slot != null && slot.failures > 0) {
      restartIdleTime(); // the attempt may take long, and its result counts
    }
    return slot == null || ages.hasHeld(task.runId(), true, slot.lifetime.plus(SPREAD));
  }

  public void restartIdleTime() {
    progressNanos = clock.nanoTime();
  }

  /** The service has been stable, or something has happened that may help it. */
  public void forgive() {
    slots.values().forEach(slot -> slot.failures = 0);
    restartIdleTime();
  }

  /** Why the service will not get ready by itself; null as long as it may. */
  public @Nullable String hopeless(Rollout rollout) {
    for (SlotHistory slot : slots.values()) {
      if (slot.failures >= MOST_FAILURES
          && slot.lastNanos - slot.firstNanos >= ClusterPoll.PATIENCE.toNanos()) {
        return "a replica has failed " + slot.failures + " times in a row";
      }
    }
    Duration idle = Duration.ofNanos(clock.nanoTime() - progressNanos);
    return idle.compareTo(ClusterPoll.PATIENCE.plus(plannedPauses(rollout))) < 0
        ? null
        : "no progress for " + idle.toMinutes() + " minutes" + hint(rollout);
  }

  /** How long the leader may do nothing because the spec says so. */
  private static Duration plannedPauses(Rollout rollout) {
    long restart = rollout.policy().map(Services.RestartPolicy::delay).orElse(0L);
    Duration pauses = Duration.ofNanos(restart > LONGEST_RESTART_DELAY.toNanos() ? 0 : restart);
    Services.UpdateStatus update = rollout.service().updateStatus();
    Services.ServiceSpec spec = rollout.service().spec();
    if (update == null || update.completedAt() != null) {
      return pauses;
    }
    Services.UpdateConfig config = update.rollback() ? spec.rollbackConfig() : spec.updateConfig();
    return config == null
        ? pauses
        : pauses.plusNanos(
            Math.max(
                Objects.requireNonNullElse(config.delay(), 0L),
                Objects.requireNonNullElse(config.monitor(), 0L)));
  }

  /** A cause that the verdict does not name. */
  private static String hint(Rollout rollout) {
    for (Tasks.Task task :
        rollout.tasks().filter(one -> !one.status().hasEnded()).toList().reversed()) {
      Nodes.Node node = rollout.node(task).orElse(null);
      if (node == null) {
        return rollout.service().updateStatus() != null
                && rollout.service().updateStatus().rollback()
            ? ": " + task.status().err()
            : "";
      }
      if (!TaskWaits.isReady(node)) {
        return ": " + TaskWaits.describe(node);
      }
      if (TaskWaits.isStopping(task)) {
        return ": node " + node.description().hostname() + " does not stop a task";
      }
    }
    return "";
  }
}
