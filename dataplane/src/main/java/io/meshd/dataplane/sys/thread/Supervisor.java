package io.meshd.dataplane.sys.thread;

import java.time.Duration;

/** Keeps long-lived threads from dying unnoticed, by starting their loops again. */
public final class Supervisor {
  /** Keeps a loop that always fails from taking a CPU. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private Supervisor() {}

  /**
   * The body of a thread that runs {@code loop} again whenever it throws, and records that in
   * {@link Failures}. It ends when the loop returns or the thread is interrupted.
   */
  public static Runnable restarting(Runnable loop) {
    return () -> {
      while (!completes(loop)) {
        try {
          Thread.sleep(PAUSE);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return;
        }
      }
    };
  }

  private static boolean completes(Runnable loop) {
    try {
      loop.run();
      return true;
    } catch (RuntimeException | Error e) {
      Failures.record("thread " + Thread.currentThread().getName(), e);
      return false;
    }
  }
}
