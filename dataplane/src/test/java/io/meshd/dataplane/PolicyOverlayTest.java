package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.NetworkPolicy.Group;
import io.meshd.dataplane.NetworkPolicy.Mode;
import io.meshd.dataplane.NetworkPolicy.Rule;
import io.meshd.dataplane.PolicyVerdict.Outcome;
import io.meshd.dataplane.RoutedSubnets.Route;
import io.meshd.dataplane.RoutedSubnets.Subnet;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/** Policy and routed subnets with real sockets: an app on one node, its database on the other. */
@Timeout(300)
@Tag("root")
class PolicyOverlayTest {
  private static final String VIP = "10.0.1.2";
  private static final String APP = "10.0.1.3";
  private static final String DB = "10.0.1.4";
  private static final Rule APP_TO_DB = new Rule("app:tcp", "app", "db", 6, 0, 65_535);
  private static final String DENIED = "policy.denied.net.db.allow-from";

  private final TestNamespaces namespaces = new TestNamespaces();
  private TestNode a;
  private TestNode b;
  private String app;
  private String db;

  @BeforeEach
  void twoNodes() throws Exception {
    String nodeA = namespaces.add("nA");
    String nodeB = namespaces.add("nB");
    TestNode.join(nodeA, "10.99.0.1", nodeB, "10.99.0.2");
    a = new TestNode(namespaces, nodeA, "10.99.0.1");
    b = new TestNode(namespaces, nodeB, "10.99.0.2");
    a.dualStack();
    b.dualStack();
    app = a.task("app", APP);
    db = b.task("db", DB);
    a.remote(DB, "10.99.0.2", false);
    b.remote(APP, "10.99.0.1", false);
    a.service(VIP, Balancing.DEFAULT, TestNode.backend(DB));
  }

  @AfterEach
  void remove() {
    try (namespaces) {
      a.close();
      b.close();
    }
  }

  private void protectDb(Mode mode, Rule... rules) {
    List<Group> groups =
        List.of(
            new Group("app", Mode.OPEN, "", List.of(Ipv4Address.parse(APP))),
            new Group(
                "db", mode, "allow-from", List.of(Ipv4Address.parse(DB), Ipv4Address.parse(VIP))));
    for (TestNode node : List.of(a, b)) {
      node.policy(new NetworkPolicy(groups, NetworkPolicy.NONE.unlisted(), List.of(rules)));
      node.apply();
    }
  }

  @InBothSettings
  void rulesAndOpenFlowsHoldAcrossRestart() throws Exception {
    protectDb(Mode.ENFORCE, APP_TO_DB);
    try (TcpPair inbound = TcpPair.connect(app, db, DB, VIP);
        TcpPair outbound = TcpPair.connect(db, app, TestNode.ipv6(APP), TestNode.ipv6(APP));
        DatagramSocket client = FlowCacheTest.socket(db, DB);
        DatagramSocket server = FlowCacheTest.socket(app, APP)) {
      assertTrue(FlowCacheTest.arrives(client, server));
      b.restart();
      b.dataplane().attachEndpoint(new TapAttachment("db", TestNamespaces.path(db), "eth0"));
      b.apply();
      assertTrue(FlowCacheTest.arrives(server, client));
      inbound.exchange();
      outbound.exchange();
      assertEquals(0, b.counter("dropped.policy_denied"));

      // Only the receiver's node learns that the rule is gone.
      b.policy(
          new NetworkPolicy(
              b.network().policy().groups(), NetworkPolicy.NONE.unlisted(), List.of()));
      b.apply();
      inbound.client().getOutputStream().write(1);
      await().until(() -> b.dataplane().counters().getOrDefault(DENIED, 0L) >= 2);
      assertEquals(0, inbound.server().getInputStream().available());
      outbound.exchange();
    }
  }

  /** All ports are ephemeral, so their numbers do not tell who is the server. */
  @InBothSettings
  void firstRuleAfterRestartCutsOnlyInboundFlows() throws Exception {
    protectDb(Mode.OPEN);
    try (TcpPair inbound = TcpPair.connect(app, db, DB, DB);
        TcpPair outbound = TcpPair.connect(db, app, APP, APP);
        DatagramSocket atDb = FlowCacheTest.socket(db, DB);
        DatagramSocket client = FlowCacheTest.socket(app, APP);
        DatagramSocket server = FlowCacheTest.socket(app, APP)) {
      assertTrue(FlowCacheTest.arrives(client, atDb));
      assertTrue(FlowCacheTest.arrives(atDb, server));

      b.restart();
      b.dataplane().attachEndpoint(new TapAttachment("db", TestNamespaces.path(db), "eth0"));
      b.apply();
      assertTrue(FlowCacheTest.arrives(atDb, client));
      protectDb(Mode.ENFORCE);

      assertTrue(FlowCacheTest.arrives(server, atDb));
      assertTrue(FlowCacheTest.arrives(atDb, client));
      outbound.exchange();
      assertEquals(0, b.counter("dropped.policy_denied"));

      client.send(new DatagramPacket(new byte[1], 1, atDb.getLocalSocketAddress()));
      await().until(() -> b.counter("dropped.policy_denied") == 1);
      inbound.client().getOutputStream().write(1);
      await().until(() -> b.counter("dropped.policy_denied") > 1);
      assertEquals(0, inbound.server().getInputStream().available());
    }
  }

