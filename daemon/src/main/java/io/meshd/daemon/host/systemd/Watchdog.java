package io.meshd.daemon.host.systemd;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the service manager that meshd works, several times in each watchdog interval. It first
 * runs a small task on each of the daemon's threads, and reports only when all have run it. So a
 * loop that hangs for an interval leads to a restart. A thread that is stopped while it is asked,
 * because the node leaves, delays one report only.
 */
public final class Watchdog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

  /** Reports in each interval. */
  private static final int REPORTS = 4;

  /**
   * A thread that is checked.
   *
   * @param executor runs a task on the thread as soon as it is free; does not wait
   */
  public record Part(String name, Consumer<Runnable> executor) {}

  /** Parts for several threads, named with a number each. */
  public static List<Part> partsOf(String name, List<Executor> threads) {
    return IntStream.range(0, threads.size())
        .mapToObj(i -> new Part(name + "-" + i, threads.get(i)::execute))
        .toList();
  }

  private final ServiceManager manager;
  private final Supplier<List<Part>> parts;
  private final @Nullable Thread thread;

  private Watchdog(ServiceManager manager, Supplier<List<Part>> parts) {
    this.manager = manager;
    this.parts = parts;
    thread =
        manager
            .watchdog()
            .map(interval -> interval.dividedBy(REPORTS))
            .map(round -> Thread.ofPlatform().daemon().name("watchdog").unstarted(() -> run(round)))
            .orElse(null);
  }

  /**
   * Starts to report, if the service manager watches this process, until it is closed or the
   * process ends.
   *
   * @param parts gives the threads that exist at the moment
   */
  public static Watchdog start(ServiceManager manager, Supplier<List<Part>> parts) {
    Watchdog watchdog = new Watchdog(manager, parts);
    if (watchdog.thread != null) {
      watchdog.thread.start();
    }
    return watchdog;
  }

  /** Stops to report; the process must end soon after, or the service manager kills it. */
  @Override
  public void close() {
    if (thread != null) {
      thread.interrupt();
    }
  }

  private void run(Duration round) {
    try {
      for (; ; ) {
        long begun = System.nanoTime();
        List<Part> asked = parts.get();
        Set<Part> silent = ConcurrentHashMap.newKeySet();
        silent.addAll(asked);
        CountDownLatch signs = new CountDownLatch(asked.size());
        asked.forEach(part -> ask(part, silent, signs));
        if (signs.await(round.toNanos(), TimeUnit.NANOSECONDS)) {
          manager.alive();
        } else {
          LOG.warn(
              "watchdog: no response from {}", silent.stream().map(Part::name).sorted().toList());
        }
        TimeUnit.NANOSECONDS.sleep(round.toNanos() - (System.nanoTime() - begun));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void ask(Part part, Set<Part> silent, CountDownLatch signs) {
    try {
      part.executor()
          .accept(
              () -> {
                silent.remove(part);
                signs.countDown();
              });
    } catch (RejectedExecutionException e) {
      LOG.debug("watchdog: {} has stopped", part.name());
    }
  }
}
