package io.meshd.dataplane.sys;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import java.time.Duration;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps long-lived threads from dying unnoticed. A plain loop is started again. An event loop
 * cannot be, because its channels close with it: the process exits, and the service manager starts
 * the next one. Tasks outlive that as they outlive a crash.
 */
public final class Supervisor {
  private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);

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

  /** Makes the process exit with code 1 if one of these event loops dies. */
  public static void exitOnDeath(String name, EventExecutorGroup loops) {
    onDeath(
        loops,
        error -> {
          LOG.error("the event loop for {} has died; exiting, tasks keep running", name, error);
          // Shutdown hooks would wait for the dead loop.
          Runtime.getRuntime().halt(1);
        });
  }

  /** Passes on the error that kills an event loop. A loop that is shut down has none. */
  static void onDeath(EventExecutorGroup loops, Consumer<Throwable> action) {
    for (EventExecutor loop : loops) {
      loop.terminationFuture()
          .addListener(
              end -> {
                if (!end.isSuccess()) {
                  action.accept(end.cause());
                }
              });
    }
  }
}
