package io.meshd.daemon.raft;

import io.atomix.utils.concurrent.Scheduled;
import io.atomix.utils.concurrent.SingleThreadContext;
import io.atomix.utils.concurrent.ThreadContext;
import io.meshd.dataplane.sys.thread.AlignedSleep;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Atomix' server thread with cheaper periodic tasks, such as heartbeats. Those of one interval run
 * at the same moment, so that an idle manager wakes once for all of them. While this manager has no
 * others to send heartbeats to, they run once a second.
 */
final class RaftThread implements ThreadContext {
  private static final Duration ALONE_INTERVAL = Duration.ofSeconds(1);

  private final ThreadContext thread;
  private final TaskGuard guard;
  private final Runnable afterPeriodic;
  private final ScheduledThreadPoolExecutor timers;
  private final Set<Periodic> tasks = ConcurrentHashMap.newKeySet();
  private volatile boolean alone;

  /**
   * @param thread Atomix' own
   * @param afterPeriodic runs after each periodic task
   */
  RaftThread(ThreadContext thread, TaskGuard guard, Runnable afterPeriodic) {
    guard.install(thread);
    this.guard = guard;
    this.afterPeriodic = afterPeriodic;
    this.thread = thread;
    this.timers =
        (ScheduledThreadPoolExecutor)
            AtomixInternals.get(
                AtomixInternals.field(SingleThreadContext.class, "executor"), thread);
    // Makes the thread forget a cancelled task at once, and not wake when it would have been due. A
    // follower cancels its election timer at every message of the leader.
    timers.setRemoveOnCancelPolicy(true);
  }

  /**
   * Whether this manager leads without other members. The value is false before another manager
   * learns that it is a member, but may stay true for a second after this manager has ceased to
   * lead.
   */
  boolean isAlone() {
    return alone;
  }

  /** Sets whether this manager leads without other members. */
  void setAlone(boolean now) {
    boolean before = alone;
    alone = now;
    if (before && !now) {
      tasks.forEach(Periodic::plan);
    }
  }

  private final class Periodic implements Scheduled {
    private final Duration interval;
    private final Runnable task;
    private boolean cancelled;
    private @Nullable ScheduledFuture<?> next;

    Periodic(Duration interval, Runnable task) {
      this.interval = interval;
      this.task = task;
    }

    private void run() {
      plan();
      task.run();
      afterPeriodic.run();
    }

    synchronized void plan() {
      Duration pause = alone && interval.compareTo(ALONE_INTERVAL) < 0 ? ALONE_INTERVAL : interval;
      start(AlignedSleep.untilTick(pause));
    }

    synchronized void start(Duration delay) {
      if (next != null) {
        next.cancel(false);
      }
      if (cancelled) {
        return;
      }
      try {
        // Atomix would round the delay to milliseconds, and so wake for each task by itself.
        next = timers.schedule(guard.repeated(this::run), delay.toNanos(), TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException _) {
        cancelled = true; // the server was closed at this moment
      }
    }

    @Override
    public synchronized void cancel() {
      cancelled = true;
      tasks.remove(this);
      if (next != null) {
        next.cancel(false);
      }
    }
  }

  @Override
  public Scheduled schedule(Duration delay, Duration interval, Runnable task) {
    Periodic periodic = new Periodic(interval, task);
    tasks.add(periodic);
    periodic.start(delay);
    return periodic;
  }

  @Override
  public Scheduled schedule(Duration delay, Runnable task) {
    return thread.schedule(delay, guard.once(task));
  }

  @Override
  public void execute(Runnable task) {
    thread.execute(task);
  }

  @Override
  public boolean isCurrentContext() {
    return thread.isCurrentContext();
  }

  @Override
  public void checkThread() {
    thread.checkThread();
  }

  @Override
  public boolean isBlocked() {
    return thread.isBlocked();
  }

  @Override
  public void block() {
    thread.block();
  }

  @Override
  public void unblock() {
    thread.unblock();
  }

  @Override
  public void close() {
    thread.close();
  }
}
