package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.ForwardingSpec.NodeSlice;
import io.meshd.dataplane.ForwardingSpec.Preserved;
import io.meshd.dataplane.ForwardingSpec.PreservedTarget;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The eBPF fast path between one node's own port and a task on another node, and its limits. */
@Timeout(300)
@Tag("root")
class FastPathPeersTest {
  private static final Duration LEASE = Duration.ofMinutes(5);
  private static final String NODE = "10.0.1.2";
  private static final String LOCAL = "10.0.1.3";
  private static final String TASK = "10.0.1.4";
  private static final String FAR = "10.0.1.6";
  private static final String CLIENT = "198.51.100.7";
  private static final String CLIENT_IPV6 = "2001:db8::7";
  private static final String STAND_IN = "248.0.0.4";

  /** Datagrams of the fast path have no UDP checksum; those of the sockets have one. */
  private static final String FAST = "udp dport 4789 udp checksum 0";

  private final TestNamespaces namespaces = new TestNamespaces();
  private TestNode entry;
  private TestNode other;
  private String wire;
  private String node;
  private String local;
  private String task;

  /** The nodes are joined by a bridge, which gets every segment with its checksum. */
  @BeforeEach
  void twoNodes() throws Exception {
    wire = namespaces.add("wire");
    TestNamespaces.ip(wire, List.of("link add br0 up type bridge"));
    entry = node("a", "10.99.0.1");
    other = node("b", "10.99.0.2");
    node = entry.nodePort("node", NODE);
    local = entry.task("local", LOCAL);
    task = other.task("task", TASK);
    entry.remote(TASK, "10.99.0.2", false);
    other.remote(NODE, "10.99.0.1", true);
  }

  /** Gives both nodes their tables, and waits until they have probed each other. */
  private void start() {
    entry.apply();
    other.apply();
    entry.awaitProbes(other);
  }

  private TestNode node(String name, String vtep) throws Exception {
    String at = namespaces.add(name);
    TestNamespaces.ip(
        wire,
        List.of("link add name p%s up master br0 type veth peer u0 netns %s".formatted(name, at)));
    TestNamespaces.ip(at, List.of("addr add dev u0 " + vtep + "/24", "link set u0 up"));
    TestNamespaces.in(at, "ethtool", "-K", "u0", "tx", "off", "gro", "on");
    return new TestNode(namespaces, at, vtep, PathTiming.DEFAULT, LEASE);
  }

  @AfterEach
  void remove() {
    entry.close();
    other.close();
    namespaces.close();
  }

  @Test
  void nodeOpensConnectionsWithoutDataPlanes() throws Exception {
    start();
    entry.service("10.0.1.9", Balancing.DEFAULT, TestNode.backend(TASK));
    entry.apply();
    Transfer.check(node, task, TASK, "10.0.1.9", 1_000_000);
    Transfer.check(node, task, TASK, 1_000_000);
    Transfer.check(node, local, LOCAL, 1_000_000);
    entry.close();
    other.close();
    Transfer.check(node, task, TASK, 1_000_000);
    Transfer.check(node, local, LOCAL, 1_000_000);
  }

  @Test
  void flowsWithClientsAddressesNeedNoDataPlanes() throws Exception {
    entry.dualStack();
    other.dualStack();
    other.nodePort("otherNode", "10.0.1.7");
    Map<String, String> servers =
        Map.of("10.0.1.5", entry.task("near", "10.0.1.5"), FAR, other.task("far", FAR));
    entry.remote(FAR, "10.99.0.2", false);
    List<PreservedTarget> targets = new ArrayList<>();
    TestNamespaces.ip(
        node,
        List.of(
            "addr add " + CLIENT + "/32 dev eth0",
            "addr add " + CLIENT_IPV6 + "/128 dev eth0 nodad",
            "route add fd00:1::/64 dev eth0"));
    servers.forEach(
        (ip, server) -> {
          Ipv4Address address = Ipv4Address.parse(ip);
          targets.add(new PreservedTarget(address, 6, 80));
          targets.add(new PreservedTarget(address, 17, 53));
          TestNamespaces.ip(node, neighbours(address, ip, TestNode.ipv6(ip)));
          TestNamespaces.ip(server, neighbours(TestNode.GATEWAY, "10.0.1.1", "fe80::1"));
          TestNamespaces.ip(
              server,
              List.of("route add default via 10.0.1.1", "route add ::/0 via fe80::1 dev eth0"));
        });
    Ipv4Address own = Ipv4Address.parse(NODE);
    PortSlice slice = new PortSlice(3);
    Preserved preserved =
        new Preserved(
            targets, List.of(new NodeSlice(own, slice)), Map.of(Ipv4Address.parse(STAND_IN), own));
    entry.preserve(preserved);
    other.preserve(preserved);
    start();
    assertEquals(List.of(FlowCarrier.KERNEL, FlowCarrier.KERNEL), carriers(CLIENT, slice.first()));
    assertEquals(List.of(FlowCarrier.KERNEL, FlowCarrier.KERNEL), carriers(STAND_IN, 9));

    exchange(servers, slice.first());
    for (TestNode each : List.of(entry, other)) {
      assertTrue(each.counter("preserved.requests") > 0 && each.counter("preserved.replies") > 0);
      each.close();
    }
    exchange(servers, slice.first() + 100);
  }

