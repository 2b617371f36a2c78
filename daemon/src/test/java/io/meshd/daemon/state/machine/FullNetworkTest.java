package io.meshd.daemon.state.machine;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.port;
import static io.meshd.daemon.state.TestCluster.request;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node that joins while a network with a published service has no free address. */
class FullNetworkTest {
  private static final String FULL =
      "no available IPv4 addresses on this network's address pools: tiny (tiny)";

  private final TestCluster cluster = TestCluster.of(1);

  /** The five addresses: two virtual IPs, the first node's, and two tasks'. */
  @BeforeEach
  void fullNetwork() {
    cluster.done(
        TestCluster.createNetwork(
            "tiny", request("tiny", "10.77.0.0/29", null, null, true, Map.of())));
    cluster.done(createService("db", spec("db", 0, "tiny")));
    cluster.done(createService("web", with(spec("web", 2, "tiny"), null, port(8080, 80))));
    cluster.tasks("web", "n1", "t1", "t2");
    cluster.report(TaskState.RUNNING, "t1", "t2");
    cluster.node(2);
    assertEquals(List.of("n1"), served());
  }

  /** The nodes with an address on the network. */
  private List<String> served() {
    return cluster.state().nodeAddresses().values().stream()
        .filter(address -> address.attachment().networkId().equals("tiny"))
        .map(NodeAddress::nodeId)
        .sorted()
        .toList();
  }

  @Test
  void publishedServiceCanBeUpdatedAndRolledBack() {
    cluster.done(cluster.update("web", with(spec("web", 1, "tiny"), null, port(8081, 80))));
    long version = cluster.service("web").version();
    cluster.done(
        new Command.UpdateService(
            AT,
            "web",
            version,
            with(spec("web", 2, "tiny"), null, port(8080, 80)),
            "update rolled back"));
    assertEquals(
        FULL, cluster.refusal(cluster.update("db", with(spec("db", 0, "tiny"), null, port(1, 1)))));
  }

  @Test
  void nodeGetsAddressOfSurplusTaskButNotOfReplacedOne() {
    cluster.done(new Command.SetDesiredState(AT, List.of("t1"), TaskState.SHUTDOWN));
    cluster.report(TaskState.SHUTDOWN, "t1");
    cluster.done(new Command.RemoveTasks(AT, List.of("t1")));
    cluster.tasks("web", "n1", "t3");
    assertEquals("n1", cluster.task("t3").nodeId());
    assertEquals(List.of("n1"), served());
    cluster.done(cluster.update("web", with(spec("web", 1, "tiny"), null, port(8080, 80))));
    cluster.done(new Command.SetDesiredState(AT, List.of("t2"), TaskState.REMOVE));
    cluster.report(TaskState.SHUTDOWN, "t2");
    cluster.done(new Command.RemoveTasks(AT, List.of("t2")));
    assertEquals(List.of("n1", "n2"), served());
  }

  @Test
  void nodeGetsAddressOfRemovedNode() {
    cluster.done(new Command.RemoveService(AT, "db"));
    cluster.node(3);
    assertEquals(List.of("n1", "n2"), served());
    cluster.status(2, NodeRecord.NodeState.DOWN);
    cluster.done(new Command.RemoveNode(AT, "n2", false));
    assertEquals(List.of("n1", "n3"), served());
  }
}