  @InBothSettings
  void tracesAndDropRecordsNameTheRule() throws Exception {
    protectDb(Mode.ENFORCE, APP_TO_DB);
    assertEquals(new PolicyVerdict(Outcome.ALLOWED, "db", "app:tcp"), atDb(6, false).policy());
    PolicyVerdict denied = new PolicyVerdict(Outcome.DENIED, "db", "allow-from");
    assertEquals(denied, atDb(17, false).policy());
    assertEquals("policy_denied", atDb(17, false).dropped());
    assertEquals(List.of("db"), atDb(17, true).ports());
    assertNull(b.dataplane().counters().get(DENIED));

    try (DatagramSocket client = FlowCacheTest.socket(app, APP);
        DatagramSocket server = FlowCacheTest.socket(db, DB)) {
      client.send(new DatagramPacket(new byte[1], 1, new InetSocketAddress(VIP, 53)));
      await()
          .until(
              () ->
                  a.dataplane().drops().stream().anyMatch(frame -> denied.equals(frame.policy())));
      assertEquals(0, a.counter("flows.opened"), "a denied client gets no backend");

      protectDb(Mode.AUDIT);
      assertTrue(FlowCacheTest.arrives(client, server));
      assertTrue(b.counter("policy.audited.net.db.allow-from") > 0);
      PolicyVerdict audited = new PolicyVerdict(Outcome.AUDITED, "db", "allow-from");
      await()
          .until(
              () ->
                  b.dataplane().drops().stream().anyMatch(frame -> audited.equals(frame.policy())));
    }
  }

  private ProbeStep atDb(int protocol, boolean answer) throws Exception {
    Ipv4Address from = Ipv4Address.parse(APP);
    Ipv4Address to = Ipv4Address.parse(DB);
    Probe probe = new Probe(protocol, from, 40_000, to, 5432, from, to, answer);
    return b.dataplane()
        .tryFromUnderlay(a.vtep, a.dataplane().tryFromPort("app", probe).datagram());
  }

  @InBothSettings
  void clientBehindRouterReachesTaskAndVirtualIp() throws Exception {
    String laptop = namespaces.add("laptop");
    TestNode.join(app, "192.168.7.1", laptop, "192.168.7.9");
    TestNamespaces.ip(app, List.of("addr add fd00:7::1/64 dev u0 nodad"));
    TestNamespaces.in(
        app, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1");
    TestNamespaces.ip(
        laptop,
        List.of(
            "addr add fd00:7::9/64 dev u0 nodad",
            "route add default via 192.168.7.1",
            "route add ::/0 via fd00:7::1"));
    TestNamespaces.ip(
        db,
        List.of(
            "route add 192.168.7.0/24 via " + APP,
            "route add fd00:7::/64 via " + TestNode.ipv6(APP)));
    RoutedSubnets routed =
        new RoutedSubnets(
            Stream.of("192.168.7.0/24", "fd00:7::/64")
                .map(cidr -> new Route(Ipv4Address.parse(APP), Subnet.parse(cidr)))
                .toList(),
            List.of());
    a.routed(routed);
    b.routed(routed);
    protectDb(Mode.ENFORCE, APP_TO_DB);
    for (String dialed : List.of(DB, VIP)) {
      try (TcpPair four = TcpPair.connect(laptop, db, DB, dialed);
          TcpPair six = TcpPair.connect(laptop, db, TestNode.ipv6(DB), TestNode.ipv6(dialed))) {
        four.exchange();
        six.exchange();
        assertEquals("192.168.7.9", four.server().getInetAddress().getHostAddress());
      }
    }
    try (TcpPair back = TcpPair.connect(db, laptop, "192.168.7.9", "192.168.7.9")) {
      back.exchange();
    }
    // The router reports a smaller MTU behind it to the virtual IP.
    TestNamespaces.ip(app, List.of("link set u0 mtu 1300"));
    try (TcpPair narrow = TcpPair.connect(laptop, db, DB, VIP)) {
      narrow.server().getOutputStream().write(new byte[5000]);
      assertEquals(5000, narrow.client().getInputStream().readNBytes(5000).length);
    }
  }
}
