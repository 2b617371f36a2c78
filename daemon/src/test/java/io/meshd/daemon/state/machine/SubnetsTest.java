package io.meshd.daemon.state.machine;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.port;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Networks;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Networks with several subnets, and ingress networks that a user made. */
class SubnetsTest {
  private final TestCluster cluster = TestCluster.of(2);

  private static Networks.IpamConfig subnet(String cidr, @Nullable String gateway) {
    return new Networks.IpamConfig(cidr, null, gateway, null);
  }

  private static Command.CreateNetwork network(
      String name, boolean ingress, Networks.IpamConfig... configs) {
    return new Command.CreateNetwork(
        AT,
        name,
        new Networks.CreateRequest(
            name,
            "overlay",
            null,
            null,
            null,
            null,
            new Networks.Ipam("default", null, Arrays.asList(configs)),
            null,
            !ingress,
            ingress,
            null,
            null,
            Map.of(NetworkRecord.MTU_OPTION, "1400"),
            null));
  }

  private String attach(String id, @Nullable String address) {
    cluster.done(new Command.AttachContainer(AT, id, "n1", "net", address));
    return Objects.requireNonNull(cluster.state().endpoints().get(id)).attachment().address();
  }

  @Test
  void secondSubnetGivesAddressesWhenFirstIsFull() {
    cluster.done(
        network("net", false, subnet("10.1.0.0/29", null), subnet("10.2.0.0/24", "10.2.0.9")));
    NetworkRecord net = cluster.network("net");
    assertEquals("10.1.0.1", net.gateway());
    assertEquals(List.of(new Ipv4Subnet("10.2.0.0/24", null, "10.2.0.9")), net.moreSubnets());
    for (int i = 2; i < 7; i++) {
      assertEquals("10.1.0." + i, attach("first" + i, null));
    }
    assertEquals("10.2.0.1", attach("a", null));
    cluster.done(createService("s", spec("web", 1, "net")));
    assertEquals("10.2.0.2/24", cluster.service("web").virtualIps().getFirst().addr());
    // A place that becomes free in the first subnet is used again.
    cluster.done(new Command.DetachEndpoint(AT, "first3"));
    assertEquals("10.1.0.3", attach("b", null));
    assertEquals("10.2.0.77", attach("c", "10.2.0.77"));
    assertEquals(List.of("10.1.0.0/29"), net.subnetsBeside("10.2.0.77"));
    assertEquals(
        "no configured subnet contains IP address 10.3.0.1: network net has 10.1.0.0/29,"
            + " 10.2.0.0/24",
        cluster.refusal(new Command.AttachContainer(AT, "d", "n1", "net", "10.3.0.1")));
    StateMachine other = new StateMachine();
    other.restore(cluster.machine().snapshot());
    assertEquals(cluster.state(), other.state());
  }

  @Test
  void subnetsOverlapWithNoOther() {
    cluster.done(network("net", false, subnet("10.1.0.0/24", null), subnet("10.2.0.0/24", null)));
    assertEquals(
        "Pool overlaps with other one on this address space: subnet 10.2.0.0/16 of network x"
            + " overlaps with subnet 10.2.0.0/24 of network net",
        cluster.refusal(network("x", false, subnet("10.2.0.0/16", null))));
    assertEquals(
        "Pool overlaps with other one on this address space: subnets 10.3.0.0/24 and 10.3.0.0/25"
            + " of network x",
        cluster.refusal(
            network("x", false, subnet("10.3.0.0/24", null), subnet("10.3.0.0/25", null))));
  }

  /** Its switch would have the addresses, but its tasks no route to them. */
  @Test
  void nodeOfEarlierVersionHasNoEndpointOnSeveralSubnets() {
    cluster.done(network("net", false, subnet("10.1.0.0/24", null), subnet("10.2.0.0/24", null)));
    cluster.describe("n2", Map.of());
    assertEquals(
        "network net has multiple subnets, which meshd on host2 does not support: upgrade it first",
        cluster.refusal(new Command.AttachContainer(AT, "a", "n2", "net", null)));
  }

  @Test
  void ingressNetworkIsReplacedWhileNoPortIsPublished() {
    cluster.done(createService("s", with(spec("web", 1), null, port(8080, 80))));
    Command.RemoveIngress remove = new Command.RemoveIngress(AT, "ingress");
    assertEquals(
        "ingress network cannot be removed because service s depends on it",
        cluster.refusal(remove));
    cluster.done(cluster.update("web", spec("web", 1)));
    cluster.done(remove);
    assertTrue(cluster.state().nodeAddresses().isEmpty());
    assertEquals(
        "service needs ingress network, but no ingress network is present",
        cluster.refusal(cluster.update("web", with(spec("web", 1), null, port(8080, 80)))));
    cluster.done(network("mine", true, subnet("10.77.0.0/24", null)));
    assertTrue(cluster.network("mine").ingress());
    assertEquals(
        "ingress network (mine) is already present",
        cluster.refusal(network("other", true, subnet("10.78.0.0/24", null))));
    assertNotNull(cluster.state().nodeAddresses().get(NodeAddress.key("mine", "n2")));
    cluster.done(cluster.update("web", with(spec("web", 1), null, port(8080, 80))));
    assertEquals("mine", cluster.service("web").virtualIps().getFirst().networkId());
  }
}
