package io.meshd.dataplane.sys.thread;

import io.meshd.dataplane.sys.ThreadShortage;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread that runs the passes of one background job, and shows in {@link #all} whether they
 * succeed. Every long-lived thread that is no event loop is one of these.
 *
 * <p>The first pass runs at the start. Another follows after {@link #wake}, and at the first of
 * these times that applies:
 *
 * <ol>
 *   <li>the time that the last pass gave to {@link #repeatIn}
 *   <li>after a {@link Backoff}, if the last pass failed
 *   <li>the next tick of {@link #every}
 * </ol>
 *
 * <p>A pass reports that it left something undone by an {@link IOException}. Any other exception or
 * error is a bug, which also goes to {@link Failures}. Neither ends the loop.
 *
 * <p>Configure a loop before its start. From then on it is thread-safe.
 */
public final class ControlLoop implements AutoCloseable {
  private static final Set<ControlLoop> RUNNING = ConcurrentHashMap.newKeySet();
  private static final long FOREVER = Long.MAX_VALUE;

  /** One attempt at the job; must be repeatable. */
  @FunctionalInterface
  public interface Pass {
    void run() throws IOException, InterruptedException;
  }

  private final String name;
  private final Pass pass;
  private final LoopHealth health;

  private Thread.Builder threads = Thread.ofVirtual();
  private Backoff backoff = new Backoff();
  private @Nullable Duration interval;
  private @Nullable BooleanSupplier condition;
  private @Nullable Duration passLimit = Duration.ofMinutes(2);
  private @Nullable Pass last;
  private boolean quiet;
  private boolean once;

  /** Used on the loop's thread only. */
  private @Nullable Duration requestedDelay;

  private volatile @Nullable Thread thread;
  private volatile boolean stopped;

  private final ChangeSignal changed = new ChangeSignal();
  private volatile boolean woken;
  private volatile boolean urgent;

  // Passes are numbered from 1, and only the loop's thread writes these.
  private volatile long begunPass;
  private volatile long succeededPass;

  /**
   * @param name of the thread, and of the loop in doctor and in the metrics
   * @param job what a pass does, to follow "cannot", such as "update the firewall rules"
   */
  public ControlLoop(String name, String job, Pass pass) {
    this.name = name;
    this.pass = pass;
    health = new LoopHealth(name, job);
  }

  /** The status of every running loop of this process, by name. */
  public static List<LoopStatus> all() {
    return RUNNING.stream()
        .map(ControlLoop::status)
        .sorted(Comparator.comparing(LoopStatus::name))
        .toList();
  }

  /** Runs a pass at each tick of this interval; see {@link AlignedSleep}. */
  public ControlLoop every(Duration time) {
    interval = time;
    return this;
  }

  /** Wakes the loop when a condition holds, which is a {@link PeriodicCheck} between the passes. */
  public ControlLoop when(BooleanSupplier due) {
    condition = due;
    return this;
  }

  public ControlLoop retryWith(Backoff pauses) {
    backoff = pauses;
    return this;
  }

  /** Ends the loop after the first pass that succeeds. */
  public ControlLoop untilSuccess() {
    once = true;
    return this;
  }

  /** Sets how long a pass may take before it counts as stuck; two minutes by default. */
  public ControlLoop stuckAfter(Duration time) {
    passLimit = time;
    return this;
  }

  /** For passes that wait for events, and so may take any time. */
  public ControlLoop neverStuck() {
    passLimit = null;
    return this;
  }

  /** Logs failures only once they persist: for jobs that fail during every election or restart. */
  public ControlLoop quiet() {
    quiet = true;
    return this;
  }

  /**
   * For passes that compute for long or call C, and so would keep one of the few carrier threads
   * from the API; and for frequent ones, because waking a virtual thread costs several times more.
   */
  public ControlLoop onPlatformThread() {
    threads = Thread.ofPlatform().daemon();
    return this;
  }

  /** Sets what the loop's thread does before it ends. */
  public ControlLoop atEnd(Pass action) {
    last = action;
    return this;
  }

  /** Starts the loop as soon as there is a thread, unless it has been started or stopped. */
  public synchronized void start() {
    if (!stopped && thread == null && RUNNING.add(this)) {
      ThreadShortage.runEventually(this::startThread, this::run);
    }
  }

  private synchronized void startThread(Runnable work) {
    if (stopped) {
      RUNNING.remove(this);
      return;
    }
    Thread created = threads.name(name).unstarted(work);
    thread = created; // before the first pass, which may ask isCaller
    try {
      created.start();
    } catch (OutOfMemoryError e) {
      thread = null;
      throw e;
    }
  }

  /** Asks for a pass that begins after this call. */
  public void wake() {
    if (!woken) {
      woken = true;
      changed.signal();
    }
  }

  /** Does the same, and waits for a limited time until such a pass has succeeded. */
  public void wakeAndAwait(Duration limit) throws InterruptedException {
    long before = begunPass;
    wake();
    await(limit.toNanos(), () -> succeededPass > before);
  }

  /** Also ends a {@link #pause}. */
  public void wakeUrgently() {
    urgent = true;
    woken = true;
    changed.signal();
  }

  /**
   * For a pass that has not read its input yet: waits, so that it serves all changes of that time.
   */
  public void pause(Duration time) throws InterruptedException {
    await(time.toNanos(), () -> urgent);
    woken = false;
    urgent = false;
  }

  /** For a pass: sets the longest time from its end to the next one, even if it fails. */
  public void repeatIn(Duration time) {
    requestedDelay = time;
  }

  /** For a pass that goes on, such as one that reads a stream: records that the job is done. */
  public void succeeded() {
    health.busy(true);
    health.succeeded();
    backoff.reset();
  }

  public LoopStatus status() {
    return status(System.nanoTime());
  }

  LoopStatus status(long now) {
    return health.status(passLimit, now);
  }

  /** Whether the caller is a pass. */
  public boolean isCaller() {
    return Thread.currentThread().equals(thread);
  }

  /** Runs {@code heartbeat}, unless the thread has died. */
  public void runIfAlive(Runnable heartbeat) {
    Thread running = thread;
    if (stopped || (running == null ? RUNNING.contains(this) : running.isAlive())) {
      heartbeat.run();
    }
  }

  private void run() {
    try {
      for (long number = 1; !stopped; number++) {
        woken = false;
        requestedDelay = null;
        begunPass = number;
        boolean done = attempt(pass);
        if (done) {
          succeededPass = number;
          changed.signal();
        }
        if (done && once) {
          break;
        }
        awaitNext(delay(done));
      }
      if (last != null) {
        var _ = attempt(last);
      }
    } finally {
      RUNNING.remove(this);
    }
  }

  private boolean attempt(Pass work) {
    health.busy(true);
    try {
      work.run();
      succeeded();
      return true;
    } catch (IOException | InterruptedException | ThreadShortage.Refused e) {
      if (!stopped) {
        health.failed(textOf(e), quiet);
      }
    } catch (RuntimeException | Error e) {
      Failures.record("thread " + name, e);
      health.failed(e.toString(), true);
    } finally {
      health.busy(false);
    }
    return false;
  }

  /** Java's HTTP client reports a refused connection without a message. */
  private static String textOf(Throwable e) {
    String text = Objects.requireNonNullElse(e.getMessage(), e.toString());
    return text.equals(ConnectException.class.getName()) ? "connection refused" : text;
  }

  private long delay(boolean done) {
    if (requestedDelay != null) {
      return requestedDelay.toNanos();
    }
    if (!done) {
      return backoff.next().toNanos();
    }
    return interval == null ? FOREVER : AlignedSleep.untilTick(interval).toNanos();
  }

  private void awaitNext(long nanos) {
    BooleanSupplier due = condition;
    try (PeriodicCheck _ = due == null ? null : PeriodicCheck.start(() -> wakeIf(due))) {
      await(nanos, () -> woken);
    } catch (InterruptedException _) {
      // Closed, which the caller sees.
    }
  }

  private void wakeIf(BooleanSupplier due) {
    if (due.getAsBoolean()) {
      wake();
    }
  }

  private void await(long nanos, BooleanSupplier over) throws InterruptedException {
    var _ = changed.await(Duration.ofNanos(nanos), () -> stopped || over.getAsBoolean());
  }

  /** Starts no further pass, and lets a running one finish. Does not wait. */
  public synchronized void stop() {
    stopped = true;
    changed.signal();
  }

  /** Stops the loop, and waits for the end of a running pass. */
  public void finish() {
    var _ = finish(Duration.ofNanos(FOREVER));
  }

  /** Does the same for a limited time, which an interrupt does not shorten; false if it is over. */
  public boolean finish(Duration limit) {
    stop();
    Thread running = thread;
    long began = System.nanoTime();
    boolean interrupted = false;
    try {
      while (running != null) {
        try {
          return running.join(limit.minusNanos(System.nanoTime() - began));
        } catch (InterruptedException _) {
          interrupted = true;
        }
      }
      return true;
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Stops the loop, and interrupts a running pass. Does not wait. */
  @Override
  public void close() {
    stop();
    Thread running = thread;
    if (running != null) {
      running.interrupt();
    }
  }
}
