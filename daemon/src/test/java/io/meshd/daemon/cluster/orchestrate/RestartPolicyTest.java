package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restarts of tasks that ended or lost their node, by the service's policy, in virtual time. */
class RestartPolicyTest {
  private static final long SECOND = 1_000_000_000L;

  private final Simulation sim = new Simulation(2);
  private final TestCluster cluster = sim.cluster;

  private void create(Services.@Nullable RestartPolicy policy) {
    cluster.done(
        createService(
            "s", with(spec("web", 1), TestCluster.task(List.of("x"), policy, null, null))));
    sim.settle();
  }

  private static Services.RestartPolicy never() {
    return new Services.RestartPolicy("none", null, null, null);
  }

  private void availability(String nodeId, String availability) {
    NodeRecord node = cluster.state().nodes().get(nodeId);
    if (node == null) {
      throw new AssertionError("no node " + nodeId);
    }
    cluster.done(
        new Command.UpdateNodeSpec(
            AT,
            nodeId,
            node.version(),
            new Nodes.NodeSpec(null, Map.of(), node.spec().role(), availability)));
  }

  /** Number of tasks created so far. */
  private int made() {
    return Integer.parseInt(sim.tasks(t -> true).getLast().id().substring(4)) + 1;
  }

  private void end(TaskState how) {
    cluster.report(sim.at(), how, sim.running().getFirst().id());
  }

  @Test
  void countsRestartsWithinWindow() {
    sim.crashing = task -> true;
    create(new Services.RestartPolicy("any", SECOND, 10L, 60 * SECOND));
    sim.run(Duration.ofMillis(9_500));
    assertEquals(10, made());
    sim.run(Duration.ofHours(1));
    assertEquals(11, made());
    assertEquals(0, sim.running().size());
  }

  @Test
  void ignoresRestartsBeforeWindow() {
    create(new Services.RestartPolicy("any", SECOND, 2L, 60 * SECOND));
    for (int restart = 1; restart <= 10; restart++) {
      sim.run(Duration.ofSeconds(40));
      end(TaskState.FAILED);
      sim.run(Duration.ofSeconds(2));
      assertEquals(1, sim.running().size(), "after restart " + restart);
    }
  }

  @Test
  void attemptsWithoutDelayUseDefaultDelay() {
    sim.crashing = task -> true;
    create(new Services.RestartPolicy("any", null, 6L, null));
    sim.run(Duration.ofSeconds(31));
    assertEquals(7, made());
  }

  @Test
  void restartsDoNotGrowAStateThatIsPastItsLimit() {
    long version = Objects.requireNonNull(cluster.state().cluster()).version();
    cluster.done(new Command.UpdateCluster(AT, version, -1, null, null));
    sim.crashing = task -> true;
    create(new Services.RestartPolicy("any", SECOND, null, null));
    sim.run(Duration.ofSeconds(9));
    assertEquals(10, cluster.state().tasks().size());
    version = Objects.requireNonNull(cluster.state().cluster()).version();
    SwarmSettings tiny = new SwarmSettings(Map.of(), Map.of(), 0, null, 1L, null, null, null);
    cluster.done(new Command.UpdateCluster(AT, version, -1, null, tiny));
    sim.run(Duration.ofSeconds(20));
    assertEquals(30, made());
    assertEquals(10, cluster.state().tasks().size());
  }

