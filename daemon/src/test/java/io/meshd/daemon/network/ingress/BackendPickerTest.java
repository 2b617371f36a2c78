package io.meshd.daemon.network.ingress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.dataplane.lb.MaglevTable;
import io.meshd.dataplane.lb.SlowStart;
import io.meshd.dataplane.sys.Errno;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackendPickerTest {
  private static final Balancing BY_CLIENT = new Balancing(true, false, 0, true);
  private static final Balancing LOCAL_FIRST = new Balancing(false, true, 0, true);

  private final BackendPool pool = new BackendPool();
  private final long now = System.nanoTime();

  @Test
  void sharesFollowWeights() {
    pool.replace(
        List.of(of("a", 300, false), of("b", 100, false), of("c", 0, false)), Balancing.DEFAULT);
    assertEquals(Map.of("a", 300, "b", 100), chosen(400));
  }

  @Test
  void turnsAreSpreadOverRound() {
    assertEquals(
        List.of(0, 0, 1, 0),
        IntStream.of(BackendPicker.dealTurns(new int[] {300, 100})).boxed().toList());
    assertEquals(3, BackendPicker.dealTurns(new int[] {7, 7, 7}).length);
    assertTrue(BackendPicker.dealTurns(new int[] {9999, 10_000, 1}).length <= 2050);
  }

  @Test
  void backendWithWeightZeroIsNeverChosen() {
    pool.replace(List.of(of("a", 0, false)), Balancing.DEFAULT);
    assertEquals(0, pool.size());
    assertNull(pool.choose(List.of(), 0, now));
  }

  @Test
  void choosesFewerConnectionsForWeight() {
    pool.replace(List.of(of("a", 200, false), of("b", 100, false)), Balancing.DEFAULT);
    List<BackendHealth> opened = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      BackendHealth load = Objects.requireNonNull(pool.choose(List.of(), 0, now));
      load.opened();
      opened.add(load);
    }
    long ofA = opened.stream().filter(load -> load.backend().taskId().equals("a")).count();
    assertTrue(Math.abs(ofA - 200) <= 5, ofA + " of 300");
  }

  @Test
  void prefersLocalBackendsWhileTheyAnswer() {
    pool.replace(List.of(of("here", 100, true), of("there", 100, false)), LOCAL_FIRST);
    assertEquals(Map.of("here", 20), chosen(20));
    BackendHealth here = Objects.requireNonNull(pool.choose(List.of(), 0, now));
    here.failed(Errno.ECONNREFUSED, now);
    assertEquals(Map.of("there", 20), chosen(20));
    here.answered();
    assertEquals(Map.of("here", 20), chosen(20));
  }

  @Test
  void prefersThisNodeThenItsSiteThenOthers() {
    pool.replace(
        List.of(of("here", 100, true), of("near", 100, false), of("far", 100, false)),
        new Balancing(false, true, Set.of("here", "near"), 0, true));
    for (String task : List.of("here", "near", "far")) {
      assertEquals(Map.of(task, 20), chosen(20));
      assertEquals(task, Objects.requireNonNull(pool.previewChoice(0, now)).backend().taskId());
      Objects.requireNonNull(pool.choose(List.of(), 0, now)).failed(Errno.ECONNREFUSED, now);
    }
  }

  @Test
  void clientMovesOnlyWhenItsBackendIsRemoved() {
    List<Backend> ten = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      ten.add(of("task" + i, 100, false));
    }
    pool.replace(ten, BY_CLIENT);
    Map<Integer, String> before = byClient();
    assertEquals(before, byClient());
    pool.replace(ten.subList(1, 10), BY_CLIENT);
    Map<Integer, String> after = byClient();
    long others = before.values().stream().filter(id -> !id.equals("task0")).count();
    long moved =
        before.entrySet().stream()
            .filter(e -> !e.getValue().equals("task0"))
            .filter(e -> !e.getValue().equals(after.get(e.getKey())))
            .count();
    assertTrue(moved * 100 <= others, moved + " of " + others + " moved");
  }

  @Test
  void clientReturnsWhenItsFailedBackendRecovers() {
    pool.replace(List.of(of("a", 100, false), of("b", 100, false)), BY_CLIENT);
    BackendHealth first = Objects.requireNonNull(pool.choose(List.of(), 42, now));
    first.failed(Errno.ECONNREFUSED, now);
    BackendHealth second = Objects.requireNonNull(pool.choose(List.of(), 42, now));
    assertTrue(first != second);
    assertEquals(first, pool.choose(List.of(), 42, now + TimeUnit.SECONDS.toNanos(1)));
  }

  @Test
  void lastBackendIsTriedOnceAlthoughItFailed() {
    pool.replace(List.of(of("a", 100, false)), Balancing.DEFAULT);
    BackendHealth only = Objects.requireNonNull(pool.choose(List.of(), 0, now));
    assertTrue(only.failed(Errno.ECONNREFUSED, now));
    assertEquals(only, pool.choose(List.of(), 0, now));
    assertNull(pool.choose(List.of(only), 0, now));
  }

  @Test
  void simultaneousFailuresCountOnceAndLaterOnesDoubleTheDelay() {
    BackendHealth load = new BackendHealth(of("a", 100, false));
    long at = now;
    for (long millis : new long[] {1000, 2000, 4000, 8000, 8000}) {
      assertTrue(load.failed(Errno.ECONNREFUSED, at));
      assertEquals(false, load.failed(Errno.ECONNREFUSED, at));
      assertTrue(load.ejected(at + TimeUnit.MILLISECONDS.toNanos(millis - 1)));
      at += TimeUnit.MILLISECONDS.toNanos(millis);
      assertEquals(false, load.ejected(at));
    }
  }

  @Test
  void slowStartGrowsShareLinearly() {
    long slowStart = TimeUnit.SECONDS.toNanos(100);
    long readySince = System.currentTimeMillis();
    assertEquals(0.1, SlowStart.share(0, 100_000), 1e-9);
    assertEquals(0.5, SlowStart.share(50_000, 100_000), 1e-9);
    assertEquals(1, SlowStart.share(200_000, 100_000), 1e-9);
    assertEquals(1, SlowStart.share(-1_000_000, 100_000), 1e-9);
    Backend old = TestPorts.backend("old", "10.0.0.3", 80, 100, false, 0);
    Backend begun = TestPorts.backend("new", "10.0.0.2", 80, 100, false, readySince);
    pool.replace(List.of(old, begun), new Balancing(false, false, slowStart, true));
    int share = chosen(1000).getOrDefault("new", 0);
    assertTrue(share > 20 && share < 200, share + " of 1000 to the new one");
  }

  @Test
  void updatedBackendKeepsItsConnectionCount() {
    pool.replace(List.of(of("a", 100, false)), Balancing.DEFAULT);
    Objects.requireNonNull(pool.choose(List.of(), 0, now)).opened();
    pool.replace(List.of(of("a", 50, true)), Balancing.DEFAULT);
    assertEquals(1, Objects.requireNonNull(pool.choose(List.of(), 0, now)).openConnections());
  }

  private Map<Integer, String> byClient() {
    Map<Integer, String> chosen = new HashMap<>();
    for (int client = 0; client < 10_000; client++) {
      BackendHealth load = pool.choose(List.of(), MaglevTable.hash(client), now);
      chosen.put(client, Objects.requireNonNull(load).backend().taskId());
    }
    return chosen;
  }

  private Map<String, Integer> chosen(int times) {
    Map<String, Integer> counts = new TreeMap<>();
    for (int i = 0; i < times; i++) {
      BackendHealth load = Objects.requireNonNull(pool.choose(List.of(), 0, now));
      counts.merge(load.backend().taskId(), 1, Integer::sum);
    }
    return counts;
  }

  private static Backend of(String id, int weight, boolean local) {
    return TestPorts.backend(
        id, "10.0.0." + (2 + Math.floorMod(id.hashCode(), 200)), 80, weight, local, 0);
  }
}
