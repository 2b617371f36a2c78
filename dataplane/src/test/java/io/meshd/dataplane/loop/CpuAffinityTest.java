package io.meshd.dataplane.loop;

import static io.meshd.dataplane.loop.CpuAffinity.SHORTEST_STAY;
import static io.meshd.dataplane.loop.CpuAffinity.WAKES_TO_MOVE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.dataplane.sys.thread.CpuSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Moves the test's own thread. */
class CpuAffinityTest {
  private final CpuSet cpus = new CpuSet();
  private final CpuAffinity affinity = new CpuAffinity();

  @AfterEach
  void release() {
    cpus.release();
  }

  private int cpuAfter(int wakes, int from, long now) {
    for (int i = 0; i < wakes; i++) {
      affinity.woken(from, now);
      affinity.woken(cpus.current(), now);
    }
    return cpus.current();
  }

  @Test
  void bindsLoopThatKeepsSwappingCpusWithItsSender() {
    assumeTrue(cpus.count() > 1, "there is only one CPU");
    int[] two = IntStream.range(0, 1024).filter(cpus::bind).limit(2).toArray();
    for (int wake = 1; wake <= WAKES_TO_MOVE; wake++) {
      cpus.bind(two[1 - wake % 2]);
      affinity.woken(two[wake % 2], 0);
    }
    assertEquals(two[WAKES_TO_MOVE % 2], cpus.current());
  }

  @Test
  void followsSteadySenderUntilReleased() {
    assumeTrue(cpus.count() > 1, "there is only one CPU");
    int[] two = IntStream.range(0, 1024).filter(cpus::bind).limit(2).toArray();
    assertEquals(two[1], cpuAfter(WAKES_TO_MOVE - 1, two[0], 0));
    assertEquals(two[0], cpuAfter(1, two[0], 0));
    assertEquals(two[0], cpuAfter(WAKES_TO_MOVE, two[1], SHORTEST_STAY - 1));
    assertEquals(two[1], cpuAfter(1, two[1], SHORTEST_STAY));
    assertEquals(two[1], cpuAfter(WAKES_TO_MOVE, 5000, 2 * SHORTEST_STAY), "no such CPU");
    affinity.release();
    assertEquals(cpus.count(), new CpuSet().count());
  }
}
