package io.meshd.daemon.state.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Networks adopted from a Docker Swarm. */
class AdoptedNetworksTest {
  private static final String AT = TestCluster.AT;
  private static final AdoptedNetwork.Service WEB =
      new AdoptedNetwork.Service("s", "web", "10.50.0.2", List.of("10.50.0.3"), List.of());

  private final TestCluster cluster = TestCluster.of(2);

  @BeforeEach
  void adopt() {
    cluster.done(adoption("a", "swarmid", "swnet", "10.50.0.0/24"));
  }

  private static Command adoption(String id, String swarmId, String name, String subnet) {
    return new Command.AdoptNetwork(
        AT, id, swarmId, name, subnet, null, Map.of("com.docker.network.driver.mtu", "1400"));
  }

  private static Command attach(String id, String node, String address) {
    return new Command.AttachContainer(AT, id, node, "a", address);
  }

  private AdoptedNetwork swarm() {
    return Objects.requireNonNull(cluster.network("swnet").swarm());
  }

  @Test
  void adoptsNetworkOnce() {
    NetworkRecord network = cluster.network("swnet");
    assertEquals("10.50.0.1", network.gateway());
    assertEquals(4097, network.vni());
    assertFalse(network.attachable());
    assertEquals(Map.of("com.docker.network.driver.mtu", "1400"), network.options());
    assertEquals(new AdoptedNetwork("swarmid", List.of()), network.swarm());
    long version = cluster.state().version();
    assertEquals("a", cluster.done(adoption("b", "swarmid", "other", "10.50.0.0/24")).id());
    assertEquals(version, cluster.state().version());
    assertEquals(
        "network swnet already has the subnet 10.50.0.0/24",
        cluster.refusal(adoption("b", "swarmid", "swnet", "10.51.0.0/24")));
    assertEquals(
        "invalid CIDR address: 10.51.0.0",
        cluster.refusal(adoption("b", "other", "swnet", "10.51.0.0")));
  }

  @Test
  void usesSwarmIdIfNameIsTaken() {
    cluster.done(adoption("b", "secondid", "swnet", "10.51.0.0/24"));
    assertEquals("10.51.0.0/24", cluster.network("secondid").subnet());
  }

  @Test
  void refusesOverlappingNetwork() {
    assertEquals(
        "Pool overlaps with other one on this address space: subnet 10.50.0.128/25 of network other"
            + " overlaps with subnet 10.50.0.0/24 of network swnet",
        cluster.refusal(adoption("b", "secondid", "other", "10.50.0.128/25")));
  }

  @Test
  void acceptsAddressesFromSwarmOnly() {
    assertEquals(
        "network swnet not manually attachable",
        cluster.refusal(new Command.AttachContainer(AT, "c", "n1", "a", null)));
    assertEquals(
        "network swnet not manually attachable",
        cluster.refusal(
            new Command.AttachEndpoint(AT, "c", "n1", "a", null, null, "/n", "10.50.0.9")));
    assertEquals(
        "network swnet belongs to the Docker Swarm: create its services there",
        cluster.refusal(new Command.CreateService(AT, "x", TestCluster.spec("x", 1, "swnet"))));
    cluster.done(attach("c1", "n1", "10.50.0.3"));
    // The Swarm gives the address to another container before the first node reports its end.
    cluster.done(attach("c2", "n2", "10.50.0.3"));
    assertNull(cluster.state().endpoints().get("c1"));
    assertNotNull(cluster.state().endpoints().get("c2"));
    assertEquals(
        "network a is in use by endpoint c2 (container c2 on node host2)",
        cluster.refusal(new Command.RemoveNetwork(AT, "a")));
    // Endpoints of a node that is down do not keep the network.
    cluster.status(2, NodeRecord.NodeState.DOWN);
    cluster.done(new Command.RemoveNetwork(AT, "a"));
    assertEquals(Map.of(), cluster.state().endpoints());
  }

  @Test
  void mirrorsServicesOfSwarm() {
    cluster.done(new Command.FollowServices(AT, "a", List.of(WEB)));
    assertEquals(List.of(WEB), swarm().services());
    long version = cluster.state().version();
    cluster.done(new Command.FollowServices(AT, "a", List.of(WEB)));
    assertEquals(version, cluster.state().version());
    assertEquals(
        cluster.state(), StateCodec.decode(StateCodec.encode(cluster.state())), "as it is kept");
    cluster.done(new Command.FollowServices(AT, "a", List.of()));
    assertEquals(List.of(), swarm().services());
    assertEquals(
        "the virtual IP 10.51.0.2 is not in the subnet 10.50.0.0/24",
        cluster.refusal(
            new Command.FollowServices(
                AT,
                "a",
                List.of(
                    new AdoptedNetwork.Service("s", "web", "10.51.0.2", List.of(), List.of())))));
    assertEquals(
        "network ingress does not belong to a Docker Swarm",
        cluster.refusal(new Command.FollowServices(AT, "ingress", List.of())));
  }
}
