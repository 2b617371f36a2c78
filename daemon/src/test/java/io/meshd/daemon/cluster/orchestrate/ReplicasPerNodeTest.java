package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A service with at most one task per node, in virtual time. */
class ReplicasPerNodeTest {
  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private static Services.ServiceSpec onePerNode(String command) {
    Services.Placement placement = new Services.Placement(null, null, 1L, null);
    return with(spec("web", 3), TestCluster.task(List.of(command), null, placement, null));
  }

  @Test
  void updateGetsThePlacesThatItFrees() {
    cluster.status(3, NodeRecord.NodeState.DOWN);
    cluster.done(createService("s", onePerNode("v1")));
    sim.settle();
    assertEquals("{n1=1, n2=1}", sim.spread());
    sim.stuck = task -> task.desiredState() == TaskState.SHUTDOWN;
    cluster.done(cluster.update("web", onePerNode("v2")));
    sim.settle();
    assertEquals("{n2=1}", sim.spread());
    sim.stuck = task -> false;
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n1=1, n2=1}", sim.spread());
    assertTrue(sim.running().stream().allMatch(cluster.service("web")::isUpToDate));
  }

  @Test
  void startFirstUpdateDoesNotWaitForEndingTasks() {
    Services.UpdateConfig startFirst =
        new Services.UpdateConfig(1L, null, null, null, null, "start-first");
    cluster.node(4);
    cluster.done(createService("s", with(onePerNode("v1"), startFirst)));
    sim.settle();
    sim.stuck = task -> task.desiredState() == TaskState.SHUTDOWN;
    cluster.done(cluster.update("web", with(onePerNode("v2"), startFirst)));
    sim.settle();
    assertEquals(3, sim.running().size());
    assertTrue(sim.running().stream().allMatch(cluster.service("web")::isUpToDate));
  }
}
