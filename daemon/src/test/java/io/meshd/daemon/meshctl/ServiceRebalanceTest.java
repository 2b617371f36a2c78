package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The moves and verdicts of {@code service rebalance}. */
class ServiceRebalanceTest extends MeshctlOnSimulation {
  private static final String REBALANCE = "service rebalance web";

  /** Creates six replicas while host3 is down. */
  private void givenUnbalanced(String flags) {
    loseNode(3);
    givenService("web", "--replicas 6 " + flags, "start=3s");
    returnNode(3);
    assertEquals("3/3/0", spread("web"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"stop-first", "start-first"})
  void movesTheFewestTasksAndNothingInASecondRun(String order) {
    givenUnbalanced("--update-order " + order);
    List<String> before = running("web");
    run(REBALANCE)
        .assertPrints(
            "moved from host1 to host3", "moved from host2 to host3", "web: moved 2 tasks");
    assertEquals("2/2/2", spread("web"));
    assertEquals(4, running("web").stream().filter(before::contains).count());
    assertEquals("web: balanced", meshctl(REBALANCE));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 8})
  void waitsForANodeWhoseDaemonRestarts(int second) {
    givenUnbalanced("--update-delay 10s");
    if (second == 0) {
      stopDaemon(3);
    } else {
      after(second, () -> stopDaemon(3));
    }
    after(30, () -> returnNode(3));
    run(REBALANCE).assertPrints("web: waiting, because node host3 is disconnected");
    assertEquals("2/2/2", spread("web"));
  }

  @Test
  void failsIfANodeStaysDisconnected() {
    givenUnbalanced("");
    stopDaemon(3);
    run(REBALANCE).assertFails("web: rebalance stopped, because node host3 is disconnected");
  }

  @Test
  void dryRunChangesNothing() {
    givenUnbalanced("");
    long version = machine.state().version();
    run(REBALANCE + " --dry-run")
        .assertPrints("would move from host1 to host3", "would move from host2 to host3");
    assertEquals(version, machine.state().version());
  }

  @ParameterizedTest
  @CsvSource({"1, 21", "2, 8"})
  void followsTheParallelismAndDelayOfUpdates(int parallelism, int seconds) {
    givenUnbalanced(
        "--update-order start-first --update-delay 10s --update-parallelism " + parallelism);
    MeshctlResult result = run(REBALANCE);
    result.assertPrints("web: moved 2 tasks");
    result.assertTookSeconds(seconds, seconds + 3);
  }

  @Test
  void skippedServiceFailsTheCommandOnlyIfItWasNamed() {
    givenService("agent", "--mode global", "");
    givenService("job", "--mode replicated-job", "");
    givenService("slow", "--replicas 2", "start=never");
    run("service rebalance")
        .assertPrints(
            "agent: skipped, because it is global",
            "job: skipped, because it is a job",
            "slow: skipped, because some of its tasks are waiting, starting or stopping");
    run("service rebalance agent").assertFails("agent: skipped, because it is global");
  }

  @Test
  void writableVolumeMovesOnlyByNameAndForce() {
    givenUnbalanced("--mount src=data,dst=/data");
    run(REBALANCE).assertFails("it has a writable mount");
    run("service rebalance --force").assertFails("--force requires the names");
    assertEquals("3/3/0", spread("web"));
    meshctl(REBALANCE + " --force");
    assertEquals("2/2/2", spread("web"));
  }

  @Test
  void rejectedMoveStopsTheCommandAndKeepsTheOldTasks() {
    givenUnbalanced("--update-order start-first");
    List<String> before = running("web");
    scriptNewTasks("rejected");
    run(REBALANCE).assertFails("its new task on host3 does not run: No such image");
    assertEquals(before, running("web"));
  }

  @Test
  void failsIfAMovedTaskCrashesWithinTheMonitorTime() {
    givenUnbalanced("--update-parallelism 0 --update-monitor 20s");
    scriptNewTasks("run=10s exit=3");
    run(REBALANCE).assertFails("rebalance stopped", "non-zero exit (3)");
  }

  @Test
  void failsIfTheNewNodeGoesDown() {
    givenUnbalanced("--update-order start-first");
    after(2, () -> loseNode(3));
    run(REBALANCE).assertFails("its new task on host3 does not run");
  }

  @Test
  void failsIfTheOldNodeGoesDown() {
    givenUnbalanced("--update-order start-first --update-parallelism 0");
    after(2, () -> loseNode(2));
    run(REBALANCE).assertFails("rebalance stopped, because node host2 is down");
  }

  @Test
  void failsIfSomebodyChangesTheService() {
    givenUnbalanced("");
    after(2, () -> meshctl("service update -d --label-add a=b web"));
    run(REBALANCE).assertFails("rebalance stopped, because the service was changed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"stop-first", "start-first"})
  void fillsAnEmptyNodeAlthoughEachServiceIsSpread(String order) {
    loseNode(3);
    for (String name : List.of("a", "b", "c", "d")) {
      givenService(name, "--replicas 2 --update-order " + order, "");
    }
    returnNode(3);
    assertEquals(
        2,
        meshctl("service rebalance --dry-run")
            .lines()
            .filter(line -> line.contains("would move"))
            .count());
    meshctl("service rebalance");
    assertEquals(2, meshctl("node ps -q host3").lines().count());
    assertTrue(meshctl("service rebalance").lines().allMatch(line -> line.endsWith("balanced")));
  }

  @Test
  void namedServiceMovesOnlyAsManyTasksAsSpreadIt() {
    loseNode(2);
    loseNode(3);
    givenService("others", "--replicas 2", "");
    givenService("web", "--replicas 2", "");
    returnNode(2);
    returnNode(3);
    run(REBALANCE).assertPrints("web: moved 1 task");
  }

  @Test
  void endsIfTheNewNodeStaysUnready() {
    givenUnbalanced("--update-order start-first");
    after(1, () -> silenceNode(3));
    run(REBALANCE).assertFails("node host3 is not ready");
  }

  @Test
  void survivesAnElection() {
    givenUnbalanced("");
    after(1, () -> leader.responds = false);
    after(5, () -> leader.responds = true);
    run(REBALANCE).assertPrints("retrying", "web: moved 2 tasks");
  }
}
