package io.meshd.daemon.host.epoll;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A time limit for a peer. If its timer runs late, this process was paused, and the peer may have
 * been waiting for it, so the time starts again. That happens only once, so that limits also hold
 * on an overloaded loop. Start and cancel it on the loop's thread.
 */
public final class PeerDeadline {
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private Future<?> timer;

  /** Runs {@code expired} on the loop when the time is over. */
  public PeerDeadline(ScheduledExecutorService loop, Duration limit, Runnable expired) {
    long nanos = limit.toNanos();
    long due = System.nanoTime() + nanos;
    Runnable check =
        () -> {
          if (System.nanoTime() - due > LATE_NANOS) {
            timer = loop.schedule(expired, nanos, TimeUnit.NANOSECONDS);
          } else {
            expired.run();
          }
        };
    timer = loop.schedule(check, nanos, TimeUnit.NANOSECONDS);
  }

  /** Has no effect once the time is over. */
  public void cancel() {
    timer.cancel(false);
  }
}
