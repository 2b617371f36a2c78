package io.meshd.daemon.observe.doctor.firewall;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/** An attempt to reach something, which starts immediately on a thread of its own. */
final class PathAttempt {
  private static final long PAUSE_MILLIS = 300;

  private final FutureTask<@Nullable String> result;

  /**
   * A refusal gets a second attempt, because a task or a port may just be starting.
   *
   * @param attempt returns why it failed, or null
   */
  PathAttempt(Callable<@Nullable String> attempt) {
    result =
        new FutureTask<>(
            () -> {
              String problem = attempt.call();
              if (problem == null || !problem.equals(NamespaceClient.REFUSED)) {
                return problem;
              }
              Thread.sleep(PAUSE_MILLIS);
              return attempt.call();
            });
    Thread.ofVirtual().name("doctor-probe").start(result);
  }

  /** Waits for the end. Returns why it failed, or null. */
  @Nullable String problem() throws InterruptedException {
    try {
      return result.get();
    } catch (ExecutionException e) {
      return String.valueOf(e.getCause());
    }
  }
}
