package io.meshd.testcluster.faults;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * Managers keep every acknowledged write through faults. {@code -Dmeshd.rounds=N} runs more rounds,
 * {@code -Dmeshd.seed=S} another schedule, and {@code -Dmeshd.managers=M} another number of
 * managers.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 2, unit = TimeUnit.HOURS) // a hundred rounds take half an hour
class ManagersUnderFaultsTest {
  private static final int ROUNDS =
      Integer.getInteger("meshd.rounds", Boolean.getBoolean("meshd.long") ? 16 : 4);

  /**
   * The first four faults of this seed: a leader that nobody hears, a full disk, the death of all
   * managers at once, a frozen leader.
   */
  private static final long SEED = Long.getLong("meshd.seed", 1823);

  /** Set only where a clock may jump: libfaketime makes every look at the clock cost more. */
  private static final String CLOCK_ENVIRONMENT =
      ROUNDS > 4 || SEED != 1823 ? FaultInjector.FAKE_CLOCK : "";

  private static final int MANAGERS = Integer.getInteger("meshd.managers", 3);
  private static final int NODES = Math.max(3, MANAGERS);
  private static final Duration RECOVERY_LIMIT = Duration.ofSeconds(90);

  private final Cluster cluster =
      Cluster.up(
          ManagersUnderFaultsTest.class,
          "--nodes",
          "" + NODES,
          "--managers",
          "" + MANAGERS,
          "--disk",
          "128",
          "--env",
          CLOCK_ENVIRONMENT);

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void faultsLoseOrReorderNoAcknowledgedWrite() throws Exception {
    List<String> nodes = names(NODES);
    List<String> managers = names(MANAGERS);
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", Writers.NETWORK));
    Writers writers = new Writers(cluster.state());
    Map<String, Double> pauses = new TreeMap<>();
    try (writers) {
      writers.start(managers, 6 / MANAGERS, SEED);
      FaultInjector injector =
          new FaultInjector(
              cluster, managers, nodes, FaultInjector.Fault.MANAGER_FAULTS, () -> {}, SEED);
      awaitWrites(writers, "the beginning");
      writers.longestPause();
      for (int round = 1; round <= ROUNDS; round++) {
        String fault = injector.injectNext().toString();
        long end = System.nanoTime();
        awaitWrites(writers, fault);
        double after = (System.nanoTime() - end) / 1e9;
        double pause = writers.longestPause().toMillis() / 1e3;
        pauses.merge(fault.split(" ", 2)[0], pause, Math::max);
        System.out.printf(
            "round %d of seed %d: %s; ten writes %.1f s after its end, longest pause %.1f s%n",
            round, SEED, fault, after, pause);
        assertEquals(List.of(), writers.violations(), fault);
      }
    }
    NodeApi.awaitSameState(cluster.state(), managers, RECOVERY_LIMIT);
    managers.forEach(writers::readEverything);
    System.out.println(writers);
    pauses.forEach((fault, pause) -> System.out.printf("%s: %.1f s at most%n", fault, pause));
    assertEquals(List.of(), writers.violations());
  }

  private static List<String> names(int count) {
    List<String> names = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      names.add("n" + i);
    }
    return names;
  }

  private static void awaitWrites(Writers writers, String after) {
    long before = writers.acknowledged();
    await()
        .alias("writes after " + after)
        .atMost(RECOVERY_LIMIT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> writers.acknowledged() >= before + 10);
  }
}
