package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the waiting commands in a {@link DisturbedCluster}, without a timeout. Each must end. Exit
 * code 0 means that its {@link Promises promise} holds, and a failure needs a reason and names it.
 *
 * <p>{@code -Dmeshd.seed=S} repeats one case, and {@code -Dmeshd.seeds=N} sets their number.
 */
@Tag("slow")
class RandomWaitsTest {
  private static final Pattern CAUSE =
      Pattern.compile(
          "non-zero exit|exited with 0|No such image|no suitable node|overtaken|superseded|was removed|not found|rollback|paused"
              + "|is down|not ready|does not stop|waiting for|meanwhile|because");

  @TempDir Path directory;

  static LongStream seeds() {
    Long seed = Long.getLong("meshd.seed");
    return seed != null
        ? LongStream.of(seed)
        : LongStream.rangeClosed(
            1, Long.getLong("meshd.seeds", Boolean.getBoolean("meshd.long") ? 500 : 5));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void deploy(long seed) throws IOException {
    simulate(seed, RandomWaitsTest::checkDeploy);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void serviceCommand(long seed) throws IOException {
    simulate(seed, RandomWaitsTest::checkServiceCommand);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void drain(long seed) throws IOException {
    simulate(seed, RandomWaitsTest::checkDrain);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void rebalance(long seed) throws IOException {
    simulate(seed, RandomWaitsTest::checkRebalance);
  }

  private static void checkDeploy(DisturbedCluster cluster) {
    Promises.Kind first = cluster.oneOf(List.of(Promises.Kind.REPLICATED, Promises.Kind.GLOBAL));
    Promises.Kind second = cluster.oneOf(List.of(Promises.Kind.values()));
    if (cluster.oneOf(List.of(true, true, false))) {
      givenStack(cluster, first, second);
    }
    Promises.Wanted a = cluster.version("s_a", first, "v2");
    Promises.Wanted b = cluster.version("s_b", second, "v2");
    String file = cluster.line(b, cluster.oneOf("", "io.meshd.wait-for: a")) + cluster.line(a, "");
    MeshctlResult result = cluster.disturb(20, () -> cluster.deploy(file));
    boolean decided =
        cluster.happened.contains(DisturbedCluster.Event.OTHER_VERSION)
            || promises(cluster).hasFailedUpdate();
    judge(cluster, result, decided, now -> now.isDeployed(a) && now.isDeployed(b));
  }

  private static void checkServiceCommand(DisturbedCluster cluster) {
    Promises.Kind kind = cluster.oneOf(List.of(Promises.Kind.REPLICATED, Promises.Kind.GLOBAL));
    boolean global = kind == Promises.Kind.GLOBAL;
    String verb = cluster.oneOf("create", "update", "rollback", global ? "update" : "scale");
    if (!verb.equals("create")) {
      givenStack(cluster, kind, Promises.Kind.REPLICATED);
    }
    String update = "service update --no-resolve-image --image new --args v2 s_a";
    if (verb.equals("rollback")) {
      cluster.meshctl(update + " -d");
      cluster.pass(60);
    }
    String pull = cluster.oneOf("start=0s", "start=15s");
    cluster.simulation.pulls = (_, _) -> TaskScript.parse(pull);
    cluster.story.add("pulls: " + pull);
    String line =
        switch (verb) {
          case "create" ->
              "service create --no-resolve-image --name s_a %s one %s"
                  .formatted(
                      global ? "--mode global" : "--replicas 3",
                      cluster.version("s_a", kind, "v1").script());
          case "update" -> update;
          case "scale" -> "service scale s_a=" + cluster.oneOf("1", "6");
          default -> "service rollback s_a";
        };
    MeshctlResult result = cluster.disturb(20, () -> cluster.run(line));
    // As Docker's, the command succeeds when the leader has completed an update despite failures.
    if (result.exitCode() == 0
        && !cluster.happened.isEmpty()
        && promises(cluster).hasCompletedUpdate("s_a")) {
      return;
    }
    boolean decided =
        cluster.happened.contains(DisturbedCluster.Event.OTHER_VERSION)
            || promises(cluster).hasFailedUpdate();
    judge(cluster, result, decided, now -> now.runsItsSpec("s_a", kind));
  }

  private static void checkDrain(DisturbedCluster cluster) {
    givenStack(cluster, Promises.Kind.REPLICATED, cluster.oneOf(List.of(Promises.Kind.values())));
    cluster.givenService("slow", "--replicas 3", "stop=5s");
    MeshctlResult result = cluster.disturb(6, () -> cluster.run("node drain host2"));
    NodeRecord node = Objects.requireNonNull(cluster.machine.state().nodes().get("n2"));
    judge(cluster, result, node.lost(), now -> now.isDrained("n2"));
  }

  private static void checkRebalance(DisturbedCluster cluster) {
    cluster.loseNode(3);
    givenStack(cluster, Promises.Kind.REPLICATED, Promises.Kind.REPLICATED);
    cluster.meshctl(
        "service scale -d s_a=" + cluster.oneOf("2", "3", "6") + " s_b=" + cluster.oneOf("2", "4"));
    cluster.pass(30);
    cluster.returnNode(3);
    MeshctlResult result = cluster.disturb(15, () -> cluster.run("service rebalance s_a s_b"));
    // It stops at any trouble, because each further move would cost another replica.
    boolean troubled = !Set.of(DisturbedCluster.Event.ELECTION).containsAll(cluster.happened);
    assertTrue(troubled || result.exitCode() == 0, "it has failed for an election at most");
    judge(cluster, result, troubled, now -> now.isBalanced("s_a") && now.isBalanced("s_b"));
  }

  private static void givenStack(DisturbedCluster cluster, Promises.Kind a, Promises.Kind b) {
    cluster.givenStack(
        cluster.line(cluster.version("s_a", a, "v1"), "")
            + cluster.line(cluster.version("s_b", b, "v1"), ""));
  }

  /** {@code decided}: whether something has happened that may fail the command immediately. */
  private static void judge(
      DisturbedCluster cluster, MeshctlResult result, boolean decided, Predicate<Promises> kept) {
    if (result.exitCode() == 0) {
      assertTrue(kept.test(promises(cluster)), "exit code 0, but the promise does not hold");
      return;
    }
    assertFalse(cluster.happened.isEmpty(), "it has failed without any event");
    assertTrue(CAUSE.matcher(result.err()).find(), "the error names no cause");
    if (!decided) {
      boolean always = true;
      for (int seconds : List.of(300, 3, 3)) {
        cluster.pass(seconds);
        always &= kept.test(promises(cluster));
      }
      assertFalse(always, "it gave up, but the cluster needed no help");
    }
  }

  private static Promises promises(DisturbedCluster cluster) {
    return new Promises(cluster.machine.state());
  }

  private void simulate(long seed, Consumer<DisturbedCluster> check) throws IOException {
    DisturbedCluster cluster = new DisturbedCluster(seed);
    cluster.folder = directory;
    cluster.open();
    try {
      check.accept(cluster);
    } catch (AssertionError e) {
      throw new AssertionError(
          "-Dmeshd.seed=%d: %s%n%s"
              .formatted(seed, e.getMessage(), String.join("\n", cluster.story)),
          e);
    } finally {
      cluster.close();
    }
  }
}
