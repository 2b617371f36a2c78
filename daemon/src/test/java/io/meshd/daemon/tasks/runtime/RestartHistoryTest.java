package io.meshd.daemon.tasks.runtime;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.api.Services.RestartPolicy;
import io.meshd.api.TaskExits;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestartHistoryTest {
  private static final Duration FIRST = Duration.ofMillis(100);

  private static TaskExits.Run run(String state, int seconds, @Nullable Integer exitCode) {
    return new TaskExits.Run(
        Instant.EPOCH.toString(),
        Instant.ofEpochSecond(seconds).toString(),
        state,
        exitCode,
        false);
  }

  private static RestartHistory crash(
      RestartHistory history, int seconds, @Nullable RestartPolicy policy) {
    return history.exited(run("failed", seconds, 1), "exit 1", policy);
  }

  @Test
  void delayDoublesUpToAMinuteUntilARunLastsTenSeconds() {
    RestartHistory history = RestartHistory.EMPTY;
    List<Long> millis = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      history = crash(history, 9, null);
      millis.add(requireNonNull(history.delay(null)).toMillis());
    }
    assertEquals(
        "[100, 200, 400, 800, 1600, 3200, 6400, 12800, 25600, 51200, 60000, 60000]", "" + millis);
    assertEquals("restarted 12 times, last after exit 1", history.note());
    assertEquals(TaskExits.KEPT_RUNS, requireNonNull(history.exits()).latest().size());
    assertEquals(FIRST, crash(history, 10, null).delay(null));
  }

  @ParameterizedTest
  @CsvSource({
    "none, failed, false",
    "on-failure, complete, false",
    "on-failure, failed, true",
    "any, complete, true"
  })
  void conditionDecidesAfterAnExitButNotAfterAStop(
      String condition, String state, boolean restarts) {
    RestartPolicy policy = new RestartPolicy(condition, null, null, null);
    TaskExits.Run stop = run("shutdown", 1, 0);
    assertEquals(
        restarts ? FIRST : null,
        RestartHistory.EMPTY.exited(run(state, 1, 0), null, policy).delay(policy));
    assertNull(RestartHistory.EMPTY.stopped(stop).delay(policy));
    assertEquals(Duration.ZERO, RestartHistory.EMPTY.interrupted(stop).delay(policy));
  }

  @Test
  void attemptsAreRenewedByAUsersStartOrByARunAsLongAsTheWindow() {
    Duration delay = Duration.ofSeconds(7);
    RestartPolicy policy =
        new RestartPolicy("on-failure", delay.toNanos(), 1L, Duration.ofSeconds(30).toNanos());
    RestartHistory once = crash(RestartHistory.EMPTY, 1, policy);
    RestartHistory givenUp = crash(once, 29, policy);
    assertEquals(delay, once.delay(policy));
    assertNull(givenUp.delay(policy));
    assertEquals(delay, crash(givenUp, 1, policy).delay(policy));
    assertEquals(delay, crash(once, 30, policy).delay(policy));
  }

  /** With live-restore, a process may have exited by itself while the Engine was away. */
  @Test
  void exitCodeReplacesAProvisionalRun() {
    RestartPolicy never = new RestartPolicy("none", null, null, null);
    RestartHistory history =
        crash(RestartHistory.EMPTY.interrupted(run("shutdown", 5, null)), 5, never);
    assertEquals(List.of(run("failed", 5, 1)), requireNonNull(history.exits()).latest());
    assertNull(history.delay(never));
  }
}
