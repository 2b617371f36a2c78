package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.GenericResources;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Placement of tasks that reserve GPUs: n1 names two of them, n2 has a number, n3 none. */
class GenericResourcesTest {
  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private void node(String id, String resources) {
    Map<String, String> labels = new HashMap<>(CommandFormat.labels());
    labels.put(GenericResources.LABEL, resources);
    cluster.describe(id, labels);
  }

  private static Services.ServiceSpec reserving(int gpus, long replicas) {
    Services.ServiceSpec web = spec("web", replicas);
    Services.TaskSpec task = web.taskTemplate();
    Map<String, Object> gpu = Map.of("DiscreteResourceSpec", Map.of("Kind", "gpu", "Value", gpus));
    return with(
        web,
        new Services.TaskSpec(
            task.containerSpec(),
            Map.of("Reservations", Map.of("GenericResources", List.of(gpu))),
            null,
            null,
            null,
            null,
            null,
            "process"));
  }

  private List<String> environments() {
    return sim.running().stream()
        .map(task -> task.nodeId() + " " + String.join(",", GenericResources.environment(task)))
        .sorted()
        .toList();
  }

  @Test
  void tasksGetWhatTheirNodeHasLeft() {
    node("n1", "gpu=A,gpu=B,ssd=1");
    node("n2", "gpu=1");
    cluster.done(createService("s", reserving(1, 4)));
    sim.settle();
    List<String> all =
        List.of("n1 DOCKER_RESOURCE_GPU=A", "n1 DOCKER_RESOURCE_GPU=B", "n2 DOCKER_RESOURCE_GPU=1");
    assertEquals(all, environments());
    assertEquals(
        List.of("no suitable node (insufficient resources on 3 nodes)"),
        cluster.state().tasks().values().stream()
            .filter(task -> task.nodeId().isEmpty())
            .map(TaskRecord::status)
            .map(TaskRecord.Status::err)
            .toList());
    cluster.done(cluster.update("web", reserving(2, 1)));
    sim.settle();
    assertEquals(List.of("n1 DOCKER_RESOURCE_GPU=A,B"), environments());
  }

  @Test
  void lowerReservationMakesRoomForWaitingTasks() {
    node("n1", "gpu=8");
    cluster.done(createService("s", reserving(5, 3)));
    sim.settle();
    assertEquals("{n1=1}", sim.spread());
    cluster.done(cluster.update("web", reserving(1, 3)));
    sim.run(Duration.ofMinutes(1));
    assertEquals(Collections.nCopies(3, "n1 DOCKER_RESOURCE_GPU=1"), environments());
  }

  @Test
  void updateWithoutRoomStopsNoOtherTaskWhenNodeGoesDown() {
    List.of("n1", "n2", "n3").forEach(id -> node(id, "gpu=1"));
    cluster.done(createService("s", reserving(1, 3)));
    sim.settle();
    cluster.done(cluster.update("web", reserving(20, 3)));
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n2=1, n3=1}", sim.spread());
    cluster.status(1, NodeRecord.NodeState.DOWN);
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n2=1, n3=1}", sim.spread());
  }

  @Test
  void updatesWithoutRoomStopOneTaskOnly() {
    List.of("n1", "n2", "n3").forEach(id -> node(id, "gpu=2"));
    cluster.done(createService("s", reserving(1, 3)));
    sim.settle();
    sim.mostDown = 0;
    for (int gpus : List.of(20, 21, 2)) {
      cluster.done(cluster.update("web", reserving(gpus, 3)));
      sim.run(Duration.ofMinutes(1));
    }
    assertEquals(1, sim.mostDown);
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    assertTrue(sim.running().stream().allMatch(cluster.service("web")::isUpToDate));
  }
}
