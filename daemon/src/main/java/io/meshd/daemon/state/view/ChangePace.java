package io.meshd.daemon.state.view;

import io.meshd.gossip.protocol.TokenBucket;
import java.time.Duration;

/**
 * The pace of a loop that follows the cluster's changes. Its first {@value #BURST} rounds wait for
 * nothing. While changes keep coming, as when a large stack is deployed, it makes one round in each
 * {@link #INTERVAL}, for all changes of that time: a round for ten changes costs little more than a
 * round for one. Not thread-safe.
 */
public final class ChangePace {
  static final int BURST = 24;
  static final Duration INTERVAL = Duration.ofMillis(250);

  private final TokenBucket rounds;

  public ChangePace(long nowNanos) {
    rounds = new TokenBucket(BURST, INTERVAL, nowNanos);
  }

  /** Counts a round, and returns the pause that goes with it. */
  public Duration next(long nowNanos) {
    return Duration.ofNanos(rounds.take(nowNanos));
  }
}
