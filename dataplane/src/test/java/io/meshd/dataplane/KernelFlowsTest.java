package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.ForwardingSpec.Balancing;
import java.net.DatagramSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Long flows that the kernel carries between two tasks of a node. */
@Timeout(300)
@Tag("root")
class KernelFlowsTest {
  private static final String NEIGHBOUR = "10.0.1.5";

  private final TestNamespaces namespaces = new TestNamespaces();
  private TestNode node;
  private String task;
  private String neighbour;

  @BeforeEach
  void twoTasks() throws Exception {
    String ours = namespaces.add("nA");
    TestNode.join(ours, "10.99.0.1", namespaces.add("nB"), "10.99.0.2");
    node =
        new TestNode(
            namespaces, ours, "10.99.0.1", PathTiming.DEFAULT, DataplaneConfig.FLOW_CACHE_LEASE);
    task = node.task("cA", "10.0.1.3");
    neighbour = node.task("cB", NEIGHBOUR);
    node.apply();
  }

  @AfterEach
  void remove() {
    node.close();
    namespaces.close();
  }

  /** The kernel asks for the address of a neighbour that is in use about once a minute. */
  @Test
  void datagramsGoOnWhileNobodyAnswersArp() throws Exception {
    try (DatagramSocket here = FlowCacheTest.socket(task, "10.0.1.3");
        DatagramSocket beside = FlowCacheTest.socket(neighbour, NEIGHBOUR)) {
      assertTrue(FlowCacheTest.arrives(here, beside));
      node.close();
      // Two questions a second. The kernel gives up after three by default, which is within the
      // test. meshd allows 40: the 20 seconds that they take are enough on a busy machine too.
      TestNamespaces.in(task, "sysctl", "-qw", "net.ipv4.neigh.eth0.retrans_time_ms=500");
      String mac = TestNode.mac(Ipv4Address.parse(NEIGHBOUR)).toString();
      TestNamespaces.ip(
          task, List.of("neigh change " + NEIGHBOUR + " lladdr " + mac + " dev eth0 nud probe"));
      await().during(Duration.ofSeconds(2)).until(() -> FlowCacheTest.arrives(here, beside));
    }
  }

  /** The list comes from the switch, which sees a frame of such a flow only once in ten seconds. */
  @Test
  void busyFlowIsNotListedAsIdle() throws Exception {
    node.service("10.0.1.2", Balancing.DEFAULT, TestNode.backend(NEIGHBOUR));
    node.apply();
    try (TcpPair connection = TcpPair.connect(task, neighbour, NEIGHBOUR, "10.0.1.2")) {
      await()
          .during(Duration.ofSeconds(5))
          .until(
              () -> {
                connection.exchange();
                return idleSeconds() <= 2;
              });
    }
  }

  private int idleSeconds() {
    List<Integer> idle = new ArrayList<>();
    node.dataplane().flows(flow -> idle.add(flow.idleSeconds()));
    return Collections.max(idle);
  }
}
