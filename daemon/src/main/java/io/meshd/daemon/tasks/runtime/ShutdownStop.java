package io.meshd.daemon.tasks.runtime;

import io.meshd.api.settings.DrainTimeout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a node's tasks concurrently when the machine shuts down: drain, stop signal, grace period,
 * SIGKILL. Needs no daemon, which may be stopped or hang.
 */
public final class ShutdownStop {
  private static final Logger LOG = LoggerFactory.getLogger(ShutdownStop.class);

  /** A process may be stuck in the kernel, for example on a network file system. */
  private static final Duration KILL_LIMIT = Duration.ofSeconds(5);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private final List<RunningTask> tasks;

  public ShutdownStop(List<RunningTask> tasks) {
    this.tasks = tasks;
  }

  /**
   * Blocks until the tasks have stopped.
   *
   * @param drain whether a daemon keeps new connections away from them
   * @return false if one still runs
   */
  public boolean run(boolean drain) throws InterruptedException {
    List<Thread> threads =
        tasks.stream().map(task -> Thread.ofVirtual().start(() -> stop(task, drain))).toList();
    for (Thread thread : threads) {
      thread.join();
    }
    return tasks.stream().allMatch(task -> task.process().hasExited());
  }

  /** Kills the tasks that still run, when there is no more time. */
  public void abort() {
    for (RunningTask task : tasks) {
      if (!task.process().hasExited()) {
        LOG.warn("no time is left for task {}: killing it", task.task().name());
        attempt(task, task::markInterrupted);
        attempt(task, () -> task.process().signal("KILL"));
      }
    }
  }

  private static void stop(RunningTask task, boolean drain) {
    // On the host network its connections cannot be told from those of other processes.
    if (drain && !task.task().onHostNetwork()) {
      attempt(task, () -> drain(task));
    }
    if (!task.process().hasExited()) {
      attempt(task, task::markInterrupted);
      Thread.ofVirtual().start(() -> attempt(task, task::signal));
      attempt(task, () -> awaitExitOrKill(task));
    }
    attempt(task, task::killRemaining);
  }

  private static void drain(RunningTask task) throws InterruptedException {
    // The service's label does not count: a long drain would use up systemd's time for the stop.
    Duration limit = DrainTimeout.byDefault(Duration.ofNanos(task.task().stopGraceNanos()));
    Drain drain = new Drain(0, limit.toNanos());
    try {
      while (!drain.over(TaskSockets.of(task.process().pid()))) {
        Thread.sleep(Drain.POLL_INTERVAL);
      }
    } catch (IOException _) {
      // it has exited by itself
    }
  }

  private static void awaitExitOrKill(RunningTask task) throws IOException, InterruptedException {
    if (!awaitExit(task, task.task().stopGraceNanos())) {
      LOG.warn("task {} did not stop within its grace period: killing it", task.task().name());
      task.process().signal("KILL");
      if (!awaitExit(task, KILL_LIMIT.toNanos())) {
        throw new IOException("it still runs after SIGKILL");
      }
    }
  }

  private static boolean awaitExit(RunningTask task, long nanos) throws InterruptedException {
    long start = System.nanoTime();
    while (!task.process().hasExited()) {
      if (System.nanoTime() - start >= nanos) {
        return false;
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return true;
  }

  @FunctionalInterface
  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  /** A step that fails, for example on a full disk, does not prevent the next ones. */
  private static void attempt(RunningTask task, Step step) {
    try {
      step.run();
    } catch (IOException e) {
      LOG.warn("error while stopping task {}: {}", task.task().name(), e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
