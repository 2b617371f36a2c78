package io.meshd.daemon.node;

import io.meshd.daemon.state.format.Heap;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.lang.management.ManagementFactory;

/**
 * Keeps the heap in proportion to what is live. The serial collector enlarges the old generation up
 * to the heap's ceiling before it collects it, so garbage would in time take half of the machine's
 * memory. This collects as soon as the heap in use is twice what the last collection left.
 *
 * <p>G1 collects the old generation concurrently, and is spared these long pauses.
 */
public final class HeapTrimmer {
  /** Below this, a collection's pause costs more than the memory that it frees. */
  private static final long FLOOR_BYTES = 144L << 20;

  private long live;

  /** Checks once a second, until the process exits. */
  public static void start() {
    var _ = PeriodicCheck.startLast(new HeapTrimmer()::check);
  }

  void check() {
    live = Math.min(live, Heap.used()); // the JVM may have collected by itself
    if (Heap.used() > Math.max(FLOOR_BYTES, 2 * live) && isSerial()) {
      System.gc();
      live = Heap.used();
    }
  }

  /** Not checked at the start, which the management classes would delay. */
  private static boolean isSerial() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .anyMatch(collector -> collector.getName().equals("MarkSweepCompact"));
  }
}
