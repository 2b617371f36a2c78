package io.meshd.dataplane.loop;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps event loops from dying unnoticed. One cannot be started again, because its channels close
 * with it: the process exits, and the service manager starts the next one. Tasks outlive that as
 * they outlive a crash.
 */
public final class EventLoopGuard {
  private static final Logger LOG = LoggerFactory.getLogger(EventLoopGuard.class);

  private EventLoopGuard() {}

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
