package io.meshd.daemon.cluster.control;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Notices that a manager has gone silent during a call. One that loses power closes no connection,
 * and the response itself may pause for any time, as a followed log does.
 */
final class SilenceWatch implements AutoCloseable {
  private static final int CHECKS = 3;

  private final CompletableFuture<Boolean> silent = new CompletableFuture<>();
  private final Thread thread;

  /** Finds out whether the manager is there; may block. */
  @FunctionalInterface
  interface Check {
    boolean responds() throws InterruptedException;
  }

  /** Checks after each {@code pause}, until {@value #CHECKS} checks in a row have failed. */
  SilenceWatch(Check check, Duration pause) {
    thread = Thread.ofVirtual().name("silence-watch").start(() -> run(check, pause));
  }

  private void run(Check check, Duration pause) {
    try {
      int failures = 0;
      while (failures < CHECKS) {
        Thread.sleep(pause);
        failures = check.responds() ? 0 : failures + 1;
      }
      silent.complete(true);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  boolean isSilent() {
    return silent.isDone();
  }

  void onSilence(Runnable action) {
    var _ = silent.thenRun(action);
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
