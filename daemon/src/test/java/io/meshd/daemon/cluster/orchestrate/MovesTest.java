package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Containers;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Updates with start-first, drains and rebalancing. */
class MovesTest {
  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;
  private int ids;

  private static Services.ServiceSpec web(int replicas, String order) {
    return with(
        spec("web", replicas), new Services.UpdateConfig(1L, null, null, null, null, order));
  }

  private static Services.ServiceSpec withVolume(Services.ServiceSpec spec) {
    Services.TaskSpec task = spec.taskTemplate();
    var mount = new Containers.Mount("volume", "data", "/data", false, null, null, null, null);
    return with(spec, task.with(task.containerSpec().withMounts(List.of(mount)), task.runtime()));
  }

  private String create(Services.ServiceSpec spec) {
    cluster.done(createService("web", spec));
    sim.settle();
    return sim.running().getFirst().id();
  }

  private void listen(String id, int ports) {
    cluster.done(
        new Command.ReportTasks(
            sim.at(),
            List.of(new Command.Report(id, cluster.task(id).status().withListeners(ports)))));
    sim.settle();
  }

  private void set(String availability, String... nodes) {
    for (String id : nodes) {
      NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get(id));
      cluster.done(
          new Command.UpdateNodeSpec(
              sim.at(),
              id,
              node.version(),
              new Nodes.NodeSpec(null, Map.of(), node.spec().role(), availability)));
    }
    sim.run(Duration.ofSeconds(1));
  }

  private Rebalancing plan() {
    return new Rebalancing(cluster.state(), cluster.service("web"), true);
  }

  private void moveOne() {
    assertNull(plan().obstacle(false));
    cluster.done(
        plan().begin(plan().batch(plan().moves(sim.now)), sim.at(), () -> "moved" + ids++));
    sim.run(Duration.ofSeconds(30));
  }

  private void crowd(Services.ServiceSpec spec) {
    set("pause", "n2", "n3");
    var _ = create(spec);
    set("active", "n2", "n3");
  }

  @Test
  void updateKeepsOldTaskUntilNewOneListensOnAsManyPortsOrForOneMinute() {
    Services.ServiceSpec spec = web(2, "start-first");
    String first = create(spec);
    String second = sim.running().getLast().id();
    listen(first, 2);
    listen(second, 2);
    cluster.done(
        cluster.update("web", spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(1))));
    sim.run(Duration.ofSeconds(30));
    String next = sim.running().getLast().id();
    listen(next, 1);
    assertEquals(List.of(first, second, next), sim.running().stream().map(TaskRecord::id).toList());

    listen(next, 2);
    assertFalse(cluster.task(first).running());

    sim.run(Duration.ofSeconds(59));
    assertTrue(cluster.task(second).running() && RollingUpdate.active(cluster.service("web")));
    sim.run(Duration.ofSeconds(2));
    assertFalse(cluster.task(second).running() || RollingUpdate.active(cluster.service("web")));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, TaskRecord.Status.UNCOUNTED})
  void drainedTaskServesUntilItsReplacementIsReady(int listeners) {
    listen(create(web(1, "start-first")), 1);
    set("drain", "n1");
    assertEquals("{n1=1, n2=1}", sim.spread());

    listen(sim.running().getLast().id(), listeners);

    assertEquals("{n2=1}", sim.spread());
  }

  @Test
  void drainedTaskStopsAfterFiveMinutesOfCrashingReplacements() {
    String old = create(web(1, "start-first"));
    listen(old, 1);
    sim.crashing = task -> !task.id().equals(old);
    set("drain", "n1");
    sim.newLeader();

    sim.run(SlotBuilder.DRAIN_WAIT.minusSeconds(2));
    assertTrue(cluster.task(old).running());
    sim.run(Duration.ofSeconds(2));
    assertEquals("{}", sim.spread());
  }

  @ParameterizedTest
  @CsvSource({
    "stop-first, false, active",
    "start-first, true, active",
    "start-first, false, pause"
  })
  void otherDrainedTasksStopImmediately(String order, boolean volume, String otherNodes) {
    String old = create(volume ? withVolume(web(1, order)) : web(1, order));
    listen(old, 1);
    set(otherNodes, "n2", "n3");

    set("drain", "n1");

    assertEquals(TaskState.SHUTDOWN, cluster.task(old).status().state());
  }

  @ParameterizedTest
  @CsvSource({"stop-first, 1", "start-first, 0"})
  void rebalanceMovesAsFewTasksAsNeeded(String order, int mostDown) {
    crowd(web(7, order));
    ServiceRecord before = cluster.service("web");
    sim.mostDown = 0;

    for (int left = 4; left > 0; left--) {
      assertEquals(left, plan().moves(sim.now).size());
      moveOne();
    }

    assertEquals("{n1=3, n2=2, n3=2}", sim.spread());
    assertEquals(List.of(), plan().moves(sim.now));
    assertEquals(mostDown, sim.mostDown);
    assertEquals(before, cluster.service("web"));
  }

  @Test
  void failedMoveLeavesTheOldTask() {
    crowd(web(2, "start-first"));
    sim.running().forEach(task -> listen(task.id(), 1));
    sim.crashing = task -> !task.nodeId().equals("n1");

    moveOne();

    assertEquals("{n1=2}", sim.spread());
    assertEquals(3, cluster.state().tasks().size());
  }

  @Test
  void writableMountMovesOnlyByForce() {
    crowd(withVolume(web(2, "stop-first")));

    assertTrue(String.valueOf(plan().obstacle(false)).contains("writable mount"));
    assertNull(plan().obstacle(true));
  }

  @Test
  void taskThatCrashesLateButBeforeItListensFailsTheUpdate() {
    Services.ServiceSpec spec = web(1, "start-first");
    String old = create(spec);
    listen(old, 1);
    cluster.done(
        cluster.update("web", spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(1))));
    sim.run(Duration.ofSeconds(30));

    sim.crashing = task -> !task.id().equals(old);
    sim.run(Duration.ofSeconds(30));

    assertEquals("paused", Objects.requireNonNull(cluster.service("web").updateStatus()).state());
    assertTrue(cluster.task(old).running());
  }
}
