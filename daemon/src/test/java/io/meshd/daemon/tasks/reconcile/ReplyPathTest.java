package io.meshd.daemon.tasks.reconcile;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.firewall.NftScript;
import io.meshd.daemon.host.link.ReplyRoutes;
import io.meshd.daemon.host.link.ReplyRoutes.Control;
import io.meshd.daemon.host.link.ReplyRoutes.Overlay;
import io.meshd.daemon.host.link.ReplyRoutes.Port;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.network.forwarding.PreservedPorts;
import io.meshd.daemon.network.forwarding.UninformedNodes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends real packets through a namespace like a task's. Its overlay and its egress both lead to a
 * host with the client's address, so the host that gets a datagram shows which route it took.
 */
@Tag("root")
class ReplyPathTest {
  private static final String CLIENT = "203.0.113.7";
  private static final String CLIENT_IPV6 = "2001:db8::7";
  private static final List<String> NODES = List.of("10.0.0.2", "248.0.0.0/8");
  private static final Set<Port> UDP = Set.of(new Port("udp", 5060));
  private static final int LIMIT_MILLIS = 30_000;

  private final ReplyPath path = new ReplyPath(false, () -> {}, this::now);
  private ScratchNamespaces scratch;
  private Path task;
  private Path mesh;
  private Path outside;
  private long skippedNanos;

  private long now() {
    return System.nanoTime() + skippedNanos;
  }

  @BeforeEach
  void makeNamespaces() throws IOException {
    scratch = new ScratchNamespaces();
    task = scratch.make("task");
    mesh = scratch.make("mesh");
    outside = scratch.make("outside");
  }

  @AfterEach
  void remove() throws IOException {
    path.close();
    scratch.close();
  }

