package io.meshd.gossip.spi;

import java.util.concurrent.TimeUnit;

/** Clock and timers of the gossip thread. */
public interface Timers {
  /** Monotonic time in nanoseconds from any origin, not the wall clock. */
  long nanos();

  /** Runs the task once, on the gossip thread. */
  Timer after(long nanos, Runnable task);

  /**
   * Like {@link #after}, for a task that blames a silent member. If the timer runs late, this
   * process was paused, and the member's response may be unread. The task then waits once more, for
   * a second at most.
   */
  default Timer deadline(long nanos, Runnable task) {
    long late = nanos() + nanos + TimeUnit.MILLISECONDS.toNanos(100);
    Timer[] timer = new Timer[1];
    timer[0] =
        after(
            nanos,
            () -> {
              if (nanos() - late > 0) {
                timer[0] = after(Math.min(nanos, TimeUnit.SECONDS.toNanos(1)), task);
              } else {
                task.run();
              }
            });
    return () -> timer[0].cancel();
  }

  /** A scheduled task. */
  interface Timer {
    /** Has no effect once the task has run. */
    void cancel();
  }
}
