package io.meshd.daemon.tasks.container;

import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes containers and networks that no task needs: containers of tasks that this node has
 * forgotten, or could not note before meshd ended. Waits while the Engine is away.
 */
final class OrphanContainers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanContainers.class);
  private static final Duration IDLE = Duration.ofSeconds(60);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);

  private final EngineContainers containers;
  private final Predicate<String> known;
  private final Supplier<List<String>> networks;
  private final Thread thread =
      Thread.ofVirtual().name("container-strays").unstarted(Supervisor.restarting(this::run));

  // Guarded by this.
  private boolean wanted;
  private boolean closed;

  private String lastError = "";

  /**
   * @param known whether this node still knows a task, by its ID
   * @param networks IDs of the cluster's networks that tasks are on
   */
  OrphanContainers(
      EngineContainers containers, Predicate<String> known, Supplier<List<String>> networks) {
    this.containers = containers;
    this.known = known;
    this.networks = networks;
  }

  void start() {
    thread.start();
  }

  synchronized void soon() {
    wanted = true;
    notifyAll();
  }

  private void run() {
    try {
      while (await()) {
        if (!remove()) {
          awaitRetry();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // close() has waited long enough
    }
  }

  /** Waits for a request or the next regular run; false when closed and nothing is left. */
  private synchronized boolean await() throws InterruptedException {
    long until = System.nanoTime() + IDLE.toNanos();
    while (!wanted && !closed) {
      long left = until - System.nanoTime();
      if (left <= 0) {
        return true;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    boolean more = wanted;
    wanted = false;
    return more;
  }

  /** Waits before another attempt: the Engine refused to remove something, which may change. */
  private synchronized void awaitRetry() throws InterruptedException {
    if (!closed) {
      TimeUnit.NANOSECONDS.timedWait(this, RETRY_INTERVAL.toNanos());
    }
    wanted = !closed;
  }

  /** Removes all that it can; true when nothing is left, or no Engine answers. */
  private boolean remove() {
    ErrorList errors = new ErrorList();
    try {
      for (Map.Entry<String, String> container : containers.all().entrySet()) {
        if (!known.test(container.getValue())) {
          errors.attempt(() -> containers.remove(container.getKey()));
        }
      }
      errors.attempt(() -> containers.networks().removeOthers(networks));
      errors.throwIfAny();
      lastError = "";
      return true;
    } catch (NoEngineException _) {
      return true;
    } catch (IOException e) {
      if (!lastError.equals(e.getMessage())) {
        lastError = String.valueOf(e.getMessage());
        LOG.warn(
            "cannot remove containers or networks of stopped tasks, will retry: {}", lastError);
      }
      return false;
    }
  }

  /** Finishes requested removals, for ten seconds at most. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    try {
      if (!thread.join(CLOSE_LIMIT)) {
        thread.interrupt();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
