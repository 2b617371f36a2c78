package io.meshd.cli.command;

import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiFailure;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Polls the API for a waiting command, which must survive an election or a daemon's restart. */
public final class ClusterPoll {
  /** How long nothing may happen before a command concludes that only a person can help. */
  public static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final Duration API_OUTAGE = Duration.ofMinutes(1);

  private final WaitClock clock;
  private final Consumer<String> retrying;
  private long respondedNanos;

  /** {@code retrying}: gets the error of each failed read. */
  public ClusterPoll(WaitClock clock, Consumer<String> retrying) {
    this.clock = clock;
    this.retrying = retrying;
    respondedNanos = clock.nanoTime();
  }

  /**
   * Reads until the result is {@code done}; false if the limit passes first. Zero is no limit.
   *
   * @throws Failure of {@code done}, or of {@code read} for a refused request or a lasting outage
   */
  public <T> boolean until(Duration limit, Supplier<T> read, Predicate<T> done) {
    respondedNanos = clock.nanoTime();
    return clock.until(limit, () -> attempt(read).filter(done).isPresent());
  }

  /** Reads once; empty after a failure that may pass. */
  public <T> Optional<T> attempt(Supplier<T> read) {
    try {
      T result = read.get();
      respondedNanos = clock.nanoTime();
      return Optional.of(result);
    } catch (Failure e) {
      if ((e instanceof ApiFailure response && response.status() < 500)
          || clock.nanoTime() - respondedNanos > API_OUTAGE.toNanos()) {
        throw e;
      }
      retrying.accept(e.text());
      return Optional.empty();
    }
  }
}
