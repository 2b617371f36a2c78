package io.meshd.daemon.state;

import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether and when a task that ended by itself is restarted: Swarm's restart policy, with
 * longer waits for crash loops. Used by the leader, which skips the wait after a first failure, and
 * by nodes that have no leader.
 */
public final class RestartTiming {
  private RestartTiming() {}

  /** Swarm's default (swarmkit api/defaults/service.go). */
  public static final Duration DEFAULT_DELAY = Duration.ofSeconds(5);

  /** A task that ran this long does not count as part of a crash loop. */
  public static final Duration STABLE = Duration.ofSeconds(60);

  /** Upper bound of the doubled delay. */
  public static final Duration MAX_DELAY = Duration.ofSeconds(60);

  /**
   * The delay for a service without a restart delay of its own. It is Swarm's default after the
   * first two crashes in a row, and doubles from the third on, up to {@link #MAX_DELAY}.
   *
   * @param crashes crashes in a row, the last included, each within {@link #STABLE} of the task's
   *     start
   */
  public static Duration delay(int crashes) {
    Duration doubled = DEFAULT_DELAY.multipliedBy(1L << Math.clamp(crashes - 2, 0, 16));
    return doubled.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : doubled;
  }

  /** The delay after a slot's newest task; doubles only if the policy sets no delay or attempts. */
  public static Duration delay(List<TaskRecord> newestFirst, Instant now) {
    Services.RestartPolicy policy = newestFirst.getFirst().spec().restartPolicy();
    if (policy != null && policy.delay() != null) {
      return Duration.ofNanos(policy.delay());
    }
    return maxAttempts(policy) > 0 ? DEFAULT_DELAY : delay(crashes(newestFirst, now));
  }

  /** Whether the restart policy has a delay or a limit of attempts, so that Swarm's times hold. */
  public static boolean setsTiming(Services.TaskSpec spec) {
    Services.RestartPolicy policy = spec.restartPolicy();
    return (policy != null && policy.delay() != null) || maxAttempts(policy) > 0;
  }

  /** Counts the crashes in a row of a slot's newest tasks, each within {@link #STABLE}. */
  public static int crashes(List<TaskRecord> newestFirst, Instant now) {
    int crashes = 0;
    long specVersion = newestFirst.getFirst().specVersion();
    for (TaskRecord task : newestFirst) {
      boolean crashed = endedByItself(task) && task.status().state() != TaskState.COMPLETE;
      if (task.specVersion() != specVersion || !crashed || !endedQuickly(task, now)) {
        break;
      }
      crashes++;
    }
    return crashes;
  }

  private static long maxAttempts(Services.@Nullable RestartPolicy policy) {
    return policy == null || policy.maxAttempts() == null ? 0 : policy.maxAttempts();
  }

  private static boolean endedQuickly(TaskRecord task, Instant now) {
    Instant end = Times.parse(task.status().timestamp(), now);
    Instant start = Times.parse(task.createdAt(), now);
    return Duration.between(start, end).compareTo(STABLE) < 0;
  }

  public static boolean endedByItself(TaskRecord task) {
    return task.status().state().endedByItself();
  }

  /** Whether such a task is never replaced, even if it lost its node. */
  public static boolean neverRestarts(Services.TaskSpec spec) {
    return spec.restartPolicy() != null && spec.restartPolicy().is(RestartCondition.NONE);
  }

  /** Whether the policy gives up after some failures. */
  public static boolean limitsAttempts(Services.TaskSpec spec) {
    return neverRestarts(spec) || maxAttempts(spec.restartPolicy()) > 0;
  }

  /** Whether the policy's condition and attempts allow a restart after a slot's newest task. */
  public static boolean allowed(List<TaskRecord> newestFirst, Instant now) {
    TaskRecord ended = newestFirst.getFirst();
    Services.RestartPolicy policy = ended.spec().restartPolicy();
    if (ended.status().staysStopped()) {
      return false; // somebody has removed its stopped container
    }
    if (policy == null) {
      return true;
    }
    if (neverRestarts(ended.spec())) {
      // Compose's policies concern the exits of a process, and a rejected task has had none.
      return ended.keepsContainer() && ended.status().state() == TaskState.REJECTED;
    }
    if (policy.is(RestartCondition.ON_FAILURE) && ended.status().state() == TaskState.COMPLETE) {
      return false;
    }
    long maxAttempts = maxAttempts(policy);
    return maxAttempts == 0 || restarts(newestFirst, policy.window(), now) < maxAttempts;
  }

  /**
   * Counts earlier restarts with the same spec, within the window before the last end if one is
   * set.
   */
  private static long restarts(List<TaskRecord> newestFirst, @Nullable Long window, Instant now) {
    Instant end = Times.parse(newestFirst.getFirst().status().timestamp(), now);
    Instant since =
        window == null || window == 0 ? Instant.MIN : end.minus(Duration.ofNanos(window));
    long specVersion = newestFirst.getFirst().specVersion();
    return newestFirst.stream()
        .skip(1)
        .filter(task -> task.specVersion() == specVersion)
        .filter(RestartTiming::endedByItself)
        .filter(task -> Times.parse(task.status().timestamp(), now).isAfter(since))
        .count();
  }
}
