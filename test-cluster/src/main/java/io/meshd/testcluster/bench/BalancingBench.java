package io.meshd.testcluster.bench;

import io.meshd.dataplane.lb.MaglevTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures the cost of a virtual IP without network devices: a switch with ten backends gets the
 * SYNs of a million connections, and then one more frame of each.
 *
 * <pre>BalancingBench FLOW-TABLE-FILE</pre>
 *
 * <p>Prints figures in the format of {@code test-cluster/bench}, and leaves the file, whose size
 * the script measures.
 */
public final class BalancingBench {
  private static final int FLOWS = 1_000_000;
  private static final int BACKENDS = 10;
  private static final int FIRST_CLIENT = 0x0a010000;
  private static final int WARM_UP = 200_000;

  private BalancingBench() {}

  public static void main(String[] arguments) throws IOException {
    measureMaglev();
    // A first run, in a table of its own, lets the JIT compile the code.
    run(null, WARM_UP, 1 << 18);
    double[] perSecond = run(Path.of(arguments[0]), FLOWS, 1 << 20);
    System.out.printf("value vip new_flows_per_second %.0f%n", perSecond[0]);
    System.out.printf("value vip known_frames_per_second %.0f%n", perSecond[1]);
  }

  private static double[] run(@Nullable Path file, int flows, int capacity) throws IOException {
    try (BalancedSwitch balanced = new BalancedSwitch(BACKENDS, file, capacity)) {
      long begin = System.nanoTime();
      balanced.openFlows(0, flows);
      long opened = System.nanoTime();
      balanced.sendOnFlows(0, flows);
      long end = System.nanoTime();
      return new double[] {flows * 1e9 / (opened - begin), flows * 1e9 / (end - opened)};
    }
  }

  /**
   * Prints how many percent of the other backends' clients move when one of ten backends is
   * removed: the worst of the ten cases.
   */
  private static void measureMaglev() {
    List<MaglevTable.Member> all = new ArrayList<>();
    for (int i = 0; i < BACKENDS; i++) {
      all.add(new MaglevTable.Member("task" + i, 100));
    }
    MaglevTable before = MaglevTable.of(all);
    double worst = 0;
    for (int removed = 0; removed < BACKENDS; removed++) {
      List<MaglevTable.Member> rest = new ArrayList<>(all);
      rest.set(removed, new MaglevTable.Member("task" + removed, 0));
      MaglevTable after = MaglevTable.of(rest);
      int others = 0;
      int moved = 0;
      for (int client = 0; client < FLOWS; client++) {
        long hash = MaglevTable.hash(FIRST_CLIENT + client);
        int was = before.lookup(hash);
        others += was == removed ? 0 : 1;
        moved += was == removed || after.lookup(hash) == was ? 0 : 1;
      }
      worst = Math.max(worst, 100.0 * moved / others);
    }
    System.out.printf("value vip maglev_others_moved_percent %.3f%n", worst);
  }
}
