package io.meshd.testcluster.matrix;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Takes clusters through random sequences of faults and of events in the life of nodes and
 * services, while clients use every node. After each {@link SequenceStep}, {@link HealthJudge}
 * compares {@code /healthz/SERVICE}, doctor, the dashboard's findings and the nodes' status with
 * what really works.
 *
 * <ul>
 *   <li>{@code -Dmeshd.seed=S} runs one sequence.
 *   <li>{@code -Dmeshd.minutes=N} starts sequences for so long, from that seed on. The default with
 *       {@code -Dmeshd.long=true} is 60.
 *   <li>{@code -Dmeshd.steps=stop:n1,boot:n1} runs these steps, on {@code -Dmeshd.nodes=N} nodes
 *       with {@code -Dmeshd.managers=M}.
 *   <li>{@code -Dmeshd.keepGoing=true} continues after a step that does not settle, for which
 *       {@code -Dmeshd.settleSeconds=N} is the limit.
 *   <li>{@code -Dmeshd.matrix.release=VERSION} tests a released version.
 * </ul>
 */
class RandomFailuresTest {
  private static final String STEPS = System.getProperty("meshd.steps", "");
  private static final boolean HAS_SEED = Long.getLong("meshd.seed") != null;
  private static final int MINUTES =
      Integer.getInteger("meshd.minutes", Boolean.getBoolean("meshd.long") ? 60 : 0);
  private static final boolean FIRST_TIER = STEPS.isEmpty() && !HAS_SEED && MINUTES == 0;
  private static final int WINDOW_SECONDS = FIRST_TIER ? 3 : 10;

  /** A service loses its tasks for a while, and then a worker boots before the manager. */
  private static final String FIRST_TIER_STEPS = "no-tasks,repair,blackout,boot:n2";

  static Stream<Sequence> sequences() {
    if (FIRST_TIER) {
      return Stream.of(new Sequence("short", 2, 1, SequenceStep.parse(FIRST_TIER_STEPS)));
    } else if (!STEPS.isEmpty()) {
      int nodes = Integer.getInteger("meshd.nodes", 5);
      int managers = Integer.getInteger("meshd.managers", 3);
      return Stream.of(new Sequence("given steps", nodes, managers, SequenceStep.parse(STEPS)));
    }
    long first = Long.getLong("meshd.seed", 0);
    long end = System.nanoTime() + Duration.ofMinutes(MINUTES).toNanos();
    return Stream.iterate(
            first, seed -> seed == first || end - System.nanoTime() > 0, seed -> seed + 1)
        .map(Sequence::of);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("sequences")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void healthMeansThatTrafficWorks(Sequence sequence) {
    assumeTrue(Files.exists(Path.of("/dev/loop-control")), "the nodes' disks need loop devices");
    System.out.println(sequence + ": " + sequence.options(sequence.steps().size()));
    String logs = "RandomFailuresTest-" + sequence.name().replace(' ', '-');
    List<String> failures = new SequenceRun(sequence, WINDOW_SECONDS).run(logs);
    assertTrue(
        failures.isEmpty(),
        "%s, with the steps %s and logs in target/logs/%s:\n%s"
            .formatted(sequence, sequence.steps(), logs, String.join("\n", failures)));
  }
}
