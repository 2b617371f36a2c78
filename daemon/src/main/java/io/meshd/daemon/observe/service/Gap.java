package io.meshd.daemon.observe.service;

import java.time.Duration;
import java.time.Instant;

/**
 * Why a replica has no ready task, and since when. Updates, scaling and drains leave gaps too, so
 * each kind has a time for which it is ordinary. That time is short if clients fail meanwhile.
 *
 * @param reason a sentence that names the task
 */
record Gap(Kind kind, Instant since, String reason) {
  /** Long enough to pull a large image, or for a health check's start period. */
  static final Duration SLOW_START = Duration.ofMinutes(10);

  private static final Duration MOMENT = Duration.ofSeconds(6);

  /** A little more than the default grace period. */
  private static final Duration STOP = Duration.ofSeconds(12);

  /** In the order in which they are worth telling. */
  enum Kind {
    /** A task has failed, or its node has. */
    FAILED,
    /** No node can take the task, or a deploy has stopped the service. */
    BLOCKED,
    /** The previous task has not ended yet, or its node restarts meshd. */
    STOPPING,
    STARTING,
    /** The service has not had a task yet, so it has no clients to lose. */
    FIRST_START
  }

  /** {@code outage}: whether the service can have clients, and has no ready task at all. */
  boolean isOverdue(Instant now, boolean outage) {
    Duration ordinary =
        switch (kind) {
          case FAILED -> Duration.ZERO;
          case BLOCKED -> MOMENT;
          case STOPPING -> outage ? STOP : SLOW_START;
          case STARTING -> outage ? MOMENT : SLOW_START;
          case FIRST_START -> SLOW_START;
        };
    // A clock that was set back must not hide the gap.
    return Duration.between(since, now).abs().compareTo(ordinary) >= 0;
  }
}
