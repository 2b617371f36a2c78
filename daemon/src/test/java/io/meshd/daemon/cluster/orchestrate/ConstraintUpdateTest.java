package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Changed constraints of running services, in virtual time; n2 and n3 are in zone b. */
class ConstraintUpdateTest {
  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  @BeforeEach
  void zones() {
    zone("n1", "a");
    zone("n2", "b");
    zone("n3", "b");
  }

  private void zone(String nodeId, String zone) {
    NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get(nodeId));
    cluster.done(
        new Command.UpdateNodeSpec(
            AT,
            nodeId,
            node.version(),
            new Nodes.NodeSpec(null, Map.of("zone", zone), node.spec().role(), "active")));
  }

  private static Services.ServiceSpec constrained(String... constraints) {
    return with(
        spec("web", 9),
        TestCluster.task(
            List.of("x"),
            new Services.RestartPolicy("on-failure", null, null, null),
            new Services.Placement(List.of(constraints), null, null, null),
            null));
  }

  private Set<String> running() {
    return sim.running().stream().map(TaskRecord::id).collect(Collectors.toSet());
  }

  private String updateState() {
    return String.valueOf(Objects.requireNonNull(cluster.service("web").updateStatus()).state());
  }

  @Test
  void mistypedConstraintStopsOneTaskOnly() {
    cluster.done(createService("s", constrained()));
    sim.settle();
    cluster.done(cluster.update("web", constrained("node.labels.zone==c")));
    sim.run(Duration.ofHours(1));
    assertEquals("updating", updateState());
    assertEquals(8, sim.running().size());
    assertEquals(
        List.of("no suitable node (scheduling constraints not satisfied on 3 nodes)"),
        sim.tasks(task -> task.nodeId().isEmpty()).stream().map(t -> t.status().err()).toList());
    cluster.done(cluster.update("web", constrained()));
    sim.settle();
    assertEquals(9, sim.running().size());
  }

  @Test
  void constraintCorrectedBeforeTasksRanIsOutdatedLikeOthers() {
    cluster.done(createService("s", constrained("node.labels.zone==c")));
    sim.settle();
    cluster.done(cluster.update("web", constrained("node.labels.zone==b")));
    sim.run(Duration.ofMinutes(1));
    assertEquals(9, sim.running().size());
    cluster.done(cluster.update("web", constrained("node.labels.zone==x")));
    sim.run(Duration.ofHours(1));
    assertEquals(8, sim.running().size());
  }

  @Test
  void mistypedConstraintStopsOneTaskOnlyAfterLabelOfEarlierOneWasRemoved() {
    cluster.done(createService("s", constrained("node.labels.zone==b")));
    sim.settle();
    cluster.done(cluster.update("web", constrained("node.hostname!=host1")));
    zone("n2", "");
    zone("n3", "");
    sim.settle();
    assertEquals(9, sim.running().size());
    cluster.done(cluster.update("web", constrained("node.hostname==hots2")));
    sim.run(Duration.ofHours(1));
    assertEquals(8, sim.running().size());
  }

  @Test
  void otherChangeOfNodeEndsNoTasksThatAnUpdateHasLeft() {
    cluster.done(createService("s", constrained()));
    sim.settle();
    cluster.done(cluster.update("web", constrained("node.labels.disk==ssd")));
    sim.run(Duration.ofMinutes(1));
    zone("n3", "c");
    sim.run(Duration.ofMinutes(1));
    assertEquals(8, sim.running().size());
  }

  @Test
  void nodeThatExcludesAnotherServiceKeepsTasksThatAnUpdateHasLeft() {
    Services.Placement zoneB =
        new Services.Placement(List.of("node.labels.zone==b"), null, null, null);
    cluster.done(createService("s", constrained()));
    cluster.done(
        createService(
            "s2", with(spec("db", 2), TestCluster.task(List.of("x"), null, zoneB, null))));
    sim.settle();
    cluster.done(cluster.update("web", constrained("node.labels.disk==ssd")));
    sim.run(Duration.ofMinutes(1));
    zone("n3", "c");
    sim.run(Duration.ofMinutes(1));
    assertEquals(8, sim.running().stream().filter(t -> t.serviceId().equals("s")).count());
    assertEquals(
        List.of("n2", "n2"),
        sim.running().stream()
            .filter(t -> t.serviceId().equals("s2"))
            .map(t -> t.nodeId())
            .toList());
  }

  @Test
  void tasksMoveOneAtATimeAndOthersStay() {
    cluster.done(createService("s", constrained()));
    sim.settle();
    Set<String> staying =
        sim.running().stream()
            .filter(task -> !task.nodeId().equals("n1"))
            .map(TaskRecord::id)
            .collect(Collectors.toSet());
    sim.mostDown = 0;
    cluster.done(cluster.update("web", constrained("node.labels.zone==b")));
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    assertEquals("{n2=5, n3=4}", sim.spread());
    assertTrue(running().containsAll(staying));
    assertEquals(1, sim.mostDown);
  }

  @Test
  void failureOfMovedTaskRollsBack() {
    Services.UpdateConfig config =
        new Services.UpdateConfig(1L, 1_000_000_000L, "rollback", null, null, null);
    cluster.done(createService("s", with(constrained(), config)));
    sim.settle();
    Set<String> before = running();
    sim.crashing = task -> !Constraint.of(task.spec()).isEmpty();
    cluster.done(cluster.update("web", with(constrained("node.labels.zone==b"), config)));
    sim.run(Duration.ofMinutes(1));
    assertEquals("rollback_completed", updateState());
    assertEquals(9, sim.running().size());
    assertEquals(8, running().stream().filter(before::contains).count());
    assertNull(cluster.service("web").rollbackSpec());
  }

  @Test
  void relabelledNodeLosesItsTasksAtOnce() {
    cluster.done(createService("s", constrained("node.labels.zone==b")));
    sim.settle();
    zone("n3", "a");
    sim.decide().commands().forEach(cluster::done);
    assertEquals("{n2=5}", sim.spread());
    sim.settle();
    assertEquals("{n2=9}", sim.spread());
    assertNull(cluster.service("web").updateStatus());
  }

  @Test
  void relabelledNodeLosesItsTasksAtOnceWithLaterConstraint() {
    cluster.done(createService("s", constrained()));
    sim.settle();
    cluster.done(cluster.update("web", constrained("node.labels.zone!=c")));
    sim.settle();
    zone("n3", "c");
    sim.decide().commands().forEach(cluster::done);
    assertEquals("{n1=3, n2=3}", sim.spread());
  }

  @Test
  void completedTaskDoesNotMove() {
    cluster.done(createService("s", constrained()));
    sim.settle();
    running().forEach(id -> cluster.report(sim.at(), TaskState.COMPLETE, id));
    sim.settle();
    cluster.done(cluster.update("web", constrained("node.labels.zone==b")));
    sim.run(Duration.ofMinutes(1));
    assertEquals(9, cluster.state().tasks().size());
  }
}
