package io.meshd.daemon.state.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FirstIngressTest {
  /** The node's address is 192.0.2.1. */
  @ParameterizedTest
  @CsvSource({
    "10.0.0.0/8,   172.17.0.0/16 10.0.1.0/24 fd00::/64,       10.0.0.0/24",
    "10.0.0.0/8,   10.0.0.0/16,                               10.255.255.0/24",
    "10.0.0.0/8,   10.0.0.0/24 10.255.253.8/29 10.255.254.0/23, 10.255.252.0/24",
    "10.0.0.0/16,  10.0.0.0/8,                                10.0.0.0/24",
    "192.0.2.0/23, 172.17.0.0/16,                             192.0.3.0/24"
  })
  void avoidsBridgesAndAddressOfFirstNodeWhereItCan(String pool, String bridges, String expected) {
    TestCluster cluster = new TestCluster();
    cluster.done(
        new Command.InitCluster(
            TestCluster.AT, "c", "first", List.of(pool), 0, 0, "w", "m", "g", null, null));
    cluster.node(1);

    FirstIngress.move(cluster.state(), List.of(bridges.split(" ", -1)), "second")
        .forEach(cluster::done);

    NetworkRecord network = cluster.network("ingress");
    assertEquals(expected, network.subnet());
    assertTrue(network.ingress());
    assertEquals(
        List.of(NodeAddress.key(network.id(), "n1")),
        List.copyOf(cluster.state().nodeAddresses().keySet()));
  }
}
