package io.meshd.daemon.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Networks;
import io.meshd.daemon.state.machine.EndingNetworks;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BridgeLabelsTest {
  private final TestCluster cluster = TestCluster.of(2);

  @Test
  void nodeReportsOnlySubnetsThatAnOverlayCouldGet() {
    assertEquals(Map.of(), BridgeLabels.ofSubnets(List.of("172.17.0.0/16"), cluster.state()));
    assertEquals(
        Map.of(BridgeLabels.SUBNETS, "10.0.1.0/24,10.0.3.0/24"),
        BridgeLabels.ofSubnets(
            List.of("10.0.3.0/24", "fd00::/64", "172.17.0.0/16", "10.0.1.0/24"), cluster.state()));
  }

  @Test
  void nodeReportsOnlyUnusualEgressSubnets() {
    assertEquals(Map.of(), BridgeLabels.ofEgress(List.of("172.18.0.0/16", "fd00:a::/64")));
    assertEquals(
        Map.of(BridgeLabels.EGRESS_SUBNETS, "10.200.0.0/24,2001:db8::/64"),
        BridgeLabels.ofEgress(List.of("2001:db8::/64", "172.17.0.0/16", "10.200.0.0/24")));
  }

  @ParameterizedTest
  @CsvSource({
    "'',                        172.17.0.0/16, 10.0.1.0/24",
    "'',                        10.0.1.0/24,   10.0.2.0/24",
    "'10.0.2.0/23,junk,1/99',   10.0.1.0/24,   10.0.4.0/24",
    "10.0.0.0/8,                172.17.0.0/16, 10.0.1.0/24"
  })
  void overlayAvoidsBridgesWhereItCan(String reported, String own, String expected) {
    cluster.describe("n2", Map.of(BridgeLabels.SUBNETS, reported));
    Networks.CreateRequest request = TestCluster.createNetwork("id", "net").request();

    cluster.done(
        TestCluster.createNetwork(
            "id", new EndingNetworks().withSubnet(request, cluster.state(), List.of(own))));

    assertEquals(expected, cluster.network("net").subnet());
  }
}
