package io.meshd.dataplane.sys.thread;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The pauses between retries. They double up to a limit, and each is up to a quarter shorter at
 * random, so that nodes that failed together do not retry together. Not thread-safe.
 */
public final class Backoff {
  private final long first;
  private final long longest;
  private long next;

  /** From 0.1 s to 2 s, for attempts that cost little. */
  public Backoff() {
    this(Duration.ofMillis(100), Duration.ofSeconds(2));
  }

  public Backoff(Duration first, Duration longest) {
    this.first = first.toNanos();
    this.longest = longest.toNanos();
    reset();
  }

  /** From 0.5 s to 30 s, for attempts that write files or start programs. */
  public static Backoff slow() {
    return new Backoff(Duration.ofMillis(500), Duration.ofSeconds(30));
  }

  /** Always about one second, for attempts that others time. */
  public static Backoff everySecond() {
    return new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(1));
  }

  public Duration next() {
    long pause = next;
    next = Math.min(2 * pause, longest);
    return Duration.ofNanos(pause - ThreadLocalRandom.current().nextLong(pause / 4 + 1));
  }

  public void reset() {
    next = first;
  }
}
