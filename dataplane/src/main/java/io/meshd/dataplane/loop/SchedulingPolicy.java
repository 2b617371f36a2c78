package io.meshd.dataplane.loop;

import io.meshd.dataplane.switching.ConcurrencyCounter;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Decides how a loop that forwards traffic is scheduled; {@link LoopScheduler} applies that.
 *
 * <p>A loop that preempts its senders has the lowest latency, but wakes up for every frame, which
 * costs more than forwarding it. A loop that waits until they sleep finds a batch. So the load of
 * each {@link #WINDOW} selects a mode:
 *
 * <pre>
 * mode    load                                  data loop                     proxy loop
 * LIGHT   all loops use under a third of a CPU  SCHED_RR on the sender's CPU  SCHED_OTHER
 * STREAM  more than that                        SCHED_RR on any CPU           SCHED_OTHER
 * BATCH   concurrent flows, or overload         SCHED_BATCH                   SCHED_BATCH
 * </pre>
 *
 * <p>{@link ConcurrencyCounter} says what is concurrent. A loop is overloaded if it works most of
 * the time, or if all loops do so on all CPUs; as a realtime thread it would starve the tasks.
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

  private static final int CONCURRENT_PER_WINDOW = 50;
  private static final int BATCH_CPU_PERCENT = 10;
  private static final int LIGHT_PERCENT = 33;
  private static final int OVERLOAD_PERCENT = 80;

  private final LongSupplier cpuTime;
  private final LongAdder allWorked;
  private final int cpus;
  private long streamUntil;
  private long batchUntil;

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
    streamUntil = now;
    batchUntil = now;
    start = now;
    allWorkedBefore = allWorked.sum();
  }

  Mode mode(long now) {
    if (now - batchUntil < 0) {
      return Mode.BATCH;
    }
    return now - streamUntil < 0 ? Mode.STREAM : Mode.LIGHT;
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
    boolean overloaded = Math.max(own, all / cpus) > OVERLOAD_PERCENT;
    boolean manyFlows = concurrent * WINDOW / (now - start) >= CONCURRENT_PER_WINDOW;
    if (Math.max(own, all) > LIGHT_PERCENT) {
      streamUntil = now + HOLD;
    }
    if ((manyFlows || overloaded) && cpu >= BATCH_CPU_PERCENT) {
      batchUntil = now + HOLD;
    }
    start = now;
    worked = 0;
    concurrent = 0;
    allWorkedBefore = allWorkedNow;
    cpuTimeBefore = cpuTimeNow;
  }
}
