package io.meshd.daemon.tasks.runtime;

import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import io.meshd.dataplane.sys.thread.ChangeSignal;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One task of this node, from its acceptance to its end: what both runtimes have in common.
 *
 * <pre>
 * ACCEPTED -> PREPARING -> STARTING -> RUNNING -> COMPLETE | FAILED | SHUTDOWN
 *     \____________\-> REJECTED   \-> FAILED            (SHUTDOWN from everywhere)
 * </pre>
 *
 * A task that keeps its container returns from RUNNING to STARTING when its process exits.
 *
 * <p>Every step is on disk before it is reported, except those of {@link #advance}. The public
 * methods return soon and can be repeated. All state is guarded by {@code this}; {@link #stored}
 * and {@link #status} read without the lock, because a step may wait for the disk.
 */
public abstract class ManagedTask {
  private static final Logger LOG = LoggerFactory.getLogger(ManagedTask.class);
  public static final String NOT_STARTED = "starting container failed: ";

  /** The error of a task that {@link ShutdownStop} has stopped, even if it exited with 0. */
  public static final String INTERRUPTED = "task: stopped by the node's shutdown";

  private final TaskStatus.Listener listener;
  private final ChangeSignal changed = new ChangeSignal();
  private volatile StoredTask stored;

  /** That of {@link #stored} once its step is complete, so an ended task holds no ports. */
  private volatile TaskStatus status;

  private @Nullable Drain drain;
  private boolean stopping;

  protected ManagedTask(StoredTask stored, TaskStatus.Listener listener) {
    this.stored = stored;
    this.status = stored.status();
    this.listener = listener;
  }

  public final StoredTask stored() {
    return stored;
  }

  public final TaskStatus status() {
    return status;
  }

  public final DesiredTask task() {
    return stored().task();
  }

  /** Starts the task's process when everything it needs is there. */
  public abstract void launch();

  /** Stops the task: stop signal, grace period, SIGKILL. Ends as SHUTDOWN. */
  public abstract void stop();

  protected boolean hasHealthCheck() {
    return false;
  }

  final synchronized void explainWait(String why) {
    if (stored.phase().compareTo(Phase.STARTING) < 0 && !why.equals(stored.err())) {
      advance(stored.to(stored.phase(), stored.message(), why));
    }
  }

  /** Rejects the task if it has not started yet; for a started one it only logs the reason. */
  public final synchronized void reject(IOException e) {
    if (stored.phase().compareTo(Phase.STARTING) < 0) {
      change(stored.to(Phase.REJECTED, stored.message(), messageOf(e)));
    } else {
      LOG.warn("task {}: {}", task().id(), messageOf(e));
    }
  }

  /** See {@link TaskRuntime#drain}. An unhealthy task is being stopped already. */
  public final synchronized void drain(Duration limit) {
    if (isEnding() || stored.isUnhealthy()) {
      return;
    }
    Integer pid = stored.pid();
    if (!stored.answers() || pid == null) {
      stop();
      return;
    }
    if (stored.drainingSince() == null) {
      keep(stored.draining(Instant.now()));
    }
    if (limit.isZero() || stored.signalledAt() != null) {
      stop();
    } else if (drain != null) {
      drain.setLimit(limit);
    } else {
      Drain begun = Drain.of(stored, limit);
      drain = begun;
      Thread.ofVirtual()
          .name("task-drain")
          .start(
              () -> {
                awaitSockets(pid, Drain.POLL_INTERVAL, begun::over, begun::isOverdue);
                stop();
              });
    }
  }

  /** Whether the task has ended or is being stopped. */
  protected final synchronized boolean isEnding() {
    return stopping || stored.phase().terminal();
  }

  public final synchronized boolean isStopping() {
    return stopping;
  }

  /** Notes that the task is being stopped; false if that has begun before, or it has ended. */
  protected final synchronized boolean beginStop() {
    if (isEnding()) {
      return false;
    }
    stopping = true;
    if (!stored.stopRequested()) {
      keep(stored.stopping());
    }
    changed.signal();
    return true;
  }

  /** Lets {@link #stop} be tried again. */
  protected final synchronized void stopFailed() {
    stopping = false;
    drain = null;
  }

  /**
   * Notes that the task has got its stop signal, so that a restarted daemon sends no second one:
   * many servers take that for an order to exit immediately.
   */
  protected final synchronized void signalled() {
    if (stored.signalledAt() == null && !stored.phase().terminal()) {
      keep(stored.signalled(Instant.now()));
    }
  }

  /** Checks the task's sockets until {@code over} holds; false if the task ends before. */
  protected final boolean awaitSockets(int pid, Duration pause, Predicate<TaskSockets> over) {
    return awaitSockets(pid, pause, over, () -> false);
  }

  /** {@code giveUp}: whether to stop waiting while the sockets cannot be read. */
  private boolean awaitSockets(
      int pid, Duration pause, Predicate<TaskSockets> over, BooleanSupplier giveUp) {
    boolean logged = false;
    do {
      try {
        if (over.test(TaskSockets.of(pid))) {
          return true;
        }
      } catch (IOException e) {
        if (stored.hasProcessExited() || giveUp.getAsBoolean()) {
          return false; // others report an exit
        }
        if (!logged && !(e instanceof NoSuchFileException)) { // an exiting process has no tables
          logged = true;
          LOG.warn("task {}: cannot read its sockets, will retry: {}", task().id(), messageOf(e));
        }
      }
    } while (outlasts(pause));
    return false;
  }

  /** Waits for that time; false if the task is ending before. */
  private boolean outlasts(Duration pause) {
    try {
      return !changed.await(pause, this::isEnding);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Whether the task ends within that time. The caller must not hold the task's lock. */
  protected final boolean endsWithin(Duration time) throws InterruptedException {
    return changed.await(time, () -> stored.phase().terminal());
  }

  /** Reports on which of its published ports the starting task listens, if that has changed. */
  public final synchronized void reportPorts(int pid, Readiness readiness, TaskSockets now) {
    List<String> open = readiness.news(now, stored.openPorts());
    if (stored.phase() == Phase.STARTING && open != null) {
      change(stored.opening(pid, open));
    }
  }

  public final synchronized void running(int pid) {
    if (stored.phase() == Phase.STARTING && !stopping) {
      change(stored.running(pid));
    }
  }

  /** Keeps a step and reports it, unless the task has ended before. */
  protected final synchronized void change(StoredTask next) {
    if (stored.phase().terminal()) {
      return;
    }
    save(next);
    if (next.phase().terminal()) {
      beforeEndIsReported();
    }
    report();
  }

  /**
   * Reports a step without writing it to disk, unless the task has ended before. For steps that a
   * restarted daemon takes again, or whose traces it finds.
   */
  protected final synchronized void advance(StoredTask next) {
    if (!stored.phase().terminal()) {
      stored = next;
      report();
    }
  }

  private void report() {
    status = stored.status();
    listener.onStatus(stored.task().id(), status);
    changed.signal();
  }

  /** Frees what the next task may want as soon as it hears of this one's end. */
  protected void beforeEndIsReported() {}

  /** Keeps what nobody has to hear of. */
  protected final synchronized void keep(StoredTask next) {
    save(next);
    status = next.status();
  }

  private void save(StoredTask next) {
    stored = next;
    try {
      write(next);
    } catch (IOException e) {
      LOG.error("cannot save the state of task {} to disk: {}", next.task().id(), e.toString());
    }
  }

  protected abstract void write(StoredTask task) throws IOException;

  public static String messageOf(IOException e) {
    if (e instanceof NoSuchFileException missing) {
      return missing.getFile() + ": no such file or directory";
    }
    return e.getMessage() == null ? e.toString() : e.getMessage();
  }
}
