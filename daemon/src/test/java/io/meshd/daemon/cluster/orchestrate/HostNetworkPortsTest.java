package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.hostPort;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Placement of tasks on their nodes' own network, which open their ports themselves. */
class HostNetworkPortsTest {
  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private static Services.ServiceSpec onHost(int port) {
    return with(spec("web", 3, "host"), null, hostPort(port, port));
  }

  @Test
  void runningTaskHoldsItsPort() {
    cluster.done(createService("s", onHost(53)));
    sim.settle();
    cluster.status(3, NodeRecord.NodeState.DOWN);
    sim.settle();
    assertEquals("{n1=1, n2=1}", sim.spread());
    assertEquals(
        "no suitable node (host-mode port already in use on 2 nodes; 1 node not available for new"
            + " tasks)",
        sim.tasks(task -> task.nodeId().isEmpty()).getFirst().status().err());
  }

  @Test
  void outdatedTaskHoldsItsOldPort() {
    cluster.done(createService("s", onHost(53)));
    sim.settle();
    sim.stuck = task -> task.serviceId().equals("s");
    cluster.done(cluster.update("web", onHost(54)));
    cluster.done(cluster.update("web", onHost(55)));
    cluster.done(createService("s2", with(spec("dns", 3), null, hostPort(53, 53))));
    sim.run(Duration.ofSeconds(30));
    assertEquals(3, sim.tasks(t -> t.serviceId().equals("s2") && t.nodeId().isEmpty()).size());
    sim.stuck = task -> false;
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n1=2, n2=2, n3=2}", sim.spread());
  }

  /** A stack may be removed and deployed again at once, while its old tasks still end. */
  @Test
  void endingTaskOfRemovedServiceHoldsItsPort() {
    cluster.done(createService("s", onHost(53)));
    sim.settle();
    sim.stuck = task -> task.serviceId().equals("s");
    cluster.done(new Command.RemoveService(TestCluster.AT, "web"));
    cluster.done(createService("s2", onHost(53)));
    sim.run(Duration.ofSeconds(30));
    assertEquals(3, sim.tasks(t -> t.serviceId().equals("s2") && t.nodeId().isEmpty()).size());
    sim.stuck = task -> false;
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
  }
}
