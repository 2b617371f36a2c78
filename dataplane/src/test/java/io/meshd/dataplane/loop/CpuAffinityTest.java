package io.meshd.dataplane.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class CpuAffinityTest {
  private static final int ANY = -1;
  private static final long LITTLE = Duration.ofNanos(10_000).toNanos();
  private static final long BETWEEN = Duration.ofNanos(100_000).toNanos();

  private final List<Integer> bindings = new ArrayList<>();
  private int forbidden = ANY;
  private long now;

  private int current = 5;

  private final CpuAffinity affinity =
      new CpuAffinity(
          new CpuAffinity.Binding() {
            @Override
            public int current() {
              return current;
            }

            @Override
            public boolean bind(int processor) {
              if (processor == forbidden) {
                return false;
              }
              current = processor;
              bindings.add(processor);
              return true;
            }

            @Override
            public void release() {
              bindings.add(ANY);
            }
          });

  @BeforeEach
  void makeRealtime() {
    affinity.realtime(true);
    pass(CpuAffinity.BUSY_TIME);
  }

  @Test
  void movesToProcessorThatWakesItOften() {
    woken(1, CpuAffinity.WAKES_TO_MOVE - 1);
    assertEquals(List.of(), bindings);
    woken(1, 1);
    assertEquals(List.of(1), bindings);
    woken(1, 100);
    assertEquals(List.of(1), bindings);
  }

  @Test
  void staysWhileTwoOthersWakeItInTurn() {
    woken(0, CpuAffinity.WAKES_TO_MOVE);
    for (int i = 0; i < 100; i++) {
      woken(1 + i % 2, CpuAffinity.WAKES_TO_MOVE - 1);
    }
    assertEquals(List.of(0), bindings);
  }

  @Test
  void wakeUpsFromOwnProcessorDoNotCount() {
    for (int i = 0; i < CpuAffinity.WAKES_TO_MOVE; i++) {
      woken(5, 1);
      woken(1, 1);
    }
    assertEquals(List.of(1), bindings);
    pass(CpuAffinity.SHORTEST_STAY);
    for (int i = 0; i < CpuAffinity.WAKES_TO_MOVE; i++) {
      woken(1, 1);
      woken(2, 1);
    }
    assertEquals(List.of(1, 2), bindings);
  }

  @Test
  void staysForShortestStay() {
    woken(0, CpuAffinity.WAKES_TO_MOVE);
    woken(1, CpuAffinity.WAKES_TO_MOVE);
    assertEquals(List.of(0), bindings);
    pass(CpuAffinity.SHORTEST_STAY);
    woken(1, 1);
    assertEquals(List.of(0, 1), bindings);
  }

  @Test
  void busyLoopIsReleasedForAWhile() {
    woken(1, CpuAffinity.WAKES_TO_MOVE);
    long window = CpuAffinity.WINDOW.toNanos();
    work(1, window / 2);
    work(1, window / 2);
    assertEquals(List.of(1, ANY), bindings);
    pass(CpuAffinity.BUSY_TIME.dividedBy(2));
    current = 5;
    woken(1, 2 * CpuAffinity.WAKES_TO_MOVE);
    assertEquals(List.of(1, ANY), bindings);
    pass(CpuAffinity.BUSY_TIME.dividedBy(2));
    woken(1, CpuAffinity.WAKES_TO_MOVE);
    assertEquals(List.of(1, ANY, 1), bindings);
  }

  @Test
  void loopThatFallsBehindIsReleased() {
    woken(1, CpuAffinity.WAKES_TO_MOVE);
    affinity.releaseBusy(now);
    affinity.releaseBusy(now);
    assertEquals(List.of(1, ANY), bindings);
    current = 5;
    woken(1, CpuAffinity.WAKES_TO_MOVE);
    assertEquals(List.of(1, ANY), bindings);
  }

  @Test
  void ordinaryLoopIsNotBound() {
    woken(1, CpuAffinity.WAKES_TO_MOVE);
    affinity.realtime(false);
    woken(1, 100);
    assertEquals(List.of(1, ANY), bindings);
    affinity.realtime(true);
    pass(CpuAffinity.SHORTEST_STAY);
    current = 5;
    woken(1, CpuAffinity.WAKES_TO_MOVE);
    assertEquals(List.of(1, ANY, 1), bindings);
  }

  @Test
  void forbiddenProcessorChangesNothing() {
    forbidden = 3;
    woken(1, CpuAffinity.WAKES_TO_MOVE);
    pass(CpuAffinity.SHORTEST_STAY);
    woken(3, 100);
    woken(1, 100);
    assertEquals(List.of(1), bindings);
  }

  private void woken(int processor, int times) {
    for (int i = 0; i < times; i++) {
      now += BETWEEN;
      work(processor, LITTLE);
    }
  }

  private void work(int processor, long nanos) {
    affinity.woken(processor, now, now + nanos);
    now += nanos;
  }

  private void pass(Duration time) {
    now += time.toNanos();
  }
}