  /** Docker may give the name eth0 to another interface than the overlay's. */
  private void connect() throws IOException {
    ScratchNamespaces.ip(
        task,
        "link add name eth1 up mtu 1450 type veth peer name far mtu 1450 netns " + mesh,
        "link add name eth0 up type veth peer name far netns " + outside,
        "address add 10.0.1.3/24 dev eth1",
        "address add fd00:9::3/64 dev eth1 nodad",
        "address add 172.18.0.3/16 dev eth0",
        "address add fd00:a::3/64 dev eth0 nodad");
    for (Path far : List.of(mesh, outside)) {
      ScratchNamespaces.ip(
          far,
          "link set dev far address 02:42:0a:00:01:01 up",
          "address add " + (far.equals(mesh) ? "10.0.1.1/24" : "172.18.0.1/16") + " dev far",
          "address add " + (far.equals(mesh) ? "fd00:9::1" : "fd00:a::1") + "/64 dev far nodad",
          "address add 10.0.0.2/32 dev far",
          "address add " + CLIENT + "/32 dev far",
          "address add " + CLIENT_IPV6 + "/128 dev far nodad");
    }
    ScratchNamespaces.ip(task, "route add default via 172.18.0.1", "route add ::/0 via fd00:a::1");
    // The kernel activates IPv6 addresses only after it has noticed the carrier.
    await().until(() -> shell("ip -6 route show table local").contains("local fd00:a::3"));
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void unboundServerRepliesOverOverlayAndCallsOutByItsOwnRoute(boolean ipv6, boolean userNamespace)
      throws Exception {
    Process holder = new ProcessBuilder("unshare", "-Urn", "cat").start();
    try {
      if (userNamespace) {
        task = Path.of("/proc/" + holder.pid() + "/ns/net");
        await().until(() -> !Files.isSameFile(task, Path.of("/proc/self/ns/net")));
      }
      connect();
      update(routes(NODES, UDP, false));
      String client = ipv6 ? CLIENT_IPV6 : CLIENT;
      try (DatagramSocket server = udp(task, null, 5060);
          DatagramSocket caller = udp(mesh, client, 40000);
          DatagramSocket peer = udp(outside, client, 5060)) {
        assertReplies(server, caller, ipv6 ? "fd00:9::3" : "10.0.1.3");
        send(server, client, 5060, 1);
        assertEquals(address(ipv6 ? "fd00:a::3" : "172.18.0.3", 5060), receive(peer));
      }
    } finally {
      holder.destroy();
    }
  }

  /** As iperf3, netcat and DTLS servers do. */
  @Test
  void serverMayConnectItsSocketToTheClient() throws Exception {
    connect();
    update(routes(NODES, UDP, false));
    try (DatagramSocket server = udp(task, null, 5060);
        DatagramSocket caller = udp(mesh, CLIENT, 40000)) {
      send(caller, "10.0.1.3", 5060, 1);
      server.connect(receive(server));
      assertReplies(server, caller, "10.0.1.3");
    }
  }

  @ParameterizedTest
  @CsvSource({"10.7.0.2,false", "10.7.0.2,true", "172.18.0.3,false"})
  void serverOnAnotherAddressStaysClosedToThePort(String bound, boolean knownClient)
      throws Exception {
    connect();
    startFullTunnel();
    update(routes(NODES, UDP, true));
    if (knownClient) {
      try (DatagramSocket unbound = udp(task, null, 5060);
          DatagramSocket caller = udp(mesh, CLIENT, 40000)) {
        assertReplies(unbound, caller, "10.0.1.3");
      }
    }
    try (DatagramSocket _ = udp(task, bound, 5060);
        DatagramSocket caller = udp(mesh, CLIENT, 40000)) {
      caller.connect(address("10.0.1.3", 5060));
      for (int i = 0; i < 3; i++) {
        send(caller, "10.0.1.3", 5060, 1);
        assertThrows(PortUnreachableException.class, () -> receive(caller));
      }
    }
  }

  /** Does what wg-quick does for a peer that takes all addresses. */
  private void startFullTunnel() throws IOException {
    shell(
        """
        ip link add vpn up type veth peer name vpn-far; ip link set vpn-far up
        ip address add 10.7.0.2/24 dev vpn
        ip route add default dev vpn table 51820
        ip rule add not fwmark 51820 table 51820
        ip rule add table main suppress_prefixlength 0
        """);
  }

  @Test
  void waitsWhileTheTaskLacksItsAddress() throws Exception {
    connect();
    ReplyRoutes routes = routes(NODES, UDP, true);
    update(routes);
    String before = ours();
    shell("ip address delete 10.0.1.3/24 dev eth1");
    update(routes);
    shell("ip address add 10.0.1.3/24 dev eth1");
    update(routes);
    assertEquals(before, ours());
  }

  @Test
  void serverRepliesWithoutAnyRouteAndThroughItsStatefulFirewall() throws Exception {
    connect();
    update(routes(NODES, UDP, true));
    new NftScript(
            """
            table ip own {
              chain out { type filter hook output priority 0; policy drop; ct state established accept; }
            }
            """)
        .apply(task);
    try (DatagramSocket server = udp(task, null, 5060);
        DatagramSocket caller = udp(mesh, CLIENT, 40000)) {
      assertReplies(server, caller, "10.0.1.3");
      ScratchNamespaces.ip(task, "route delete default");
      assertReplies(server, caller, "10.0.1.3");
    }
  }

  @Test
  void serverRepliesThroughItsOwnRedirect() throws Exception {
    connect();
    update(routes(NODES, UDP, true));
    new NftScript(
            """
            table ip own {
              chain in { type nat hook prerouting priority -100; udp dport 5060 redirect to 5353; }
            }
            """)
        .apply(task);
    try (DatagramSocket server = udp(task, null, 5353);
        DatagramSocket caller = udp(mesh, CLIENT, 40000)) {
      assertReplies(server, caller, "10.0.1.3");
    }
  }

  @Test
  void repliesThroughNatReturnAlthoughTheTaskRoutesTheClientIntoATunnel() throws Exception {
    connect();
    shell("ip tuntap add vpn mode tun; ip link set vpn up; ip route add 203.0.113.0/24 dev vpn");
    shell(
        "nft 'table ip own { chain in { type nat hook prerouting priority -100; tcp dport 80 dnat to 172.18.0.3:81; }; }'");
    update(routes(NODES, Set.of(new Port("tcp", 80)), true));
    try (ServerSocket server = Netns.callIo(task, () -> new ServerSocket(81));
        Socket _ = Netns.callIo(mesh, () -> connectFrom(CLIENT, 80));
        Socket accepted = server.accept()) {
      assertEquals(CLIENT, accepted.getInetAddress().getHostAddress());
    }
  }

  @Test
  void endpointLeavesTheRoutesOfAnotherAloneAndNewDaemonRemovesItsOwn() throws Exception {
    connect();
    update(routes(List.of(), UDP, false));
    String before = ours();
    Overlay second = new Overlay("172.18.0.3", List.of("172.18.0.0/16"), "172.18.0.1", null);
    try (ReplyPath other = new ReplyPath(false, () -> {}, this::now);
        ReplyPaths next = new ReplyPaths(new PreservedPorts(), () -> {})) {
      for (Set<Port> ports : List.of(Set.<Port>of(), UDP)) {
        other.update(
            task,
            new ReplyRoutes(second, null, List.of(), Set.of(), ports, Control.NONE),
            List.of(),
            List.of());
        assertEquals(before, ours());
      }
      next.remove("second", task);
      assertEquals(before, ours());

      shell("ip link delete eth1");
      next.remove("first", task);
    }
    assertFalse(ours().contains("4789") || ours().contains("meshd"), ours());
  }

  @Test
  void changesOfTheTaskMakeARepairDue() throws Exception {
    connect();
    ReplyRoutes routes = routes(NODES, UDP, true);
    settle(routes);
    String before = ours();
    for (String harm :
        List.of(
            "nft flush ruleset",
            "ip rule delete table 47891",
            "ip route flush table 47891",
            "ip link set eth1 down; ip link set eth1 up")) {
      shell(harm);
      await(harm).until(path::hasChanged);
      await(harm).until(() -> path.refresh(NODES) && !path.hasChanged());
      assertEquals(before, ours(), harm);
    }
  }

  @Test
  void failedUpdateIsRepeatedAfterAPause() throws Exception {
    connect();
    shell("ip address delete 10.0.1.3/24 dev eth1");
    assertThrows(IOException.class, () -> update(routes(NODES, Set.of(), false)));
    shell("ip address add 10.0.1.3/24 dev eth1");
    skippedNanos = -TimeUnit.MINUTES.toNanos(1);
    assertFalse(path.refresh(NODES));
    skippedNanos = TimeUnit.MINUTES.toNanos(1);
    assertTrue(path.refresh(NODES));
    assertTrue(ours().contains("10.0.0.2 via 10.0.1.1"), ours());
  }

  @Test
  void nodeThatOnlyGossipHearsMayNotKnowOfAChange() {
    LeaderState leader = new LeaderState();
    leader.node("n1", "10.99.0.1");
    ClusterState ready = leader.state();
    leader.nodeStatus("n1", NodeState.DOWN);
    ClusterState down = leader.state();
    assertTrue(UninformedNodes.exist(down, ready));
    assertFalse(UninformedNodes.exist(down, down));
    assertFalse(UninformedNodes.exist(ready, ready));
  }

  @Test
  void routesStayForANodeThatMayNotKnowOfTheChange() throws Exception {
    connect();
    String before = ours();
    update(routes(NODES, Set.of(), true));
    ReplyRoutes none = routes(List.of(), Set.of(), true);
    update(none);
    skippedNanos = TimeUnit.MINUTES.toNanos(1);
    assertTrue(path.refresh(List.of("10.0.0.2", "10.0.0.3")));
    assertTrue(ours().contains("10.0.0.3 via 10.0.1.1"), ours());
    path.expectNodes();
    update(none);
    assertTrue(ours().contains("10.0.0.2 via 10.0.1.1"), ours());

    skippedNanos = TimeUnit.MINUTES.toNanos(2);
    update(none);
    assertEquals(before, ours());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void udpRepliesReturnToANodeThatMayNotKnowOfTheChange(boolean otherPortStays) throws Exception {
    connect();
    update(routes(NODES, Set.of(), false).withNodePorts(Set.of(5060)));
    ReplyRoutes changed = routes(otherPortStays ? NODES : List.of(), Set.of(), false);
    try (DatagramSocket server = udp(task, null, 5060);
        DatagramSocket node = udp(mesh, "10.0.0.2", 40000)) {
      update(changed);
      assertReplies(server, node, "10.0.1.3");
      skippedNanos = TimeUnit.MINUTES.toNanos(1);
      path.expectNodes();
      update(changed);
      assertReplies(server, node, "10.0.1.3");
    }
    skippedNanos = TimeUnit.MINUTES.toNanos(2);
    update(changed);
    assertFalse(ours().contains("sport 5060"), ours());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void serverStillSendsToTheClientsThatItAnsweredUnderRelease09(boolean ipv6) throws Exception {
    connect();
    // A container tracks connections, because of the Engine's NAT for DNS.
    shell(
        """
        nft 'table inet own { chain in { type filter hook input priority 0; ct state new accept; }; }'
        ip route add default via 10.0.1.1 src 10.0.1.3 table 50
        ip rule add priority 5052 from 0.0.0.0/32 ipproto udp sport 5060 lookup 50
        ip -6 route add ::/0 via fd00:9::1 src fd00:9::3 table 50
        ip -6 rule add priority 5052 ipproto udp sport 5060 lookup 50
        """);
    String own = ipv6 ? "fd00:9::3" : "10.0.1.3";
    String client = ipv6 ? CLIENT_IPV6 : CLIENT;
    try (DatagramSocket server = udp(task, null, 5060);
        DatagramSocket caller = udp(mesh, client, 40000);
        DatagramSocket unanswered = udp(mesh, client, 40001)) {
      send(caller, own, 5060, 1);
      assertEquals(address(client, 40000), receive(server));
      send(server, client, 40000, 1);
      assertEquals(address(own, 5060), receive(caller));
      send(unanswered, own, 5060, 1);
      assertEquals(address(client, 40001), receive(server));
      update(routes(NODES, UDP, false));
      send(server, client, 40000, 1);
      assertEquals(address(own, 5060), receive(caller));
      String remembered = shell("nft list table inet meshd_replies");
      assertFalse(remembered.contains("40001"), remembered);
    }
  }

  @Test
  void newDaemonKeepsTheClientsThatTheTableRemembers() throws Exception {
    connect();
    update(routes(NODES, UDP, false));
    try (DatagramSocket server = udp(task, null, 5060);
        DatagramSocket caller = udp(mesh, CLIENT, 40000);
        ReplyPath next = new ReplyPath(false, () -> {}, this::now)) {
      assertReplies(server, caller, "10.0.1.3");
      next.update(task, routes(NODES, UDP, false), NODES, List.of());
      send(server, CLIENT, 40000, 1);
      assertEquals(address("10.0.1.3", 5060), receive(caller));
    }
  }

  @ParameterizedTest
  @CsvSource({"false,80", "true,80", "true,8080"})
  void everythingGoesWithTheLastConnection(boolean managesNetwork, int port) throws Exception {
    connect();
    new NftScript(
            """
            table ip own {
              chain in { type nat hook prerouting priority -100; tcp dport 8080 dnat to 172.18.0.1:80; }
              chain out { type nat hook postrouting priority 100; oifname eth0 masquerade; }
            }
            """)
        .apply(task);
    shell("echo 1 >/proc/sys/net/ipv4/ip_forward");
    String before = ours();
    update(routes(NODES, UDP, managesNetwork));
    ReplyRoutes none = routes(List.of(), Set.of(), managesNetwork);
    try (ServerSocket server =
            Netns.callIo(port == 80 ? task : outside, () -> new ServerSocket(80));
        Socket client = Netns.callIo(mesh, () -> connectFrom("10.0.0.2", port));
        Socket accepted = server.accept()) {
      update(none);
      skippedNanos = TimeUnit.MINUTES.toNanos(1);
      update(none);
      accepted.getOutputStream().write(7);
      assertEquals(7, client.getInputStream().read());
      assertTrue(path.isDue(none, true));
      client.setSoLinger(true, 0);
    }
    await().until(() -> update(none) && ours().equals(before));
    assertFalse(path.isDue(none, true));
  }

  @Test
  void convertsWhatRelease09HasLeft() throws Exception {
    connect();
    ReplyRoutes routes = routes(NODES, UDP, true);
    update(routes);
    String wanted = ours();
    skippedNanos = TimeUnit.MINUTES.toNanos(1);
    path.update(task, routes(List.of(), Set.of(), true), List.of(), List.of());
    ScratchNamespaces.ip(
        task,
        "route add 10.0.0.0/24 via 10.0.1.1 src 10.0.1.3 table 48",
        "route add 10.0.0.2 via 10.0.1.1 src 10.0.1.3 table 49",
        "route add default via 10.0.1.1 src 10.0.1.3 table 50",
        "route add ::/0 via fd00:9::1 table 50",
        "rule add priority 5048 from 10.0.1.3 lookup 48",
        "rule add priority 5048 fwmark 4789 lookup 48",
        "rule add priority 5049 from 0.0.0.0/32 ipproto udp sport 5060 lookup 49",
        "rule add priority 5050 from 10.0.1.3 ipproto udp lookup 50",
        "rule add priority 5051 from 0.0.0.0/32 ipproto udp sport 5060 lookup main suppress_prefixlength 0",
        "rule add priority 5052 from 0.0.0.0/32 ipproto udp sport 5060 lookup 50");
    shell(
        """
        ip -6 rule add priority 5052 ipproto udp sport 5060 lookup 50
        ip -6 rule add priority 5051 ipproto udp sport 5060 lookup main suppress_prefixlength 0
        ip -6 rule add priority 5051 from 8000::/1 ipproto udp sport 5060 lookup main
        nft 'table ip meshd_ingress { chain replies { meta mark set 4789; }; }'
        """);
    try (ReplyPath next = new ReplyPath(false, () -> {}, this::now)) {
      next.update(task, routes, NODES, List.of());
    }
    assertEquals(wanted, ours());
  }

  private static Socket connectFrom(String source, int port) throws IOException {
    Socket socket =
        new Socket(InetAddress.ofLiteral("10.0.1.3"), port, InetAddress.ofLiteral(source), 0);
    socket.setSoTimeout(LIMIT_MILLIS);
    return socket;
  }

  private static ReplyRoutes routes(List<String> nodes, Set<Port> ports, boolean managesNetwork) {
    return new ReplyRoutes(
        new Overlay("10.0.1.3", List.of("10.0.1.0/24"), "10.0.1.1", null),
        new Overlay("fd00:9::3", List.of("fd00:9::/64"), "fd00:9::1", "02:42:0a:00:01:01"),
        nodes,
        Set.of(),
        ports,
        managesNetwork ? Control.ROUTES_AND_NAT : Control.NONE);
  }

  private boolean update(ReplyRoutes routes) throws IOException {
    path.update(task, routes, NODES, List.of());
    return true;
  }

  /** Updates until the update's own changes cause no further one. */
  private void settle(ReplyRoutes routes) {
    await().ignoreExceptions().until(() -> update(routes) && !path.hasChanged());
  }

  /** All rules, and the routes, neighbours and tables that are not the kernel's or the test's. */
  private String ours() throws IOException {
    return shell(
        """
        ip rule; ip -6 rule; ip neighbour show nud permanent; nft list tables
        ip route show table all | grep -v 'proto kernel' | sort
        """);
  }

  private String shell(String script) throws IOException {
    ToolRun run = ScratchNamespaces.in(task, "sh", "-ec", script);
    assertEquals(0, run.exit(), run.err());
    return run.out();
  }

  /** Also for a reply that fits the egress but not the overlay, and for a fragmented one. */
  private static void assertReplies(DatagramSocket server, DatagramSocket client, String address)
      throws IOException {
    for (int bytes : List.of(1, 1440, 5000)) {
      send(client, address, 5060, bytes);
      InetSocketAddress from = receive(server);
      send(server, from.getAddress().getHostAddress(), from.getPort(), bytes);
      assertEquals(address(address, 5060), receive(client), bytes + " bytes");
    }
  }

  private static DatagramSocket udp(Path netns, @Nullable String ip, int port) throws IOException {
    InetSocketAddress own = ip == null ? new InetSocketAddress(port) : address(ip, port);
    DatagramSocket socket = Netns.callIo(netns, () -> new DatagramSocket(own));
    socket.setSoTimeout(LIMIT_MILLIS);
    return socket;
  }

  private static void send(DatagramSocket socket, String ip, int port, int bytes)
      throws IOException {
    socket.send(new DatagramPacket(new byte[bytes], bytes, address(ip, port)));
  }

  private static InetSocketAddress receive(DatagramSocket socket) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[1], 1);
    socket.receive(packet);
    return (InetSocketAddress) packet.getSocketAddress();
  }

  private static InetSocketAddress address(String ip, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(ip), port);
  }
}
