package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.AwaitedNode;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Updates of a global service while nodes have no room or are away; each has one byte of memory.
 */
class GlobalUpdateTest {
  private static final Duration HOUR = Duration.ofHours(1);

  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private static Services.ServiceSpec reserving(String name, int memory, String constraint) {
    Services.TaskSpec task =
        TestCluster.task(
            List.of("x"),
            null,
            new Services.Placement(List.of(constraint), null, null, null),
            null);
    return with(
        spec(name, 1),
        new Services.TaskSpec(
            task.containerSpec(),
            Map.of("Reservations", Map.of("MemoryBytes", memory)),
            null,
            task.placement(),
            null,
            null,
            null,
            task.runtime()));
  }

  private static Services.ServiceSpec agent(int memory) {
    return with(
        reserving("agent", memory, "node.labels.agent!=no"),
        new Services.ServiceMode(null, new Services.Global()));
  }

  private void label(String nodeId, String agent) {
    NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get(nodeId));
    cluster.done(
        new Command.UpdateNodeSpec(
            AT,
            nodeId,
            node.version(),
            new Nodes.NodeSpec(null, Map.of("agent", agent), node.spec().role(), "active")));
    sim.settle();
  }

  private String updateState() {
    return String.valueOf(Objects.requireNonNull(cluster.service("agent").updateStatus()).state());
  }

  private long outdated() {
    return sim.running().stream()
        .filter(task -> task.serviceId().equals("s"))
        .filter(task -> !cluster.service("agent").isUpToDate(task))
        .count();
  }

  @Test
  void updateWithoutRoomStopsOneTaskOnly() {
    cluster.done(createService("s", agent(1)));
    sim.settle();
    for (int memory = 100; memory <= 102; memory++) {
      cluster.done(cluster.update("agent", agent(memory)));
      sim.run(HOUR);
      assertEquals("updating", updateState());
      assertEquals(2, sim.running().size());
      assertEquals(
          List.of("no suitable node (insufficient resources on 1 node)"),
          sim.tasks(task -> task.nodeId().isEmpty()).stream().map(t -> t.status().err()).toList());
    }
    cluster.done(cluster.update("agent", agent(0)));
    sim.run(HOUR);
    assertEquals("completed", updateState());
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    assertEquals(0, outdated());
  }

  @Test
  void startFirstUpdateSaysWhyItWaits() {
    Services.UpdateConfig startFirst =
        new Services.UpdateConfig(1L, HOUR.toNanos(), null, null, null, "start-first");
    cluster.done(createService("s", with(agent(0), startFirst)));
    cluster.done(createService("s2", reserving("other", 1, "node.hostname==host1")));
    sim.settle();
    cluster.done(cluster.update("agent", with(agent(1), startFirst)));
    sim.run(HOUR);
    assertEquals(3, outdated());
    assertEquals(List.of("n1"), awaitedNodes());
    assertEquals(
        "update in progress, waiting for node host1: no suitable node (insufficient resources on 1"
            + " node)",
        updateMessage());
    cluster.done(new Command.RemoveService(AT, "other"));
    sim.settle();
    assertEquals(2, outdated());
    assertEquals("update in progress", updateMessage());
    assertEquals(List.of(), awaitedNodes());
  }

  @Test
  void startFirstUpdateWithHostPortHasPendingTaskUntilOrderChanges() {
    Services.ServiceSpec next = with(agent(1), "vip", TestCluster.hostPort(53, 53));
    cluster.done(createService("s", with(agent(0), "vip", TestCluster.hostPort(53, 53))));
    sim.settle();
    Services.UpdateConfig startFirst =
        new Services.UpdateConfig(1L, null, null, null, null, "start-first");

    cluster.done(cluster.update("agent", with(next, startFirst)));
    sim.run(HOUR);

    assertEquals(3, outdated());
    assertEquals(
        List.of("no suitable node (host-mode port already in use on 1 node)"),
        sim.tasks(task -> task.nodeId().isEmpty()).stream().map(t -> t.status().err()).toList());

    cluster.done(cluster.update("agent", next));
    sim.run(HOUR);

    assertEquals("completed", updateState());
    assertEquals(0, outdated());
    assertEquals(List.of(), awaitedNodes());
  }

  private String updateMessage() {
    return String.valueOf(
        Objects.requireNonNull(cluster.service("agent").updateStatus()).message());
  }

  private void updateWhileNodeRestartsItsDaemon() {
    cluster.done(createService("s", agent(0)));
    sim.settle();
    cluster.status(2, NodeRecord.NodeState.DISCONNECTED);
    cluster.done(cluster.update("agent", agent(1)));
    sim.run(Duration.ofSeconds(30));
    assertEquals("updating", updateState());
    assertEquals(1, outdated());
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
  }

  @Test
  void updateWaitsForNodeThatRestartsItsDaemon() {
    updateWhileNodeRestartsItsDaemon();
    cluster.status(2, NodeRecord.NodeState.READY);
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    assertEquals(0, outdated());
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
  }

  @Test
  void updateGoesOnWithoutNodeThatDoesNotReturn() {
    updateWhileNodeRestartsItsDaemon();
    cluster.status(2, NodeRecord.NodeState.DOWN);
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    assertEquals("{n1=1, n3=1}", sim.spread());
  }

  @Test
  void nodeThatHadNoRoomBeforeDoesNotHoldUpUpdate() {
    cluster.done(createService("s", agent(1)));
    sim.settle();
    label("n1", "no");
    cluster.done(createService("s2", reserving("other", 1, "node.labels.agent==no")));
    sim.settle();
    label("n1", "yes");
    assertEquals(3, sim.running().size());
    Services.ServiceSpec next = agent(1);
    cluster.done(
        cluster.update("agent", next.withTaskTemplate(next.taskTemplate().withForceUpdate(1))));
    sim.run(HOUR);
    assertEquals("completed", updateState());
    assertEquals(0, outdated());
    assertEquals(3, sim.running().size());
  }

  @Test
  void nodeThatHadNoRoomBeforeKeepsOnePendingTask() {
    cluster.done(createService("s2", reserving("other", 1, "node.labels.agent!=no")));
    sim.settle();
    cluster.done(createService("s", agent(1)));
    sim.settle();
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    cluster.done(cluster.update("agent", agent(100)));
    sim.run(HOUR);
    assertEquals(2, sim.running().size());
    cluster.done(cluster.update("agent", agent(1)));
    sim.run(HOUR);
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    assertEquals(List.of("n1"), awaitedNodes());
  }

  private List<String> awaitedNodes() {
    return sim.tasks(task -> task.nodeId().isEmpty()).stream()
        .map(AwaitedNode::shownNodeId)
        .sorted()
        .toList();
  }

  @Test
  void unsuitableNodeHasPendingTaskUntilItCanRunIt() {
    cluster.done(createService("s2", reserving("two", 1, "node.hostname==host2")));
    cluster.done(createService("s3", reserving("three", 1, "node.hostname==host3")));
    sim.settle();
    cluster.done(createService("s", agent(1)));
    sim.run(HOUR);
    assertEquals(List.of("n2", "n3"), awaitedNodes());
    TaskRecord last = sim.tasks(task -> task.nodeId().isEmpty()).getLast();
    assertEquals("no suitable node (insufficient resources on 1 node)", last.status().err());
    cluster.done(new Command.RemoveService(AT, "three"));
    sim.settle();
    assertEquals("n3", cluster.task(last.id()).nodeId());
    assertEquals(List.of("n2"), awaitedNodes());
    label("n2", "no");
    assertEquals(List.of(), awaitedNodes());
  }

  @Test
  void nodeWithoutEngineHasPendingTaskOnlyIfItRanOne() {
    cluster.engines();
    cluster.describe("n3", CommandFormat.labels());
    Services.ServiceSpec spec = agent(0);
    cluster.done(
        createService(
            "s",
            spec.withTaskTemplate(
                spec.taskTemplate().with(TestCluster.container("nginx", null), "container"))));
    sim.settle();
    assertEquals("{n1=1, n2=1}", sim.spread());
    assertEquals(List.of(), awaitedNodes());
    cluster.describe("n2", CommandFormat.labels());
    cluster.report(sim.at(), TaskState.FAILED, sim.running().getLast().id());
    sim.run(HOUR);
    assertEquals(List.of("n2"), awaitedNodes());
  }

  @Test
  void updateIsNotCompletedWhileLockedManagerRunsOldTask() {
    cluster.done(createService("s", agent(0)));
    sim.settle();
    cluster.done(
        new Command.SetNodeStatus(
            sim.at(), "n1", NodeRecord.NodeState.UNKNOWN, NodeCondition.LOCKED.text()));

    cluster.done(cluster.update("agent", agent(1)));
    sim.run(HOUR);
    assertEquals("updating", updateState());
    assertEquals(
        "update in progress, waiting for node host1, which is not ready and has the old task",
        updateMessage());
    assertEquals(1, outdated());

    cluster.status(1, NodeRecord.NodeState.READY);
    sim.settle();
    assertEquals("update in progress", updateMessage());
    sim.run(HOUR);
    assertEquals("completed", updateState());
    assertEquals(0, outdated());
  }
}