  private static List<String> neighbours(Ipv4Address owner, String... addresses) {
    return Stream.of(addresses)
        .map(address -> "neigh add %s lladdr %s dev eth0".formatted(address, TestNode.mac(owner)))
        .toList();
  }

  /** What a trace of a client's request says on both nodes. */
  private List<@Nullable FlowCarrier> carriers(String client, int port) throws IOException {
    Ipv4Address far = Ipv4Address.parse(FAR);
    Probe probe =
        new Probe(6, Ipv4Address.parse(client), port, far, 80, Ipv4Address.parse(NODE), far, false);
    ProbeStep sent = entry.dataplane().tryFromPort("node", probe);
    ProbeStep received = other.dataplane().tryFromUnderlay(entry.vtep, sent.datagram());
    return Arrays.asList(
        entry.dataplane().carrier("node", Objects.requireNonNull(sent.preserved())),
        other.dataplane().carrier("far", Objects.requireNonNull(received.preserved())));
  }

  /** Uses TCP and UDP in both families, from a client's address and the ports from this one on. */
  private void exchange(Map<String, String> servers, int firstPort) throws Exception {
    int port = firstPort;
    for (Map.Entry<String, String> server : servers.entrySet()) {
      for (String client : List.of(CLIENT, CLIENT_IPV6)) {
        String ip = client.equals(CLIENT) ? server.getKey() : TestNode.ipv6(server.getKey());
        InetSocketAddress source = new InetSocketAddress(client, port);
        Transfer.check(node, source, server.getValue(), new InetSocketAddress(ip, 80), ip, 500_000);
        try (DatagramSocket from = FlowCacheTest.socket(node, client, port);
            DatagramSocket to = FlowCacheTest.socket(server.getValue(), ip, 53)) {
          assertTrue(FlowCacheTest.arrives(from, to) && FlowCacheTest.arrives(to, from), ip);
        }
        port++;
      }
    }
  }

  @Test
  void tasksOfTheIngressNetworkOpenNoConnections() throws Exception {
    start();
    for (TestNode each : List.of(entry, other)) {
      each.allowNodeFlowsOnly();
      each.apply();
    }
    Transfer.check(node, task, TASK, 1_000_000);
    TestNamespaces.in(task, "sh", "-c", "curl -sm 0.3 " + NODE + "; true");
    await().until(() -> other.counter("dropped.node_flows_only") > 0);
    TestNamespaces.in(local, "sh", "-c", "curl -sm 0.3 " + NODE + "; true");
    await().until(() -> entry.counter("dropped.node_flows_only") > 0);
  }

  @Test
  void onlyTheNodesOwnAddressPassesItsPort() throws Exception {
    start();
    String mac = TestNode.mac(Ipv4Address.parse(NODE)).toString();
    TestNamespaces.ip(task, List.of("neigh add 10.0.1.77 lladdr " + mac + " dev eth0"));
    TestNamespaces.ip(node, List.of("addr add 10.0.1.78/32 dev eth0"));
    try (DatagramSocket foreign = FlowCacheTest.socket(node, "10.0.1.78");
        DatagramSocket gateway = FlowCacheTest.socket(node, "10.0.1.1");
        DatagramSocket beside = FlowCacheTest.socket(local, LOCAL);
        DatagramSocket remote = FlowCacheTest.socket(task, TASK)) {
      assertTrue(FlowCacheTest.arrives(beside, gateway) && FlowCacheTest.arrives(gateway, beside));
      TestNamespaces.in(node, "ping", "-c", "1", "-W", "50", TASK);
      DatagramPacket toTask = new DatagramPacket(new byte[1], 1, remote.getLocalSocketAddress());
      gateway.send(toTask);
      await().until(() -> entry.counter("dropped.gateway_off_node") == 1);
      foreign.send(toTask);
      await().until(() -> entry.counter("dropped.spoofed_ip") == 1);
      remote.send(
          new DatagramPacket(new byte[1], 1, Ipv4Address.parse("10.0.1.77").toInetAddress(), 9));
      await().until(() -> entry.counter("dropped.not_for_node") == 1);
    }
  }

