package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.hostPort;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.UpdateState;
import io.meshd.api.settings.DrainTimeout;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DecisionsTest {
  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private static final Services.ServiceMode GLOBAL =
      new Services.ServiceMode(null, new Services.Global());

  private void nodeSpec(int i, Map<String, String> labels, String availability) {
    NodeRecord node = cluster.state().nodes().get("n" + i);
    if (node == null) {
      throw new AssertionError("no node n" + i);
    }
    cluster.done(
        new Command.UpdateNodeSpec(
            AT,
            node.id(),
            node.version(),
            new Nodes.NodeSpec(null, labels, node.spec().role(), availability)));
  }

  private static Services.TaskSpec constrained(String constraint) {
    return TestCluster.task(
        List.of("x"), null, new Services.Placement(List.of(constraint), null, null, null), null);
  }

  @Test
  void replicasAreSpreadOverNodesByOneCommand() {
    cluster.done(createService("s", spec("web", 7)));
    assertEquals(1, sim.decide().commands().size());
    sim.settle();
    assertEquals("{n1=3, n2=2, n3=2}", sim.spread());
    assertEquals(Set.of(1L, 2L, 3L, 4L, 5L, 6L, 7L), sim.slots());
    cluster.done(createService("s2", spec("other", 2)));
    sim.settle();
    assertEquals("{n1=3, n2=3, n3=3}", sim.spread());
  }

  @Test
  void scalingDownKeepsBalanceAndRemovesHistory() {
    cluster.done(createService("s", spec("web", 6)));
    sim.settle();
    cluster.done(cluster.update("web", spec("web", 3)));
    sim.settle();
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    assertEquals(Set.of(1L, 2L, 3L), sim.slots());
    assertEquals(3, cluster.state().tasks().size());
    cluster.done(cluster.update("web", spec("web", 0)));
    sim.settle();
    assertTrue(cluster.state().tasks().isEmpty());
    cluster.done(cluster.update("web", spec("web", 2)));
    sim.settle();
    assertEquals(Set.of(1L, 2L), sim.slots());
  }

  @Test
  void tasksOfDeadNodeAreReplacedAndEndOnItsReturn() {
    cluster.done(createService("s", spec("web", 3)));
    sim.settle();
    cluster.status(2, NodeRecord.NodeState.DOWN);
    sim.settle();
    assertEquals(3, sim.running().size());
    assertTrue(sim.running().stream().noneMatch(t -> t.nodeId().equals("n2")));
    List<TaskRecord> left = sim.tasks(t -> t.nodeId().equals("n2"));
    assertEquals(TaskState.SHUTDOWN, left.getFirst().desiredState());
    assertEquals(TaskState.RUNNING, left.getFirst().status().state());
    cluster.status(2, NodeRecord.NodeState.READY);
    sim.settle();
    assertEquals(3, sim.running().size());
    assertEquals(
        List.of(TaskState.SHUTDOWN),
        sim.tasks(t -> t.nodeId().equals("n2")).stream().map(t -> t.status().state()).toList());
  }

  @Test
  void tasksOfNodeLostForADayAreDeleted() {
    cluster.done(createService("s", spec("web", 3)));
    sim.settle();
    cluster.status(2, NodeRecord.NodeState.DOWN);
    sim.run(Duration.ofHours(23));
    assertEquals(1, sim.tasks(t -> t.nodeId().equals("n2")).size());
    sim.run(Duration.ofHours(2));
    assertEquals(0, sim.tasks(t -> t.nodeId().equals("n2")).size());
    assertEquals(3, sim.running().size());
  }

  /** The size of a log entry is limited, and a mistyped replica count must not break the leader. */
  @Test
  void manyReplicasAreCreatedInBatches() {
    cluster.done(createService("s", spec("web", 1200)));
    for (Command command : sim.decide().commands()) {
      assertTrue(((Command.CreateTasks) command).tasks().size() <= Batches.MAX_TASKS);
    }
    sim.settle();
    assertEquals(1200, sim.running().size());
    cluster.done(cluster.update("web", spec("web", 12)));
    sim.settle();
    assertEquals(12, sim.running().size());
  }

  /** A leader whose clock was ahead has written times in the future. */
  @Test
  void futureTimesOfWrongClockDelayNothing() {
    sim.now = sim.now.plus(Duration.ofHours(2));
    cluster.done(createService("s", spec("web", 1)));
    sim.settle();
    TaskRecord task = sim.running().getFirst();
    cluster.report(sim.at(), TaskState.FAILED, task.id());
    sim.now = sim.now.minus(Duration.ofHours(2));
    sim.run(Duration.ofMinutes(1));
    assertEquals(1, sim.running().size());
  }

  @Test
  void nodeInStateUnknownKeepsTasksAndGetsNoNewOnes() {
    cluster.done(createService("s", spec("web", 3)));
    sim.settle();
    cluster.status(2, NodeRecord.NodeState.UNKNOWN);
    cluster.done(cluster.update("web", spec("web", 5)));
    sim.settle();
    assertEquals("{n1=2, n2=1, n3=2}", sim.spread());
  }

  @Test
  void nodeInStateUnknownKeepsGlobalTasksUntilItIsDown() {
    cluster.done(createService("g", with(spec("agent", 1), GLOBAL)));
    cluster.done(createService("s", spec("web", 3)));
    sim.settle();
    List<TaskRecord> before = sim.running();
    cluster.status(2, NodeRecord.NodeState.UNKNOWN);
    sim.run(Duration.ofDays(3));
    assertEquals(before, sim.running());
    cluster.done(createService("g2", with(spec("later", 1), GLOBAL)));
    sim.settle();
    assertEquals(2, sim.tasks(t -> t.serviceId().equals("g2")).size());
    cluster.status(2, NodeRecord.NodeState.READY);
    sim.settle();
    assertEquals("{n1=3, n2=3, n3=3}", sim.spread());
    assertTrue(sim.running().containsAll(before));
    cluster.status(2, NodeRecord.NodeState.DOWN);
    sim.settle();
    assertEquals("{n1=4, n3=3}", sim.spread());
  }

  @Test
  void pausedNodeKeepsTasksWhenItsLabelsChange() {
    cluster.done(createService("s", with(spec("web", 3), constrained("node.labels.x!=y"))));
    cluster.done(
        createService("g", with(with(spec("agent", 1), constrained("node.labels.x!=y")), GLOBAL)));
    sim.settle();
    nodeSpec(2, Map.of("x", "y"), "pause");
    sim.run(Duration.ofHours(1));
    assertEquals("{n1=2, n2=2, n3=2}", sim.spread());
    nodeSpec(2, Map.of("x", "y"), "active");
    sim.settle();
    assertEquals("{n1=3, n3=2}", sim.spread());
  }

  /** Each node has one byte of memory. */
  @Test
  void reservationsCountInAnyCaseAndDoNotOverflow() {
    for (long bytes : List.of(1L, Long.MAX_VALUE)) {
      Services.TaskSpec task =
          new Services.TaskSpec(
              TestCluster.container(null, List.of("x")),
              Map.of("reservations", Map.of("memoryBytes", bytes)),
              null,
              null,
              null,
              null,
              null,
              "process");
      cluster.done(createService("s" + bytes, with(spec("web" + bytes, 4), task)));
      sim.settle();
      assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    }
  }

  @Test
  void storedNullLabelCountsAsEmpty() {
    nodeSpec(1, Collections.singletonMap("zone", null), "active");
    cluster.done(createService("s", with(spec("web", 3), constrained("node.labels.zone!=a"))));
    cluster.done(createService("s2", with(spec("spread", 3), preferring("node.labels.zone"))));
    sim.settle();
    assertEquals("{n1=2, n2=2, n3=2}", sim.spread());
  }

  @Test
  void fullNetworkIsRetriedByFewTasks() {
    cluster.done(
        TestCluster.createNetwork(
            "tiny", TestCluster.request("tiny", "10.7.0.0/29", null, null, false, Map.of())));
    cluster.done(createService("s", spec("web", 300, "tiny")));
    sim.settle();
    long version = cluster.state().version();
    sim.run(Duration.ofSeconds(30));
    assertEquals(100, sim.tasks(t -> t.version() > version).size());
  }

  @Test
  void drainedNodeIsEmptiedAndPausedNodeSkipped() {
    cluster.done(createService("s", spec("web", 3)));
    cluster.done(createService("g", with(spec("agent", 1), GLOBAL)));
    sim.settle();
    nodeSpec(3, Map.of(), "drain");
    sim.settle();
    assertEquals(5, sim.running().size());
    assertTrue(sim.running().stream().noneMatch(t -> t.nodeId().equals("n3")));
    nodeSpec(3, Map.of(), "active");
    sim.settle();
    assertEquals(6, sim.running().size());
    nodeSpec(2, Map.of(), "pause");
    cluster.done(cluster.update("web", spec("web", 6)));
    sim.settle();
    assertEquals(9, sim.running().size());
    cluster.done(cluster.update("web", spec("web", 0)));
    sim.settle();
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
  }

  @Test
  void globalServiceFollowsTheNodes() {
    cluster.done(
        createService("g", with(with(spec("agent", 1), constrained("node.labels.x==y")), GLOBAL)));
    sim.settle();
    assertEquals("{}", sim.spread());
    nodeSpec(2, Map.of("x", "y"), "active");
    sim.settle();
    assertEquals("{n2=1}", sim.spread());
    cluster.node(4);
    nodeSpec(4, Map.of("x", "Y"), "active");
    sim.settle();
    assertEquals("{n2=1, n4=1}", sim.spread());
    nodeSpec(2, Map.of(), "active");
    sim.settle();
    assertEquals("{n4=1}", sim.spread());
    cluster.status(4, NodeRecord.NodeState.DOWN);
    sim.settle();
    cluster.done(new Command.RemoveNode(AT, "n4", false));
    sim.settle();
    assertTrue(sim.tasks(t -> t.nodeId().equals("n4")).isEmpty());
  }

  private static Services.TaskSpec preferring(String... labels) {
    List<Map<String, Object>> preferences =
        Stream.of(labels)
            .map(label -> Map.<String, Object>of("Spread", Map.of("SpreadDescriptor", label)))
            .toList();
    return TestCluster.task(
        List.of("x"), null, new Services.Placement(null, preferences, null, null), null);
  }

  @Test
  void preferencesSpreadTasksOverValuesOfLabels() {
    for (int i = 4; i <= 5; i++) {
      cluster.node(i);
    }
    nodeSpec(1, Map.of("zone", "a", "rack", "1"), "active");
    nodeSpec(2, Map.of("zone", "a", "rack", "2"), "active");
    nodeSpec(3, Map.of("zone", "a", "rack", "2"), "active");
    nodeSpec(4, Map.of("zone", "b"), "active");
    cluster.done(createService("s", with(spec("web", 12), preferring("Node.Labels.zone"))));
    sim.settle();
    // Nodes without the label are a branch of their own.
    assertEquals("{n1=2, n2=1, n3=1, n4=4, n5=4}", sim.spread());
    cluster.done(new Command.RemoveService(AT, "s"));
    sim.settle();

    cluster.done(
        createService(
            "s2",
            with(
                spec("racks", 12), preferring("node.labels.zone", "node.labels.rack", "node.id"))));
    sim.settle();
    assertEquals("{n1=2, n2=1, n3=1, n4=4, n5=4}", sim.spread());
    cluster.done(new Command.RemoveService(AT, "s2"));
    sim.settle();

    nodeSpec(4, Map.of("zone", "b"), "pause");
    cluster.done(createService("s3", with(spec("rest", 6), preferring("node.labels.zone"))));
    sim.settle();
    assertEquals("{n1=1, n2=1, n3=1, n5=3}", sim.spread());
  }

  @Test
  void imageDecidesWhichPlatformsGetTasks() {
    for (Map<String, Object> platform :
        List.<Map<String, Object>>of(
            Map.of("Architecture", "amd64", "OS", "linux"),
            Map.of("architecture", "x86_64"),
            Map.of("OS", "linux"))) {
      assertTrue(runsOn(platform), platform.toString());
    }
    assertFalse(runsOn(Map.of("Architecture", "arm64", "OS", "linux")));
    assertFalse(runsOn(Map.of("Architecture", "amd64", "OS", "windows")));
  }

  private boolean runsOn(Map<String, Object> platform) {
    Services.Placement placement = new Services.Placement(null, null, null, List.of(platform));
    cluster.done(
        createService(
            "s", with(spec("web", 1), TestCluster.task(List.of("x"), null, placement, null))));
    sim.settle();
    TaskRecord task = cluster.state().tasks().values().iterator().next();
    boolean placed = !task.nodeId().isEmpty();
    if (!placed) {
      assertEquals("no suitable node (unsupported platform on 3 nodes)", task.status().err());
    }
    cluster.done(new Command.RemoveService(AT, "s"));
    sim.settle();
    return placed;
  }

  @Test
  void taskWithoutSuitableNodeIsPendingWithReason() {
    cluster.done(createService("s", with(spec("web", 1), constrained("node.labels.a==b"))));
    sim.settle();
    TaskRecord task = sim.tasks(t -> true).getFirst();
    assertEquals(TaskState.PENDING, task.status().state());
    assertEquals(
        "no suitable node (scheduling constraints not satisfied on 3 nodes)", task.status().err());
    nodeSpec(3, Map.of(), "pause");
    sim.settle();
    assertEquals(
        "no suitable node (scheduling constraints not satisfied on 2 nodes; 1 node not available"
            + " for new tasks)",
        sim.tasks(t -> true).getFirst().status().err());
    nodeSpec(1, Map.of("a", "b"), "active");
    sim.settle();
    assertEquals("{n1=1}", sim.spread());
    assertEquals(task.id(), sim.running().getFirst().id());
  }

  @Test
  void hostPortsOnDifferentAddressesShareANode() {
    Services.PortConfig one =
        new Services.PortConfig(null, "udp", 53, 53, "host", "10.99.0.1", null);
    Services.PortConfig two =
        new Services.PortConfig(null, "udp", 53, 53, "host", "10.99.0.2", null);
    cluster.done(createService("s", with(spec("dns", 3), null, one)));
    cluster.done(createService("s2", with(spec("dns2", 3), null, two)));
    sim.settle();
    assertEquals("{n1=2, n2=2, n3=2}", sim.spread());
    cluster.done(createService("s3", with(spec("all", 1), null, hostPort(53, 53))));
    sim.settle();
    assertEquals(1, sim.tasks(t -> t.status().state() == TaskState.PENDING).size());
  }

  @Test
  void rejectedTaskIsTriedOnAnotherNode() {
    sim.stuck = task -> task.nodeId().equals("n1");
    cluster.done(createService("s", with(spec("dns", 1), null, hostPort(53, 53))));
    sim.settle();
    TaskRecord task = sim.tasks(t -> t.nodeId().equals("n1")).getFirst();
    cluster.report(sim.at(), TaskState.REJECTED, task.id());
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n2=1}", sim.spread());
  }

  @Test
  void tasksWithSameHostPortRunOnDifferentNodes() {
    cluster.done(createService("s", with(spec("dns", 5), null, hostPort(53, 53))));
    cluster.done(createService("s2", with(spec("free", 3), null, hostPort(0, 53))));
    sim.settle();
    assertEquals("{n1=2, n2=2, n3=2}", sim.spread());
    List<TaskRecord> pending = sim.tasks(t -> t.status().state() == TaskState.PENDING);
    assertEquals(2, pending.size());
    assertEquals(
        "no suitable node (host-mode port already in use on 3 nodes)",
        pending.getFirst().status().err());
  }

  @Test
  void hostPortsAreFreeOnlyWhenTasksHaveEnded() {
    cluster.done(createService("s", with(spec("old", 3), null, hostPort(53, 53))));
    sim.settle();
    for (TaskRecord task : sim.running()) {
      cluster.done(
          new Command.ReportTasks(
              sim.at(),
              List.of(
                  new Command.Report(
                      task.id(),
                      new TaskRecord.Status(
                          TaskState.RUNNING,
                          sim.at(),
                          null,
                          null,
                          17,
                          null,
                          List.of(hostPort(53, 53)),
                          null,
                          null,
                          null)))));
    }
    sim.stuck = task -> task.serviceId().equals("s");
    cluster.done(new Command.RemoveService(AT, "old"));
    cluster.done(createService("s2", with(spec("new", 1), null, hostPort(53, 53))));
    sim.settle();
    assertEquals(
        "no suitable node (host-mode port already in use on 3 nodes)",
        sim.tasks(t -> t.serviceId().equals("s2")).getFirst().status().err());
    sim.stuck = task -> false;
    sim.settle();
    assertEquals(1, sim.running().size());
  }

  @Test
  void addressOfFullNetworkIsRetried() {
    cluster.done(
        TestCluster.createNetwork(
            "tiny", TestCluster.request("tiny", "10.7.0.0/29", null, null, false, Map.of())));
    cluster.done(createService("s", spec("web", 5, "tiny")));
    sim.run(Duration.ofSeconds(30));
    assertEquals(4, sim.running().size());
    cluster.done(cluster.update("web", spec("web", 4, "tiny")));
    cluster.done(createService("s2", spec("more", 0)));
    sim.run(Duration.ofSeconds(30));
    assertEquals(4, sim.running().size());
    assertEquals(4, cluster.state().tasks().size());
  }

  @Test
  void restartsAfterDelayAndBacksOffInCrashLoop() {
    cluster.done(createService("s", spec("web", 1)));
    sim.settle();
    for (int runningAfterFailure : List.of(1, 0)) {
      cluster.report(sim.at(), TaskState.FAILED, sim.running().getFirst().id());
      sim.settle();
      assertEquals(runningAfterFailure, sim.running().size());
    }
    sim.run(Duration.ofMillis(4_900));
    assertEquals(0, sim.running().size());
    sim.run(Duration.ofMillis(200));
    assertEquals(1, sim.running().size());
    assertEquals(TaskState.SHUTDOWN, sim.tasks(t -> true).getFirst().desiredState());
    sim.crashing = task -> true;
    sim.run(Duration.ofMinutes(10));
    long tries = Long.parseLong(sim.tasks(t -> true).getLast().id().substring(4));
    assertTrue(tries > 8 && tries < 25, "tries " + tries);
    assertTrue(cluster.state().tasks().size() <= 6);
    sim.crashing = task -> false;
    sim.run(Duration.ofMinutes(2));
    assertEquals(1, sim.running().size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void updateBeforeTheFirstTaskCompletes(boolean taskWasProposed) {
    cluster.done(createService("s", spec("web", 1)));
    cluster.done(
        cluster.update(
            "web", with(spec("web", 1), TestCluster.task(List.of("new"), null, null, null))));
    if (taskWasProposed) {
      cluster.tasks("s", "n1", "first");
    }
    sim.run(Duration.ofSeconds(10));

    assertTrue(cluster.service("web").updateIs(UpdateState.COMPLETED));
    assertEquals(1, cluster.state().tasks().size());
  }

  private static Services.ServiceSpec restarting(
      String condition, @Nullable Long attempts, @Nullable Long delay) {
    return with(
        spec("web", 2),
        TestCluster.task(
            List.of("x"),
            new Services.RestartPolicy(condition, delay, attempts, null),
            null,
            null));
  }

  @Test
  void followsRestartPolicy() {
    cluster.done(createService("s", restarting("on-failure", null, null)));
    sim.settle();
    cluster.report(sim.at(), TaskState.COMPLETE, sim.running().getFirst().id());
    sim.run(Duration.ofMinutes(5));
    assertEquals(1, sim.running().size());
    assertEquals(2, cluster.state().tasks().size());
    cluster.report(sim.at(), TaskState.FAILED, sim.running().getFirst().id());
    sim.run(Duration.ofMinutes(5));
    assertEquals(1, sim.running().size());
    assertEquals(3, cluster.state().tasks().size());
  }

  @Test
  void stopsAfterMaxAttempts() {
    sim.crashing = task -> true;
    cluster.done(createService("s", restarting("any", 3L, 0L)));
    sim.run(Duration.ofMinutes(20));
    assertEquals(8, cluster.state().tasks().size());
    assertEquals(0, sim.running().size());
    assertTrue(sim.decide().commands().isEmpty());
  }

  @Test
  void removedServiceLeavesNoTasks() {
    cluster.done(createService("s", spec("web", 4)));
    sim.settle();
    cluster.status(2, NodeRecord.NodeState.DOWN);
    sim.settle();
    cluster.done(new Command.RemoveService(AT, "web"));
    sim.settle();
    assertTrue(cluster.state().tasks().isEmpty());
  }

  @Test
  void delayDoublesFromThirdCrash() {
    assertEquals(
        List.of(5L, 5L, 5L, 10L, 20L, 40L, 60L, 60L),
        List.of(0, 1, 2, 3, 4, 5, 6, 60).stream()
            .map(n -> RestartTiming.delay(n).toSeconds())
            .toList());
  }

  @ParameterizedTest
  @CsvSource({", 620", "1h, 4210"})
  void successorWaitsForDrainAndGracePeriod(@Nullable String label, long seconds) {
    var plain = spec("web", 1);
    var task = plain.taskTemplate();
    var container = task.containerSpec().withStopGracePeriod(Duration.ofMinutes(10).toNanos());
    var spec =
        new Services.ServiceSpec(
            "web",
            label == null ? null : Map.of(DrainTimeout.KEY, label),
            task.with(container, task.runtime()),
            plain.mode(),
            null,
            null,
            null,
            null);

    cluster.done(createService("s", spec));
    sim.settle();
    TaskRecord old = sim.running().getFirst();

    sim.stuck = each -> each.id().equals(old.id());

    cluster.done(
        cluster.update("web", spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(1))));
    sim.run(Duration.ofSeconds(seconds - 1));
    assertEquals(0, sim.tasks(TaskRecord::serving).size());
    sim.run(Duration.ofSeconds(2));
    assertEquals(1, sim.tasks(TaskRecord::serving).size());
  }

  @Test
  void updateDoesNotWaitForTaskOfLockedManager() {
    var spec = spec("web", 1);
    cluster.done(createService("s", spec));
    sim.settle();
    String locked = sim.running().getFirst().nodeId();
    sim.stuck = task -> task.nodeId().equals(locked);
    cluster.done(
        new Command.SetNodeStatus(
            sim.at(), locked, NodeRecord.NodeState.UNKNOWN, NodeCondition.LOCKED.text()));

    cluster.done(
        cluster.update("web", spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(1))));
    sim.run(Duration.ofSeconds(2));

    assertEquals(1, sim.tasks(task -> task.serving() && !task.nodeId().equals(locked)).size());
  }

  @Test
  void impairedNodeKeepsRunningTasksAndLosesUnstartedOnes() {
    cluster.done(createService("s", spec("web", 3)));
    sim.settle();
    sim.stuck = task -> task.nodeId().equals("n2");
    cluster.done(cluster.update("web", spec("web", 6)));
    sim.settle();
    cluster.done(
        new Command.SetNodeStatus(
            sim.at(),
            "n2",
            NodeRecord.NodeState.UNKNOWN,
            NodeCondition.IMPAIRED.text("disk full")));

    sim.run(Duration.ofSeconds(4));
    assertEquals(5, sim.running().size());
    sim.run(Duration.ofSeconds(2));
    List<TaskRecord> moved = sim.running();
    assertEquals(6, moved.size());
    assertTrue(sim.spread().contains("n2=1"), sim.spread());

    sim.stuck = _ -> false;
    cluster.status(2, NodeRecord.NodeState.READY);
    sim.settle();
    assertEquals(moved, sim.tasks(task -> !task.status().state().terminal()));
  }
}
