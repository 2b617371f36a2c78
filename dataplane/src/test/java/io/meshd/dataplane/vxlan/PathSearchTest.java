package io.meshd.dataplane.vxlan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.PathTiming;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Runs the search on simulated paths, in virtual time. */
class PathSearchTest {
  private static final long SECOND = 1_000_000_000L;

  /** MTU of the simulated path; 0: no answer at all. */
  private int carries = 1500;

  /** Whether a router reports that a probe was too big. */
  private boolean routersReport = true;

  /** One in this many probes is lost; 0: none. */
  private int lossOneIn;

  private long now;
  private int sent;
  private final SplittableRandom random = new SplittableRandom(7);
  private final PathSearch search = new PathSearch(PathTiming.DEFAULT, random, now);

  /** The smallest MTU that was known after any answer. */
  private int smallest = PathSearch.MOST;

  private void run(long seconds) {
    runUntil(now + seconds * SECOND);
  }

  private void runUntil(long end) {
    while (now < end) {
      int size = search.due(now);
      if (size == 0) {
        now += SECOND / 10;
        continue;
      }
      sent++;
      boolean lost = lossOneIn != 0 && random.nextInt(lossOneIn) == 0;
      if (carries == 0 || lost) {
        continue;
      }
      now += SECOND / 1000;
      if (size <= carries) {
        search.answered(now);
        smallest = Math.min(smallest, search.known());
      } else if (routersReport) {
        search.tooBig(carries, now);
      }
    }
  }

  @Test
  void hurryConfirmsTheKnownSizeDuringASearchForALargerOne() {
    carries = 1400;
    routersReport = false;
    run(60);
    search.hurry(now);
    run(2);
    assertTrue(search.waits() && !search.isSettled());

    search.hurry(now);
    assertEquals(1400, search.recheck(now));
    assertEquals(0, search.recheck(now));
    run(1);
    assertEquals(1400, search.recheck(now), "the first probe was lost");
    search.rechecked(1400, now);
    assertEquals(now, search.confirmedAt());
    run(1);
    assertEquals(0, search.recheck(now));
    assertEquals(1400, search.known());
  }

  @Test
  void findsAnyMtuThatARouterReports() {
    for (carries = PathSearch.LEAST; carries <= PathSearch.MOST; carries += 7) {
      PathSearch fresh = new PathSearch(PathTiming.DEFAULT, random, now);
      for (int i = 0; i < 40; i++) {
        int size = fresh.due(now);
        if (size == 0) {
          break;
        }
        if (size <= carries) {
          fresh.answered(now);
        } else {
          fresh.tooBig(carries, now);
        }
      }
      assertEquals(carries, fresh.known());
    }
  }

  /** RFC 8899 section 5.1.1: an answer may take as long on a slow path. */
  @Test
  void waitsASecondForAnAnswer() {
    int size = search.due(now);
    assertEquals(0, search.due(now + SECOND - 1));
    assertEquals(size, search.due(now + SECOND), "the probe again");
  }

  @Test
  void hurryConfirmsAtOnce() {
    run(5);
    long before = search.confirmedAt();
    search.hurry(now);
    run(1);
    assertTrue(search.confirmedAt() > before);
    carries = 1400;
    search.hurry(now);
    run(4);
    assertEquals(1400, search.known());
    carries = 1500;
    search.hurry(now);
    run(4);
    assertEquals(1500, search.known());
    carries = 0;
    long silent = now;
    search.hurry(now);
    run(60);
    assertEquals(1500, search.known());
    assertTrue(search.confirmedAt() <= silent);
    search.hurry(now);
    carries = 1500;
    run(2);
    assertTrue(search.confirmedAt() > silent);
  }

  @Test
  void findsNearlyAnyMtuWithoutIcmp() {
    routersReport = false;
    for (int size = 1200; size <= PathSearch.MOST; size += 37) {
      carries = size;
      run(400); // covers a search for a larger MTU from any state
      run(400);
      int gap = size < 1500 ? 8 : 64;
      assertTrue(
          search.known() <= size && search.known() > size - gap, size + " " + search.known());
    }
  }

  @Test
  void findsCommonMtusExactly() {
    routersReport = false;
    for (int size : new int[] {1280, 1400, 1420, 1450, 1460, 1492, 1500, 8900, 9000}) {
      carries = size;
      run(800);
      assertEquals(size, search.known());
    }
  }

  @Test
  void threeProbesFindAnOrdinaryMtu() {
    run(1);
    assertEquals(1500, search.known());
    assertEquals(3, sent, "1200, 1500, and 9000 which the interface refuses");
  }

  @Test
  void probesAFewTimesAMinute() {
    run(60);
    int before = sent;
    run(3600);
    assertTrue(sent - before < 5 * 60, "an hour: " + (sent - before));
    routersReport = false;
    carries = 1386;
    run(60);
    int found = sent;
    run(3600);
    assertTrue(sent - found < 10 * 60, "a small MTU without ICMP: " + (sent - found));
  }

  @Test
  void noticesASmallerMtuWithinHalfAMinute() {
    run(10);
    routersReport = false;
    carries = 1400;
    run(28);
    assertTrue(search.known() <= 1400, "known " + search.known());
    run(10);
    assertEquals(1400, search.known());
  }

  @Test
  void findsALargerMtuAtTheNextSearch() {
    carries = 1400;
    run(10);
    carries = 1500;
    run(330);
    assertEquals(1500, search.known());
  }

  @Test
  void goneVtepIsProbedRarelyAndKeepsItsMtu() {
    carries = 1400;
    run(10);
    carries = 0;
    run(600);
    int before = sent;
    run(3600);
    assertTrue(sent - before <= 7 * 60, "an hour: " + (sent - before));
    assertEquals(1400, search.known());
    carries = 1400;
    for (int i = 0; i < 70; i++) {
      run(1);
      assertEquals(1400, search.known(), "never smaller, not even briefly");
    }
  }

  @Test
  void outageDuringConfirmationKeepsTheMtu() {
    run(10);
    smallest = PathSearch.MOST;
    for (int tenths = 1; tenths < 100; tenths++) {
      carries = 0;
      search.hurry(now);
      runUntil(now + tenths * SECOND / 10);
      carries = 1500;
      run(10);
      assertEquals(1500, smallest, "after " + tenths + " tenths of a second");
    }
  }

  @Test
  void packetLossChangesTheMtuOnlyBriefly() {
    lossOneIn = 10;
    run(30);
    int wrong = 0;
    for (int i = 0; i < 3600; i++) {
      run(1);
      wrong += search.known() == 1500 ? 0 : 1;
    }
    assertTrue(wrong < 36, "seconds of an hour: " + wrong);
  }

  @Test
  void ignoresNonsenseFromRouters() {
    run(10);
    for (int i = 0; i < 10_000; i++) {
      if (search.due(now) != 0) {
        search.tooBig(random.nextInt(3000) - 500, now);
        assertTrue(search.known() == 0 || search.known() >= 576, () -> "MTU " + search.known());
      }
      now += SECOND / 10;
    }
    routersReport = false;
    run(400);
    assertEquals(1500, search.known());
  }
}
