package io.meshd.dataplane.loop;

import io.meshd.dataplane.loop.SchedulingPolicy.Mode;
import io.meshd.dataplane.switching.ConcurrencyCounter;
import io.meshd.dataplane.sys.thread.RealtimeWatchdog;
import io.meshd.dataplane.sys.thread.Scheduling;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;

/**
 * Applies {@link SchedulingPolicy} to the thread of one loop. Used by that thread, unless noted.
 */
public final class LoopScheduler {
  private static final LongAdder DATA_LOOPS_WORKED = new LongAdder();

  private final ScheduledExecutorService loop;
  private final boolean realtimeWanted;
  private final SchedulingPolicy policy;
  private final CpuAffinity affinity = new CpuAffinity();
  private final RealtimeWatchdog watchdog = new RealtimeWatchdog();
  private final Runnable pause = this::pause;
  private IntConsumer onWindow = _ -> {};
  private Mode mode = Mode.FOLLOW;
  private boolean realtime;
  private boolean timerSet;
  private boolean pausePlanned;
  private boolean skipPause;

  private LoopScheduler(
      ScheduledExecutorService loop,
      ConcurrencyCounter work,
      boolean realtimeWanted,
      LongAdder worked) {
    this.loop = loop;
    this.realtimeWanted = realtimeWanted;
    int cpus = Runtime.getRuntime().availableProcessors();
    policy = new SchedulingPolicy(work, Scheduling.cpuTime(), worked, cpus, System.nanoTime());
  }

  static LoopScheduler ofDataLoop(ScheduledExecutorService loop, ConcurrencyCounter work) {
    LoopScheduler scheduler = new LoopScheduler(loop, work, true, DATA_LOOPS_WORKED);
    loop.execute(scheduler.watchdog::watchCurrentThread);
    loop.execute(scheduler::apply);
    return scheduler;
  }

  public static LoopScheduler ofProxyLoop(ScheduledExecutorService loop, ConcurrencyCounter work) {
    return new LoopScheduler(loop, work, false, new LongAdder());
  }

  /** Has an action get the percent of a CPU that the loop has used, after each window. */
  public void onWindow(IntConsumer action) {
    onWindow = action;
  }

  /**
   * Counts a turn of the loop, and changes the mode if the policy says so.
   *
   * @param from when the turn began, by {@link System#nanoTime}
   */
  public void turn(long from, long to) {
    watchdog.progress();
    int cpuPercent = policy.turn(from, to);
    if (cpuPercent >= 0) {
      onWindow.accept(cpuPercent);
    }
    update(to);
  }

  /** Tells which CPU the frames of a turn came from. */
  void wokenFrom(int cpu, long now) {
    // An ordinary thread would wait on that CPU until the sender sleeps.
    if (realtime && mode == Mode.FOLLOW) {
      affinity.woken(cpu, now);
    }
  }

  /** Tells that a turn has read all frames of its descriptor. */
  void drained(int frames) {
    if (SchedulingPolicy.pausesAfter(mode, frames) && !pausePlanned) {
      pausePlanned = true;
      loop.execute(pause); // after the other descriptors that are ready
    }
  }

  /**
   * Tells that a turn has left frames to read.
   *
   * @param backlog as {@link SchedulingPolicy#backlog} defines it
   */
  void hasMore(boolean backlog) {
    skipPause = true;
    if (backlog) {
      policy.backlog();
    }
  }

  /**
   * Has the loop restore its policy if the watchdog has changed it, and returns whether it had.
   * Runs on the timer's loop.
   */
  boolean restoreAfterDemotion() {
    boolean demoted = watchdog.takeDemotion();
    if (demoted) {
      loop.execute(this::apply);
    }
    return demoted;
  }

  /** To be called after a data loop has ended. */
  void close() {
    watchdog.close();
  }

  private void pause() {
    if (!skipPause) {
      LockSupport.parkNanos(SchedulingPolicy.PAUSE);
    }
    pausePlanned = false;
    skipPause = false;
  }

  private void update(long now) {
    Mode wanted = policy.mode(now);
    if (wanted != mode) {
      mode = wanted;
      apply();
    }
    // The first frame after the load must not find the loop in BATCH.
    if (mode == Mode.BATCH && !timerSet) {
      timerSet = true;
      var _ = loop.schedule(this::onTimer, SchedulingPolicy.HOLD, TimeUnit.NANOSECONDS);
    }
  }

  private void onTimer() {
    timerSet = false;
    update(System.nanoTime());
  }

  private void apply() {
    affinity.release();
    realtime =
        realtimeWanted && mode != Mode.BATCH && Scheduling.set(Scheduling.Policy.REALTIME) == 0;
    if (!realtime) {
      Scheduling.set(mode == Mode.BATCH ? Scheduling.Policy.BATCH : Scheduling.Policy.ORDINARY);
    }
  }
}
