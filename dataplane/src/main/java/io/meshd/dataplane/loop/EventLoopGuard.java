package io.meshd.dataplane.loop;

import io.meshd.dataplane.sys.ThreadShortage;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates event loops that survive a shortage of threads or buffers. If a bug kills one all the
 * same, it cannot be started again, because its channels close with it: the process exits, and the
 * service manager starts the next one. Tasks outlive that as they outlive a crash.
 */
public final class EventLoopGuard {
  private static final Logger LOG = LoggerFactory.getLogger(EventLoopGuard.class);

  private EventLoopGuard() {}

  /** A loop's thread starts with its first task, or as soon afterwards as there is one. */
  public static MultiThreadIoEventLoopGroup newGroup(
      String name, int count, ThreadFactory threads, IoHandlerFactory handlers) {
    Executor starter = loop -> threads.newThread(loop).start();
    Executor patient = loop -> ThreadShortage.runEventually(starter, loop);
    MultiThreadIoEventLoopGroup group =
        new MultiThreadIoEventLoopGroup(count, patient, ErrorProofIoHandler.factory(handlers));
    exitOnDeath(name, group);
    return group;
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
