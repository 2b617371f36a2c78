package io.meshd.daemon.network.forwarding;

import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.dataplane.sys.thread.Failures;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that runs passes one after the other: when it is woken, every five seconds, and with
 * growing pauses after one that failed. Thread-safe.
 */
public final class PassLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PassLoop.class);

  private static final long FIRST_RETRY_MILLIS = 500;
  private static final long LAST_RETRY_MILLIS = 30_000;
  private static final long IDLE_MILLIS = 5_000;

  /** How long passes may fail before doctor reports it. */
  private static final long PERSISTENT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ErrorList.Step pass;
  private final Thread thread;
  private final Semaphore wakeUps = new Semaphore(0);
  private volatile boolean closed;
  private volatile String lastProblem = "";
  private volatile long failingSince;

  /** {@code pass}: must be repeatable, and throws if it has left something undone. */
  public PassLoop(String name, ErrorList.Step pass) {
    this.pass = pass;
    thread = Thread.ofPlatform().daemon().name(name).unstarted(Supervisor.restarting(this::run));
  }

  public void start() {
    thread.start();
  }

  /** Asks for a pass that begins after this call. */
  public void wake() {
    if (wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /** Whether the caller is a pass. */
  public boolean isCaller() {
    return Thread.currentThread().equals(thread);
  }

  /** Why the passes fail; empty if they do not, or have failed only briefly. */
  public String problem() {
    String last = lastProblem;
    return !last.isEmpty() && System.nanoTime() - failingSince > PERSISTENT_NANOS
        ? "the cluster state is not fully applied: " + last
        : "";
  }

  /**
   * Runs {@code heartbeat}, unless the thread has died. A check on the thread itself would fail
   * during a long pass, which waits for programs.
   */
  public void runIfAlive(Runnable heartbeat) {
    if (thread.isAlive() || closed) {
      heartbeat.run();
    }
  }

  private void run() {
    long retry = 0;
    while (!closed) {
      var _ =
          Uninterruptibles.tryAcquireUninterruptibly(
              wakeUps, Duration.ofMillis(retry == 0 ? IDLE_MILLIS : retry));
      wakeUps.drainPermits();
      if (!closed) {
        retry = tryPass() ? 0 : Math.clamp(2 * retry, FIRST_RETRY_MILLIS, LAST_RETRY_MILLIS);
      }
    }
  }

  /** Logs a repeated problem once. */
  private boolean tryPass() {
    try {
      pass.run();
      lastProblem = "";
      return true;
    } catch (IOException | RuntimeException e) {
      String problem = e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString();
      if (lastProblem.isEmpty()) {
        failingSince = System.nanoTime();
      }
      if (e instanceof RuntimeException) {
        Failures.record("thread " + thread.getName(), e);
      } else if (!problem.equals(lastProblem)) {
        LOG.warn("the cluster state is not fully applied, will retry: {}", problem);
      }
      lastProblem = problem;
      return false;
    }
  }

  /** Waits for the end of a running pass. */
  @Override
  public void close() {
    closed = true;
    wakeUps.release();
    Uninterruptibles.joinUninterruptibly(thread);
  }
}