  private boolean failsAndRestartsImmediately() {
    end(TaskState.FAILED);
    sim.settle();
    return sim.running().size() == 1;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void onlyTheFirstFailureInARowHasNoDelay(int historyLimit) {
    long version = Objects.requireNonNull(cluster.state().cluster()).version();
    cluster.done(new Command.UpdateCluster(AT, version, historyLimit, null, null));
    create(null);

    assertTrue(failsAndRestartsImmediately());
    assertFalse(failsAndRestartsImmediately());
    sim.run(Duration.ofMinutes(3));
    assertTrue(failsAndRestartsImmediately());
  }

  @Test
  void firstFailureWaitsIfThePolicyLimitsTheAttempts() {
    create(new Services.RestartPolicy("any", null, 3L, null));
    assertFalse(failsAndRestartsImmediately());
  }

  @Test
  void failuresByRebootsHaveNoDelay() {
    create(null);
    for (int reboot = 1; reboot <= 3; reboot++) {
      int node = Integer.parseInt(sim.running().getFirst().nodeId().substring(1));
      cluster.status(node, NodeRecord.NodeState.UNKNOWN);
      cluster.status(node, NodeRecord.NodeState.READY);
      assertTrue(failsAndRestartsImmediately(), "reboot " + reboot);
    }
    for (int reboot = 1; reboot <= 3; reboot++) {
      sim.newLeader();
      assertTrue(failsAndRestartsImmediately(), "reboot " + reboot + " of the leader");
    }
  }

  @Test
  void successfulTasksDoNotBackOff() {
    create(null);
    for (int run = 1; run <= 10; run++) {
      end(TaskState.COMPLETE);
      sim.run(Duration.ofMillis(5_100));
      assertEquals(1, sim.running().size(), "after run " + run);
    }
  }

  /** A machine may learn the right time only some seconds after its boot. */
  @Test
  void clockThatIsSetBackDoesNotProlongDelay() {
    create(null);
    assertTrue(failsAndRestartsImmediately());
    assertFalse(failsAndRestartsImmediately());
    sim.now = sim.now.minus(Duration.ofHours(1));
    sim.run(Duration.ofSeconds(10));
    assertEquals(1, sim.running().size());
  }

  @Test
  void configuredDelayDoesNotGrow() {
    create(new Services.RestartPolicy("any", 0L, null, null));
    for (int run = 1; run <= 10; run++) {
      end(TaskState.FAILED);
      sim.settle();
      assertEquals(1, sim.running().size(), "after run " + run);
    }
  }

  @Test
  void drainingEndsTaskWithoutRestart() {
    create(never());
    String node = sim.running().getFirst().nodeId();
    availability(node, "drain");
    sim.run(Duration.ofMinutes(5));
    assertEquals(0, sim.running().size());
    TaskRecord ended = sim.tasks(t -> true).getFirst();
    assertEquals(TaskState.SHUTDOWN, ended.status().state());
    availability(node, "active");
    sim.run(Duration.ofDays(2));
    assertEquals(1, made());
    cluster.done(
        cluster.update(
            "web", with(spec("web", 1), TestCluster.task(List.of("y"), never(), null, null))));
    sim.run(Duration.ofMinutes(1));
    assertEquals(1, sim.running().size(), "another version runs once more");
  }

  @Test
  void oneShotTaskRunsOnceAfterClockWasSetBack() {
    sim.completing = task -> true;
    create(never());
    sim.now = sim.now.minus(Duration.ofHours(1));
    cluster.done(
        cluster.update(
            "web", with(spec("web", 1), TestCluster.task(List.of("y"), never(), null, null))));
    sim.run(Duration.ofMinutes(10));
    assertEquals(2, made());
    sim.run(Duration.ofDays(2));
    assertEquals(2, made(), "the wrong time has passed");
  }

  @Test
  void oneShotTaskSurvivesNodeOutage() {
    create(never());
    TaskRecord task = sim.running().getFirst();
    int node = Integer.parseInt(task.nodeId().substring(1));
    cluster.status(node, NodeRecord.NodeState.DOWN);
    sim.run(Duration.ofMinutes(5));
    cluster.status(node, NodeRecord.NodeState.READY);
    sim.run(Duration.ofMinutes(5));
    assertEquals(List.of(task.id()), sim.running().stream().map(TaskRecord::id).toList());
    assertEquals(1, made());
  }

  @Test
  void oneShotTaskIsNotReplacedWhenNodeIsLost() {
    create(never());
    TaskRecord task = sim.running().getFirst();
    cluster.status(Integer.parseInt(task.nodeId().substring(1)), NodeRecord.NodeState.DOWN);
    sim.run(Duration.ofDays(3));
    assertEquals(1, made());
    TaskRecord lost = cluster.task(task.id());
    assertEquals(TaskState.ORPHANED, lost.status().state());
    assertTrue(lost.attachments().isEmpty());
  }

  @Test
  void oneShotTaskIsNotReplacedWhenNodeIsRemoved() {
    availability("n1", "pause");
    create(never());
    assertEquals("{n2=1}", sim.spread());
    availability("n1", "active");
    cluster.done(new Command.RemoveNode(AT, "n2", true));
    sim.run(Duration.ofMinutes(5));
    assertEquals(1, made());
  }
}