  @Test
  void nodePortFollowsTheSetting() throws Exception {
    start();
    try (InProcessKeeper keeper = new InProcessKeeper()) {
      entry.dataplane().detachTap("local");
      entry.keepBy(keeper);
      for (Duration lease : List.of(LEASE, Duration.ZERO, LEASE)) {
        entry.lease(lease);
        entry.restart();
        assertTrue(entry.attachNodePort(node, NODE));
        entry.apply();
        String link = TestNamespaces.in(node, "ip", "-d", "link", "show", "eth0");
        assertTrue(link.contains(lease.isZero() ? "multi_queue" : "veth"), link);
        Transfer.check(node, task, TASK, 1_000_000);
      }
    }
  }

  /** As network cards do that cannot segment inside a tunnel, or put its checksum elsewhere. */
  @ParameterizedTest
  @ValueSource(strings = {"udp length > 1000 drop", "@th,4000,8 set 0", "@th,528,16 set 1"})
  void fallsBackWhileThePathCorruptsItsPackets(String fault) throws Exception {
    start();
    nft("add table bridge t; add chain bridge t c { type filter hook forward priority 0; };");
    nft("add rule bridge t c iifname pa " + FAST + " " + fault);
    awaitVerdict(FlowCarrier.CORRUPT);
    assertEquals(List.of(other.vtep), entry.dataplane().fastPath().corruptPaths());
    assertEquals(List.of(), other.dataplane().fastPath().corruptPaths());
    Transfer.check(node, task, TASK, 2_000_000);
    if (fault.endsWith("drop")) {
      nft("flush ruleset");
      awaitVerdict(FlowCarrier.KERNEL);
      assertEquals(0, other.counter("dropped.unknown_vni") + other.counter("dropped.stray_probe"));
    }
  }

  /**
   * The checksum of the small probe stays the sum of its pseudo header, as if nobody had to add.
   */
  @Test
  void neverUsesADeviceThatLeavesChecksumsIncomplete() throws Exception {
    int pseudoHeader = (0xc000 + 0x0201 + 0xc000 + 0x0202 + 6 + 220) % 0xffff;
    nft("add table bridge t; add chain bridge t c { type filter hook forward priority 0; };");
    nft(
        "add rule bridge t c iifname pa %s udp length 270 @th,528,16 set %d"
            .formatted(FAST, pseudoHeader));
    other.apply();
    assertEquals(FlowCarrier.UNPROBED, carrierByFirstTables());
    awaitVerdict(FlowCarrier.CORRUPT);

    entry.restart();
    assertEquals(FlowCarrier.UNPROBED, carrierByFirstTables());
  }

  @Test
  void probedPeerStaysOnTheFastPathThroughARestart() throws Exception {
    start();

    entry.restart();
    assertEquals(FlowCarrier.KERNEL, carrierByFirstTables());
  }

  private @Nullable FlowCarrier carrierByFirstTables() throws IOException {
    Dataplane dataplane = entry.dataplane();
    dataplane.attachEndpoint(new TapAttachment("local", TestNamespaces.path(local), "eth0"));
    synchronized (dataplane) { // holds up the probes' results
      entry.apply();
      return dataplane.carrier("local", Ipv4Address.parse(TASK));
    }
  }

  @Test
  void sendsNothingPastAnIpsecPolicy() throws Exception {
    start();
    String policy = "src 10.99.0.1 dst 10.99.0.0/24 proto udp dport %d dir out";
    String protect = "xfrm policy add " + policy + " tmpl proto esp mode transport";
    TestNamespaces.ip(entry.namespace, List.of(protect.formatted(53)));
    entry.apply();
    assertEquals(FlowCarrier.KERNEL, carrier());

    TestNamespaces.ip(entry.namespace, List.of(protect.formatted(4789)));
    await().until(() -> carrier() == FlowCarrier.IPSEC);
    nft("add table bridge t; add chain bridge t c { type filter hook forward priority 0; };");
    nft("add rule bridge t c iifname pa udp dport 4789 counter");
    try (DatagramSocket here = FlowCacheTest.socket(node, NODE);
        DatagramSocket beside = FlowCacheTest.socket(local, LOCAL);
        DatagramSocket remote = FlowCacheTest.socket(task, TASK)) {
      assertFalse(FlowCacheTest.arrivesSoon(here, remote), "IPsec has no keys");
      assertTrue(nft("list ruleset").contains("packets 0"));
      assertTrue(FlowCacheTest.arrives(here, beside));

      TestNamespaces.ip(entry.namespace, List.of("xfrm policy del " + policy.formatted(4789)));
      await().until(() -> carrier() == FlowCarrier.KERNEL);
      assertTrue(FlowCacheTest.arrives(here, remote));
    }
  }

  /** Probes without the pause of a minute that follows a confirmed verdict. */
  private void awaitVerdict(FlowCarrier verdict) {
    await()
        .until(
            () -> {
              entry.dataplane().confirmPaths();
              return carrier() == verdict;
            });
  }

  private String nft(String commands) {
    return TestNamespaces.in(wire, "nft", commands);
  }

  private @Nullable FlowCarrier carrier() {
    return entry.dataplane().carrier("node", Ipv4Address.parse(TASK));
  }
}
