package io.meshd.dataplane.sys;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class RealtimePriorityTest {
  private static final int MOST_WAKES = 250;
  private static final Duration WAKES_PERIOD = Duration.ofMillis(10);

  private final List<Boolean> requests = new ArrayList<>();
  private final Queue<Runnable> later = new ArrayDeque<>();
  private final LongAdder allWorked = new LongAdder();
  private boolean allowed = true;
  private long now;
  private long cpu;

  /** How much of its work the loop does, instead of waiting for a processor. */
  private int cpuPercent = 100;

  private final RealtimePriority priority =
      new RealtimePriority(
          new RealtimePriority.Clocks(() -> now, () -> cpu),
          realtime -> {
            requests.add(realtime);
            return realtime && allowed;
          },
          (delay, work) -> {
            assertEquals(RealtimePriority.ORDINARY_TIME, delay);
            later.add(work);
          },
          new RealtimePriority.Wakes(MOST_WAKES, WAKES_PERIOD),
          allWorked,
          2);

  private void pass(Duration time) {
    now += time.toNanos();
  }

  @Test
  void loopThatKeepsUpIsRealtime() {
    priority.makeRealtime();
    for (int i = 0; i < 100; i++) {
      priority.fallsBehind();
      pass(RealtimePriority.LONGEST_WORK);
      priority.staysBehind();
      priority.catchesUp();
      pass(RealtimePriority.LONGEST_WORK);
    }
    assertEquals(List.of(true), requests);
  }

  @Test
  void loopThatFallsBehindIsOrdinaryUntilItCatchesUp() {
    priority.makeRealtime();
    priority.fallsBehind();
    pass(RealtimePriority.LONGEST_WORK.plusNanos(1));
    priority.staysBehind();
    priority.staysBehind();
    assertEquals(List.of(true, false), requests);
    assertEquals(1, later.size());
    later.remove().run();
    assertEquals(List.of(true, false), requests, "a descriptor is still behind");
    priority.catchesUp();
    later.remove().run();
    assertEquals(List.of(true, false, true), requests);
  }

  @Test
  void loopWithoutPermissionAsksOnce() {
    allowed = false;
    priority.makeRealtime();
    priority.fallsBehind();
    pass(RealtimePriority.LONGEST_WORK.plusNanos(1));
    priority.staysBehind();
    wake(Duration.ZERO);
    wake(Duration.ZERO);
    assertEquals(List.of(true), requests);
    assertEquals(0, later.size());
  }

  /** Two descriptors that catch up in turn leave other threads no time either. */
  @Test
  void descriptorThatCatchesUpDoesNotHideOneThatIsBehind() {
    priority.makeRealtime();
    priority.fallsBehind();
    for (int i = 0; i < 3; i++) {
      priority.fallsBehind();
      pass(RealtimePriority.LONGEST_WORK);
      priority.catchesUp();
      priority.staysBehind();
    }
    assertEquals(List.of(true, false), requests);
  }

  @Test
  void loopWokenTooOftenIsOrdinary() {
    priority.makeRealtime();
    wake(WAKES_PERIOD);
    wake(WAKES_PERIOD);
    assertEquals(List.of(true), requests);
    wake(WAKES_PERIOD.dividedBy(2));
    assertEquals(List.of(true, false), requests);
    wake(WAKES_PERIOD.dividedBy(2));
    later.remove().run();
    assertEquals(List.of(true, false, true), requests);
    assertEquals(0, later.size());
  }

  /** Every descriptor is read to its end, but another one is always ready. */
  @Test
  void loopThatWorksNearlyAllTheTimeIsOrdinary() {
    priority.makeRealtime();
    work(100, 80);
    assertEquals(List.of(true), requests);
    work(100, 81);
    assertEquals(List.of(true, false), requests);
    work(100, 100);
    later.remove().run();
    assertEquals(List.of(true, false, true), requests);
    pass(RealtimePriority.ORDINARY_TIME);
    work(50, 100);
    assertEquals(List.of(true, false, true), requests, "the loop works for a short time");
  }

  /** It takes nothing from other threads, and what it carries would wait. */
  @Test
  void ordinaryLoopThatHardlyGetsAProcessorIsRealtime() {
    priority.makeRealtime();
    priority.fallsBehind();
    work(100, 100);
    assertEquals(List.of(true, false), requests);
    cpuPercent = 20;
    work(100, 100);
    assertEquals(List.of(true, false), requests);
    cpuPercent = 19;
    work(100, 100);
    assertEquals(List.of(true, false, true), requests);
    priority.staysBehind();
    assertEquals(List.of(true, false, true), requests, "the time behind begins anew");
  }

  @Test
  void loopsThatTogetherTakeMostOfAllProcessorsAreOrdinary() {
    priority.makeRealtime();
    allWorked.add(RealtimePriority.LONGEST_WORK.toNanos()); // by other loops, on another processor
    work(100, 60);
    assertEquals(List.of(true), requests);
    allWorked.add(RealtimePriority.LONGEST_WORK.toNanos());
    work(100, 61);
    assertEquals(List.of(true, false), requests);
  }

  /** Lets a part of {@link RealtimePriority#LONGEST_WORK} pass, with work in a part of it. */
  private void work(int percent, int busyPercent) {
    for (int i = 0; i < percent; i++) {
      long piece = RealtimePriority.LONGEST_WORK.toNanos() / 100;
      long worked = piece * busyPercent / 100;
      now += piece;
      cpu += worked * cpuPercent / 100;
      priority.worked(now - worked, now);
    }
  }

  private void wake(Duration time) {
    pass(time);
    for (int i = 0; i < MOST_WAKES; i++) {
      priority.wakeUp();
    }
  }

  /** Policies have the numbers of sched(7); field 41 of proc_pid_stat(5) shows them. */
  @Test
  void kernelAppliesPolicy() throws Exception {
    List<String> policies = new ArrayList<>();
    Thread thread =
        Thread.ofPlatform()
            .start(
                () -> {
                  policies.add("" + Scheduling.first());
                  policies.add(policy());
                  policies.add("" + Scheduling.ordinary());
                  policies.add(policy());
                });
    thread.join();
    assertEquals(List.of("0", "2", "0", "0"), policies);
  }

  private static String policy() {
    try {
      String stat = Files.readString(Path.of("/proc/thread-self/stat"));
      return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[38];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
