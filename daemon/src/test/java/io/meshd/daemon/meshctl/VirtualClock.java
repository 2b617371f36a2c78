package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.cli.command.WaitClock;
import io.meshd.daemon.cluster.orchestrate.Simulation;
import io.meshd.daemon.state.TestCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * The clock of meshctl in a simulation: while a command pauses, the cluster and the test's
 * scheduled actions run.
 */
final class VirtualClock extends WaitClock {
  /** A command that still waits after this time fails the test. */
  private static final Duration LIMIT = Duration.ofMinutes(10);

  /**
   * While the state does not change, a pause is extended to this time, which saves most requests.
   */
  private static final Duration IDLE_PAUSE = Duration.ofSeconds(1);

  // A command that has waited for longer than any short time limit gets longer pauses.
  private static final Duration LONG_WAIT = Duration.ofSeconds(65);
  private static final Duration LONG_PAUSE = Duration.ofSeconds(10);

  private final Simulation simulation;
  private final TestCluster cluster;
  private final List<Scheduled> actions = new ArrayList<>();
  private Instant deadline = Instant.MAX;

  private record Scheduled(Instant at, Runnable action) {}

  VirtualClock(Simulation simulation, TestCluster cluster) {
    this.simulation = simulation;
    this.cluster = cluster;
  }

  @Override
  public Instant now() {
    return simulation.now();
  }

  @Override
  public long nanoTime() {
    return Duration.between(Instant.EPOCH, now()).toNanos();
  }

  /** Always the longest one, because the quick first polls would only slow the tests down. */
  @Override
  protected Duration interval(long waitedNanos) {
    return super.interval(Long.MAX_VALUE);
  }

  @Override
  public void pause(Duration time) {
    assertTrue(now().isBefore(deadline), "the command still waits after " + LIMIT);
    long version = cluster.state().version();
    boolean late = now().isAfter(deadline.minus(LIMIT).plus(LONG_WAIT));
    Instant latest = now().plus(late ? LONG_PAUSE : IDLE_PAUSE);
    do {
      advance(time);
    } while (cluster.state().version() == version && now().isBefore(latest));
  }

  /**
   * Runs a command with the time limit, and returns its exit code. An action may run another
   * command meanwhile.
   */
  int limited(IntSupplier command) {
    Instant outer = deadline;
    deadline = now().plus(LIMIT);
    try {
      return command.getAsInt();
    } finally {
      deadline = outer;
    }
  }

  void schedule(Duration delay, Runnable action) {
    actions.add(new Scheduled(now().plus(delay), action));
    actions.sort(Comparator.comparing(Scheduled::at));
  }

  boolean hasScheduledActions() {
    return !actions.isEmpty();
  }

  void advance(Duration time) {
    Instant end = now().plus(time);
    while (!actions.isEmpty() && !actions.getFirst().at().isAfter(end)) {
      Scheduled next = actions.removeFirst();
      runUntil(next.at());
      try {
        next.action().run();
      } catch (RuntimeException e) {
        // meshctl would turn an exception into exit code 1, which the test may expect.
        throw new AssertionError("a scheduled action failed", e);
      }
    }
    runUntil(end);
  }

  private void runUntil(Instant time) {
    simulation.run(time.isAfter(now()) ? Duration.between(now(), time) : Duration.ZERO);
  }
}
