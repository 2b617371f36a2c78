package io.meshd.daemon.state.machine;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.port;
import static io.meshd.daemon.state.TestCluster.request;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.PortSlice;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class AbandonedNodesTest {
  private static final String ALMOST_A_DAY = "2026-01-03T03:04:00.000000000Z";
  private static final String NEXT_DAY = "2026-01-03T03:05:00.000000000Z";

  private TestCluster cluster = TestCluster.of(3);

  private void set(String node, NodeCondition condition) {
    cluster.done(new Command.SetNodeStatus(AT, node, condition.state(), condition.text()));
  }

  /** The network has five addresses, of which the virtual IP takes one. */
  private void publish() {
    cluster.done(
        TestCluster.createNetwork(
            "tiny", request("tiny", "10.77.0.0/29", null, null, true, Map.of())));
    cluster.done(createService("web", with(spec("web", 0, "tiny"), null, port(8080, 80))));
  }

  private static Command takeAddress(String at, String name) {
    return new Command.CreateService(at, name, spec(name, 0, "tiny"));
  }

  private List<String> served() {
    return cluster.state().nodeAddresses().values().stream()
        .filter(address -> address.attachment().networkId().equals("tiny"))
        .map(NodeAddress::nodeId)
        .sorted()
        .toList();
  }

  private NodeRecord node(String id) {
    return Objects.requireNonNull(cluster.state().nodes().get(id));
  }

  @Test
  void goneNodeGetsItsAddressOnlyWhenItReturns() {
    set("n2", NodeCondition.FAILED);
    set("n3", NodeCondition.NO_CONTROL);
    publish();
    assertEquals(List.of("n1", "n3"), served());

    cluster.status(2, NodeRecord.NodeState.READY);
    assertEquals(List.of("n1", "n2", "n3"), served());
  }

  @Test
  void olderManagerKeepsTheOldRule() {
    cluster = TestCluster.withOlderManager();
    cluster.node(2);
    set("n2", NodeCondition.LEFT);
    publish();

    assertEquals(List.of("n1", "n2"), served());
    assertFalse(node("n2").abandoned());
  }

  @Test
  void silentNodeLosesItsAddressOnlyAfterOneDayAndOnFullNetwork() {
    publish();
    set("n2", NodeCondition.FAILED);
    set("n3", NodeCondition.NO_GOSSIP);
    cluster.done(takeAddress(AT, "a"));
    assertTrue(cluster.refusal(takeAddress(ALMOST_A_DAY, "b")).contains("no available IPv4"));
    cluster.done(new Command.CreateService(NEXT_DAY, "elsewhere", spec("elsewhere", 0)));
    assertEquals(List.of("n1", "n2", "n3"), served());

    cluster.done(takeAddress(NEXT_DAY, "b"));

    assertEquals(List.of("n1", "n3"), served());
    assertEquals(AT, node("n2").updatedAt());
    assertTrue(cluster.refusal(takeAddress(NEXT_DAY, "c")).contains("no available IPv4"));
  }

  @Test
  void oneCommandTakesDistinctAddressesFromNodesThatLeftAndTheirTasks() {
    publish();
    cluster.tasks("web", "n3", "old");
    set("n2", NodeCondition.LEFT);
    set("n3", NodeCondition.LEFT);
    List<String> ids = List.of("2", "3", "4");

    cluster.done(
        new Command.CreateTasks(
            AT,
            "web",
            ids.stream()
                .map(
                    id ->
                        new Command.NewTask(id, Long.parseLong(id), "n1", TaskState.RUNNING, null))
                .toList()));

    assertEquals(
        3, ids.stream().flatMap(id -> cluster.task(id).attachments().stream()).distinct().count());
    assertEquals(List.of(), cluster.task("old").attachments());
  }

  @Test
  void nodeOnFullNetworkGetsTheAddressOfOneThatLeaves() {
    publish();
    cluster.node(4);
    cluster.node(5);

    set("n2", NodeCondition.LEFT);

    assertEquals(List.of("n1", "n3", "n4", "n5"), served());
  }

  @Test
  void containerOnAbandonedNodeDoesNotKeepItsNetwork() {
    cluster.done(TestCluster.createNetwork("net", "net"));
    cluster.done(new Command.AttachContainer(AT, "e", "n2", "net", null));
    set("n2", NodeCondition.FAILED);
    assertTrue(cluster.refusal(new Command.RemoveNetwork(AT, "net")).contains("in use"));

    cluster.done(new Command.RemoveNetwork(NEXT_DAY, "net"));

    assertEquals(Map.of(), cluster.state().endpoints());
  }

  @Test
  void slicesOfRemovedAndAbandonedNodesGoToThoseWithout() {
    assertEquals(PortSlice.COUNT, NodeRecord.SLICES);
    cluster = TestCluster.of(130);
    set("n3", NodeCondition.FAILED);
    cluster.done(new Command.RemoveNode(AT, "n2", true));
    assertEquals(1, node("n129").number());
    assertEquals(128, node("n129").formerNumber());
    assertTrue(node("n130").lacksSlice());

    cluster.done(new Command.CreateService(NEXT_DAY, "any", spec("any", 0)));
    cluster.status(3, NodeRecord.NodeState.READY);

    assertEquals(2, node("n130").number());
    assertEquals(130, node("n3").number());
  }
}
