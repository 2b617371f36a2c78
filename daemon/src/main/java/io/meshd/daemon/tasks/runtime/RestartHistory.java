package io.meshd.daemon.tasks.runtime;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether and when a task that keeps its container starts it again. The rules are those of
 * the Engine's restart policies (moby, restartmanager), with the delay and window of a service's
 * policy if it has them. Pure.
 *
 * @param exits null before the first
 * @param attempts restarts by the policy, since the container was last stopped or stayed stopped
 * @param shortRuns exits since the last run of {@link #STABLE}, that one included
 * @param error why the last run has failed, or null
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RestartHistory(
    @Nullable TaskExits exits, int attempts, int shortRuns, @Nullable String error) {
  public static final RestartHistory EMPTY = new RestartHistory(null, 0, 0, null);

  private static final Duration FIRST_DELAY = Duration.ofMillis(100);
  private static final Duration MAX_DELAY = Duration.ofMinutes(1);
  private static final Duration STABLE = Duration.ofSeconds(10);

  /** After a process has exited by itself. {@code failure}: null for the exit code 0. */
  public RestartHistory exited(
      TaskExits.Run run, @Nullable String failure, Services.@Nullable RestartPolicy policy) {
    RestartHistory before = started();
    Duration length =
        Duration.between(Instant.parse(run.startedAt()), Instant.parse(run.finishedAt()));
    long window = policy == null ? 0 : Objects.requireNonNullElse(policy.window(), 0L);
    int used = window > 0 && length.compareTo(Duration.ofNanos(window)) >= 0 ? 0 : before.attempts;
    boolean restarts = allows(policy, run, used);
    return new RestartHistory(
        with(run, !restarts),
        restarts ? used + 1 : used,
        length.compareTo(STABLE) >= 0 ? 1 : before.shortRuns + 1,
        failure);
  }

  private static boolean allows(
      Services.@Nullable RestartPolicy policy, TaskExits.Run run, int attempts) {
    if (policy == null) {
      return true;
    }
    long limit = Objects.requireNonNullElse(policy.maxAttempts(), 0L);
    return !policy.is(RestartCondition.NONE)
        && !(policy.is(RestartCondition.ON_FAILURE) && run.is(TaskState.COMPLETE))
        && (limit == 0 || attempts < limit);
  }

  /** After a user has stopped the container. */
  public RestartHistory stopped(TaskExits.Run run) {
    return new RestartHistory(with(run, true), 0, 0, null);
  }

  /**
   * After the Engine or the machine has stopped the container, which then runs again whatever its
   * policy. A run without an exit code is provisional: the next exit replaces it.
   */
  public RestartHistory interrupted(TaskExits.Run run) {
    return run.exitCode() == null
        ? new RestartHistory(with(run, false), attempts, shortRuns, null)
        : new RestartHistory(with(run, false), 0, 0, null);
  }

  private TaskExits with(TaskExits.Run run, boolean staysStopped) {
    if (exits == null) {
      return new TaskExits(1, List.of(run), staysStopped);
    }
    int replaced = exits.last().exitCode() == null ? 1 : 0;
    return new TaskExits(
        exits.count() + 1,
        Stream.concat(Stream.of(run), exits.latest().stream().skip(replaced))
            .limit(TaskExits.KEPT_RUNS)
            .toList(),
        staysStopped);
  }

  /** After a stop of the service, between two runs: the container stays stopped. */
  public RestartHistory cancelled() {
    return exits == null
        ? this
        : new RestartHistory(new TaskExits(exits.count(), exits.latest(), true), 0, 0, null);
  }

  /** After a start. One by a user renews the policy's attempts. */
  public RestartHistory started() {
    return exits != null && exits.staysStopped()
        ? new RestartHistory(new TaskExits(exits.count(), exits.latest(), false), 0, 0, null)
        : this;
  }

  /** Whether the run that began at this time is recorded with its exit code. */
  public boolean knows(Instant startedAt) {
    return exits != null
        && exits.last().exitCode() != null
        && Instant.parse(exits.last().startedAt()).equals(startedAt);
  }

  /** The time from the last exit to the next start; null if the container stays stopped. */
  public @Nullable Duration delay(Services.@Nullable RestartPolicy policy) {
    if (exits == null || exits.staysStopped()) {
      return null;
    }
    if (exits.last().is(TaskState.SHUTDOWN)) {
      return Duration.ZERO;
    }
    if (policy != null && policy.delay() != null) {
      return Duration.ofNanos(policy.delay());
    }
    Duration doubled = FIRST_DELAY.multipliedBy(1L << Math.clamp(shortRuns - 1L, 0, 16));
    return doubled.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : doubled;
  }

  /** The error of a task that runs again after a failure, as no earlier task shows it; or null. */
  public @Nullable String note() {
    return error == null
        ? null
        : "restarted %s, last after %s"
            .formatted(attempts == 1 ? "once" : attempts + " times", error);
  }
}
