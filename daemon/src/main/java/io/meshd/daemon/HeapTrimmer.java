package io.meshd.daemon;

import io.meshd.dataplane.sys.PeriodicCheck;

/**
 * Keeps the heap in proportion to what is live. The serial collector enlarges the old generation up
 * to the heap's ceiling before it collects it, so garbage would in time take half of the machine's
 * memory. This collects as soon as the heap in use is twice what the last collection left.
 */
final class HeapTrimmer {
  /** Below this, a collection's pause costs more than the memory that it frees. */
  private static final long FLOOR_BYTES = 144L << 20;

  private long live;

  /** Checks once a second, until the process exits. */
  static void start() {
    var _ = PeriodicCheck.startLast(new HeapTrimmer()::check);
  }

  void check() {
    live = Math.min(live, used()); // the JVM may have collected by itself
    if (used() > Math.max(FLOOR_BYTES, 2 * live)) {
      System.gc();
      live = used();
    }
  }

  private static long used() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
