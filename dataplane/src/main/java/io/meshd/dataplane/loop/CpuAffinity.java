package io.meshd.dataplane.loop;

import io.meshd.dataplane.sys.thread.CpuSet;
import java.time.Duration;

/**
 * Binds a loop to the CPU that its frames come from, because it wakes up sooner there. On the
 * sender's CPU this is a thread switch. On another one it takes an interrupt, which may first have
 * to wake the CPU; in a virtual machine that is most of a round trip.
 *
 * <p>Used by its loop only.
 */
final class CpuAffinity {
  /** Wake-ups from one other CPU, and from no third, before a bound loop moves there. */
  static final int WAKES_TO_MOVE = 8;

  static final long SHORTEST_STAY = Duration.ofMillis(10).toNanos();

  private static final int NONE = -1;

  private final CpuSet cpus = new CpuSet();
  private boolean bound;
  private int candidate = NONE;
  private int wakes;
  private long movedAt;

  /** Counts a wake-up by frames from this CPU. */
  void woken(int cpu, long now) {
    if (cpu == cpus.current()) {
      return; // responses to frames that the loop delivers come from its own CPU
    }
    // Unbound loops that wake each other keep swapping CPUs, so any one will do at first.
    if (bound && cpu != candidate) {
      candidate = cpu;
      wakes = 1;
    } else if (++wakes >= WAKES_TO_MOVE && (!bound || now - movedAt >= SHORTEST_STAY)) {
      candidate = NONE;
      wakes = 0;
      if (cpus.bind(cpu)) {
        bound = true;
        movedAt = now;
      }
    }
  }

  /** Lets the loop run on any CPU. */
  void release() {
    if (bound) {
      bound = false;
      cpus.release();
    }
  }
}
