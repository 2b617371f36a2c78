package io.meshd.dataplane.loop;

import io.meshd.dataplane.switching.ConcurrencyCounter;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Decides how a loop that forwards traffic is scheduled; {@link LoopScheduler} applies that.
 *
 * <p>A loop that preempts its senders has the lowest latency, but wakes up for every frame, which
 * costs more than forwarding it. A loop that waits until they sleep finds a batch. So there are
 * three modes:
 *
 * <pre>
 * mode    data loop                                      proxy loop
 * LIGHT   SCHED_RR on the sender's CPU                   SCHED_OTHER
 * STREAM  SCHED_RR on any CPU, with a PAUSE after bursts SCHED_OTHER
 * BATCH   SCHED_BATCH                                    SCHED_BATCH
 * </pre>
 *
 * <p>The load is measured in each {@link #WINDOW}. The first of these that was seen recently
 * selects the mode, which otherwise is LIGHT:
 *
 * <ol>
 *   <li>Overload: BATCH. The loop uses most of a CPU, or all loops most of all CPUs. As a realtime
 *       thread it would starve the tasks.
 *   <li>A {@link #backlog} of large frames: STREAM. Bulk senders do not sleep, so a loop that
 *       waited for them would let a queue grow in front of all other flows.
 *   <li>Concurrent flows, as {@link ConcurrencyCounter} defines them: BATCH.
 *   <li>All loops together use more than a third of a CPU: STREAM.
 * </ol>
 *
 * <p>BATCH is only for a loop that uses a tenth of a CPU. One that uses less has little to save, or
 * is kept waiting by CPU-hungry tasks, and in both cases gets its priority back.
 *
 * <p>Times are those of {@link System#nanoTime}. Used by its loop only.
 */
final class SchedulingPolicy {
  enum Mode {
    LIGHT,
    STREAM,
    BATCH
  }

  static final long WINDOW = Duration.ofMillis(50).toNanos();

  /** How long a mode lasts after the last window that called for it. */
  static final long HOLD = Duration.ofMillis(250).toNanos();

  /** Longer, because a realtime loop rarely has a backlog, so it takes a new queue to find one. */
  static final long BACKLOG_HOLD = Duration.ofSeconds(1).toNanos();

  /** Lets more frames of a stream arrive, as a network card waits before it interrupts. */
  static final long PAUSE = 100_000;

  private static final int CONCURRENT_PER_WINDOW = 50;
  private static final int BATCH_CPU_PERCENT = 10;
  private static final int LIGHT_PERCENT = 33;
  private static final int OVERLOAD_PERCENT = 80;

  private final LongSupplier cpuTime;
  private final LongAdder allWorked;
  private final int cpus;
  private long overloadUntil;
  private long backlogUntil;
  private long concurrentUntil;
  private long busyUntil;

  // The current window.
  private long start;
  private long worked;
  private long concurrent;
  private long allWorkedBefore;
  private long cpuTimeBefore;

  /**
   * @param cpuTime of the loop's thread, which starts at 0
   * @param allWorked shared by all loops: the time of their turns outside BATCH
   */
  SchedulingPolicy(LongSupplier cpuTime, LongAdder allWorked, int cpus, long now) {
    this.cpuTime = cpuTime;
    this.allWorked = allWorked;
    this.cpus = cpus;
    overloadUntil = now;
    backlogUntil = now;
    concurrentUntil = now;
    busyUntil = now;
    start = now;
    allWorkedBefore = allWorked.sum();
  }

  Mode mode(long now) {
    if (now - overloadUntil < 0) {
      return Mode.BATCH;
    }
    if (now - backlogUntil < 0) {
      return Mode.STREAM;
    }
    if (now - concurrentUntil < 0) {
      return Mode.BATCH;
    }
    return now - busyUntil < 0 ? Mode.STREAM : Mode.LIGHT;
  }

  /** Frames that come one at a time, as requests and responses do, cause no pause. */
  static boolean pausesAfter(Mode mode, int frames) {
    return mode == Mode.STREAM && frames > 1;
  }

  /** Tells that a descriptor had another turn's worth of bytes after an unfinished turn. */
  void backlog(long now) {
    backlogUntil = now + BACKLOG_HOLD;
  }

  /** Counts one turn, which includes any time for which the thread was preempted. */
  void turn(long from, long to, int concurrency) {
    worked += to - from;
    concurrent += concurrency;
    if (mode(from) != Mode.BATCH) {
      allWorked.add(to - from);
    }
    if (to - start >= WINDOW) {
      endWindow(to, allWorked.sum(), cpuTime.getAsLong());
    }
  }

  private void endWindow(long now, long allWorkedNow, long cpuTimeNow) {
    long percent = (now - start) / 100;
    long own = worked / percent;
    long all = (allWorkedNow - allWorkedBefore) / percent;
    long cpu = (cpuTimeNow - cpuTimeBefore) / percent;
    boolean overloaded = Math.max(Math.min(own, cpu), all / cpus) > OVERLOAD_PERCENT;
    boolean manyFlows = concurrent * WINDOW / (now - start) >= CONCURRENT_PER_WINDOW;
    if (Math.max(own, all) > LIGHT_PERCENT) {
      busyUntil = now + HOLD;
    }
    if (manyFlows && cpu >= BATCH_CPU_PERCENT) {
      concurrentUntil = now + HOLD;
    }
    if (overloaded && cpu >= BATCH_CPU_PERCENT) {
      overloadUntil = now + HOLD;
    }
    start = now;
    worked = 0;
    concurrent = 0;
    allWorkedBefore = allWorkedNow;
    cpuTimeBefore = cpuTimeNow;
  }
}
