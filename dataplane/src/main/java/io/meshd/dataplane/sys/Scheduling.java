package io.meshd.dataplane.sys;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets how the kernel schedules the calling thread (sched(7)): as an ordinary thread, or before all
 * ordinary ones ({@code SCHED_RR} at its lowest priority; needs CAP_SYS_NICE or RLIMIT_RTPRIO).
 * Threads that it starts are ordinary.
 */
public final class Scheduling {
  private static final int CLOCK_THREAD_CPUTIME_ID = 3;
  private static final int SCHED_OTHER = 0;
  private static final int SCHED_RR = 2;
  private static final int SCHED_RESET_ON_FORK = 0x40000000;
  private static final String SESSION_NICE = "-5";

  private static final Logger LOG = LoggerFactory.getLogger(Scheduling.class);

  private Scheduling() {}

  /**
   * Gives the process three times the CPU time of another session when all CPUs are busy. The
   * kernel shares them out by session (autogroups in sched(7)), so with nine busy tasks on the
   * node, the loops that forward the traffic of all tasks would get a tenth. Tasks have sessions of
   * their own. A larger share costs throughput, because loops that run at once find fewer events
   * each time. In a service of systemd, CPUWeight= counts instead.
   */
  public static void enlargeSessionShare() {
    try {
      Files.writeString(Path.of("/proc/self/autogroup"), SESSION_NICE);
    } catch (IOException e) {
      LOG.debug("cannot raise the session's CPU priority (autogroup): {}", e.getMessage());
    }
  }

  /** Returns a clock of the CPU time that its calling thread has used, in nanoseconds. */
  static LongSupplier cpuTime() {
    MemorySegment time = Arena.ofAuto().allocate(2 * Long.BYTES, Long.BYTES);
    return () -> {
      Libc.clockGettime(CLOCK_THREAD_CPUTIME_ID, time);
      return time.get(JAVA_LONG, 0) * 1_000_000_000 + time.get(JAVA_LONG, Long.BYTES);
    };
  }

  /** Returns whether the thread is realtime now; without permission it is not. */
  public static boolean realtime(boolean realtime) {
    int result = realtime ? first() : ordinary();
    if (result == 0) {
      return realtime;
    }
    LOG.debug(
        "cannot change the scheduling priority of thread {} (needs CAP_SYS_NICE): {}",
        Thread.currentThread().getName(),
        Libc.strerror(-result));
    return !realtime;
  }

  /** Runs the thread before ordinary ones. Returns 0, or {@code -errno} with nothing changed. */
  public static int first() {
    return set(SCHED_RR | SCHED_RESET_ON_FORK, 1);
  }

  /** Returns 0, or {@code -errno} with nothing changed. */
  static int ordinary() {
    return set(SCHED_OTHER, 0);
  }

  private static int set(int policy, int priority) {
    try (Arena arena = Arena.ofConfined()) {
      return Libc.schedSetscheduler(0, policy, arena.allocateFrom(JAVA_INT, priority));
    }
  }
}
