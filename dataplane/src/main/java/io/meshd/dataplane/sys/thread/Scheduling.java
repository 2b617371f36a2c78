package io.meshd.dataplane.sys.thread;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets how the kernel schedules the calling thread (sched(7)). */
public final class Scheduling {
  private static final int CLOCK_THREAD_CPUTIME_ID = 3;
  static final int SCHED_RESET_ON_FORK = 0x40000000;
  private static final String SESSION_NICE = "-5";

  private static final Logger LOG = LoggerFactory.getLogger(Scheduling.class);

  /** A scheduling policy of the kernel. */
  public enum Policy {
    /** SCHED_OTHER. */
    ORDINARY(0, 0),
    /** SCHED_RR, which runs before all ordinary threads. Needs CAP_SYS_NICE or RLIMIT_RTPRIO. */
    REALTIME(2, 1),
    /** SCHED_RR, before {@link #REALTIME} too. */
    WATCHDOG(2, 2),
    /** SCHED_BATCH: an ordinary thread that preempts no other when it wakes up. */
    BATCH(3, 0);

    private final int number;
    private final int priority;

    Policy(int number, int priority) {
      this.number = number;
      this.priority = priority;
    }
  }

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
  public static LongSupplier cpuTime() {
    MemorySegment time = Arena.ofAuto().allocate(2 * Long.BYTES, Long.BYTES);
    return () -> {
      Libc.clockGettime(CLOCK_THREAD_CPUTIME_ID, time);
      return time.get(JAVA_LONG, 0) * 1_000_000_000 + time.get(JAVA_LONG, Long.BYTES);
    };
  }

  /** Returns 0, or {@code -errno} with nothing changed. */
  public static int set(Policy policy) {
    return set(0, policy);
  }

  /** Whether threads may get a realtime policy. Tries that on one that runs no code meanwhile. */
  public static boolean permitsRealtime() {
    CompletableFuture<Integer> id = new CompletableFuture<>();
    CompletableFuture<Boolean> permitted = new CompletableFuture<>();
    Thread.ofPlatform()
        .daemon()
        .name("realtime-probe")
        .start(
            () -> {
              id.complete(Libc.gettid());
              permitted.join();
            });
    int thread = id.join();
    permitted.complete(set(thread, Policy.REALTIME) == 0 && set(thread, Policy.ORDINARY) == 0);
    return permitted.join();
  }

  static int set(int thread, Policy policy) {
    try (Arena arena = Arena.ofConfined()) {
      int result =
          Libc.schedSetscheduler(
              thread,
              policy.number | SCHED_RESET_ON_FORK,
              arena.allocateFrom(JAVA_INT, policy.priority));
      if (result < 0) {
        LOG.debug(
            "cannot give thread {} the scheduling policy {}: {}",
            thread == 0 ? Thread.currentThread().getName() : thread,
            policy,
            Libc.strerror(-result));
      }
      return result;
    }
  }
}
