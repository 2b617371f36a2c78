package io.meshd.testcluster.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Three managers and a worker go through equal rounds of all that repeats in a year ({@link
 * SoakRound}), and nothing grows with the rounds except {@link #ON_PURPOSE}.
 *
 * <p>After a warm-up, a leak is a kind of {@link NodeResources} that grows in every period;
 * whatever only fluctuates or settles drops out after a few.
 *
 * <p>With {@code -Dmeshd.long=true} a period is eight rounds, or {@code -Dmeshd.rounds=N}, and a
 * single object counts. The leader stays in the first half, because a change would free what only
 * it keeps. The short form is that half with periods of one round. Caches still fill then, so it
 * finds only what grows with each connection or request.
 */
@Isolated("its five nodes and their heap dumps starve other clusters")
@Timeout(value = 3, unit = TimeUnit.HOURS)
class SoakTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final int ROUNDS = Integer.getInteger("meshd.rounds", LONG ? 8 : 1);

  private static final int LEAST_GROWTH = LONG ? 1 : 25;

  /** Only a leak makes the test take this many periods. */
  private static final int PERIODS = Integer.getInteger("meshd.periods", 8);

  /** Each line has a field or a kind, and its bound or reason. */
  private static final Path ON_PURPOSE =
      Cluster.folder().resolve("src/test/resources/grows-on-purpose.txt");

  @Test
  void nothingGrowsWithTheNumberOfOperations() throws IOException {
    try (Cluster cluster =
        Cluster.up(
            SoakTest.class,
            "--nodes",
            "5",
            "--managers",
            "3",
            "--docker",
            "--flow-cache",
            "n2 n4",
            "--flags",
            SoakRound.FLAGS)) {
      SoakRound round = new SoakRound(cluster);
      if (LONG) {
        round.changeLeader(); // warms up what the second half uses
      }
      repeat(round::work);
      Map<String, Long> underOneLeader = leaks(cluster, round::work);
      Runnable withElection =
          () -> {
            round.changeLeader();
            round.work();
          };
      Map<String, Long> withElections = LONG ? leaks(cluster, withElection) : Map.of();

      assertEquals("", lines(underOneLeader) + lines(withElections));
    }
  }

  /** The kinds that grew in all periods, with their growth in the last. */
  private static Map<String, Long> leaks(Cluster cluster, Runnable round) throws IOException {
    Map<String, Long> before = count(cluster);
    Map<String, Long> suspects = Map.of();
    for (int period = 1;
        period <= (LONG ? 3 : 1) || (period <= PERIODS && !suspects.isEmpty());
        period++) {
      repeat(round);
      Map<String, Long> after = count(cluster);
      Map<String, Long> grown = NodeResources.growth(before, after);
      grown.values().removeIf(more -> more < LEAST_GROWTH);
      if (period > 1) {
        grown.keySet().retainAll(suspects.keySet());
        System.out.printf("grown in %d periods:%n%s", period, lines(grown));
      }
      suspects = grown;
      before = after;
    }
    return suspects;
  }

  private static Map<String, Long> count(Cluster cluster) throws IOException {
    Set<String> allowed =
        Files.readAllLines(ON_PURPOSE).stream()
            .filter(line -> line.contains(" | "))
            .map(line -> line.substring(0, line.indexOf(" | ")).strip())
            .collect(Collectors.toSet());
    Map<String, Long> counts = NodeResources.ofMachines(cluster, SoakRound.NODES);
    counts.putAll(NodeResources.ofDaemons(cluster, SoakRound.NODES, allowed));
    counts.keySet().removeAll(allowed);
    return counts;
  }

  private static void repeat(Runnable round) {
    for (int i = 0; i < ROUNDS; i++) {
      round.run();
    }
  }

  private static String lines(Map<String, Long> growth) {
    return growth.entrySet().stream()
        .map(kind -> "  %s: +%d%n".formatted(kind.getKey(), kind.getValue()))
        .collect(Collectors.joining());
  }
}
