package io.meshd.dataplane.sys.thread;

import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A short check that runs once a second until it is closed. One thread runs the checks of the whole
 * process in turn, so that an idle node wakes once for all of them. A virtual thread that sleeps is
 * woken by way of the JDK's timer thread and of one or more carriers, and costs several times as
 * much.
 *
 * <p>A check must not wait for the network or for the Docker Engine, because all other checks would
 * wait too. What may wait belongs in a loop of its own, which {@link ControlLoop#when} holds until
 * there is something to do.
 */
public final class PeriodicCheck implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeriodicCheck.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final List<PeriodicCheck> ALL = new CopyOnWriteArrayList<>();

  /** Used on the thread only. */
  private static boolean inOwnNamespace;

  static {
    new ControlLoop("periodic-checks", "run its periodic checks", PeriodicCheck::runAll)
        .every(INTERVAL)
        .stuckAfter(Duration.ofSeconds(30))
        .onPlatformThread()
        .start();
  }

  private final Runnable check;

  private PeriodicCheck(Runnable check) {
    this.check = check;
  }

  /** Runs a check every second from now on, in the process's own network namespace. */
  public static PeriodicCheck start(Runnable check) {
    PeriodicCheck started = new PeriodicCheck(check);
    ALL.addFirst(started);
    return started;
  }

  /**
   * Does the same for a check that sometimes has more to do. It runs after those of {@link #start},
   * and does not delay them if it ends within half a second.
   */
  public static PeriodicCheck startLast(Runnable check) {
    PeriodicCheck started = new PeriodicCheck(check);
    ALL.addLast(started);
    return started;
  }

  private static void runAll() {
    if (!inOwnNamespace) {
      inOwnNamespace = true;
      enterOwnNamespace();
      return; // the first checks are for the first tick
    }
    ALL.forEach(PeriodicCheck::run);
  }

  private static void enterOwnNamespace() {
    try {
      Netns.enterOwn();
    } catch (IOException e) {
      // Without the right to change the namespace, the thread's creator has not done so either.
      LOG.debug(
          "periodic checks cannot enter meshd's network namespace and stay in the inherited"
              + " one: {}",
          e.getMessage());
    }
  }

  private void run() {
    if (!ALL.contains(this)) {
      return; // closed since this round began
    }
    try {
      check.run();
    } catch (RuntimeException | Error e) {
      Failures.record("a periodic check", e);
    }
  }

  /** Ends the check. It may be running at this moment, for the last time. */
  @Override
  public void close() {
    ALL.remove(this);
  }
}
