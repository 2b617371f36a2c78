package io.meshd.daemon.network.ingress;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which loop proxies a connection.
 *
 * <p>Waking a loop costs more than relaying a request, and one loop with all connections wakes up
 * less often than several with a few. So the first connections all go to the first loop. A
 * connection leaves it when it becomes bulk, because requests would wait for its turns, and others
 * leave when the loop is saturated. No connection leaves another loop.
 */
final class LoopPlacement {
  /**
   * The first loop is preferred up to so many connections. More make large batches on several loops
   * too, and beside CPU-hungry tasks several threads get more CPU time than one.
   */
  private static final int COMPACTED = 16;

  /** Of a CPU. */
  static final int SATURATED_PERCENT = 90;

  /** Connections that a loop may have more than the lightest before it hands new ones over. */
  private static final int HYSTERESIS = 4;

  /** What any thread can see of a loop. */
  interface Load {
    /** Number of connections. */
    int size();

    /** Whether it has recently used most of a CPU. */
    boolean isSaturated();

    /** Whether it has recently relayed a bulk stream. */
    boolean hasBulk();
  }

  private LoopPlacement() {}

  /** The loop for a new connection. */
  static <T extends Load> T forNew(List<T> loops, T accepting) {
    T first = loops.getFirst();
    if (first.size() < COMPACTED && isFree(first)) {
      return first;
    }
    T lightest = lightest(loops, LoopPlacement::isFree);
    if (lightest != null && !isFree(accepting)) {
      return lightest;
    }
    if (lightest == null) {
      lightest = lightest(loops, _ -> true);
    }
    int clearlyFewer = accepting.size() - accepting.size() / 8 - HYSTERESIS;
    return lightest != null && lightest.size() < clearlyFewer ? lightest : accepting;
  }

  /** The loop for a connection that is to leave the first one; null if all others are saturated. */
  static <T extends Load> @Nullable T forLeaving(List<T> loops) {
    List<T> others = loops.subList(1, loops.size());
    T free = lightest(others, LoopPlacement::isFree);
    return free != null ? free : lightest(others, loop -> !loop.isSaturated());
  }

  private static boolean isFree(Load loop) {
    return !loop.isSaturated() && !loop.hasBulk();
  }

  private static <T extends Load> @Nullable T lightest(List<T> loops, Predicate<Load> eligible) {
    T lightest = null;
    for (T loop : loops) {
      if ((lightest == null || loop.size() < lightest.size()) && eligible.test(loop)) {
        lightest = loop;
      }
    }
    return lightest;
  }
}
