package io.meshd.daemon.host.firewall;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.link.BridgePort;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.link.IpChanges;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class NodeBridgesTest {
  private ScratchNamespaces scratch;
  private Path host;
  private FilteredBridges bridges;

  @BeforeEach
  void setUp() throws Exception {
    scratch = new ScratchNamespaces();
    host = scratch.make("host");
    bridges = new FilteredBridges(host, scratch.folder().resolve("bridges.json"));
  }

  @AfterEach
  void tearDown() throws Exception {
    scratch.close();
  }

  @Test
  void choosesFirstFreeSubnetsAndKeepsThem() throws Exception {
    ScratchNamespaces.ip(
        host,
        "link add name d0 type bridge",
        "address add 172.17.0.1/16 dev d0",
        "link set dev d0 up",
        "route add 172.18.5.0/24 dev d0");
    var chosen = bridges.ensure();
    assertEquals(new NodeBridges.Subnets("172.19.0.0/16", "172.20.0.0/16"), chosen);
    ScratchNamespaces.ip(host, "link delete dev d0");
    assertEquals(chosen, bridges.ensure());
    bridges.remove();
    assertEquals(new NodeBridges.Subnets("172.17.0.0/16", "172.18.0.0/16"), bridges.ensure());
  }

  @Test
  void leavesFirstSubnetsToDockerEngine() throws Exception {
    ScratchNamespaces.ip(
        host,
        "link add name docker0 type bridge",
        "address add 172.31.0.1/24 dev docker0",
        "link set dev docker0 up");
    assertEquals(new NodeBridges.Subnets("172.30.0.0/16", "172.29.0.0/16"), bridges.ensure());
  }

  @Test
  void failsWhenNoSubnetIsFree() {
    IOException e =
        assertThrows(
            IOException.class,
            () -> HostSubnets.firstFree(18, List.of("172.16.0.0/12", "192.168.0.0/16")));
    assertEquals(
        "no subnet is free for this node's bridge:"
            + " host routes overlap all of 172.18-31.0.0/16 and 192.168.0.0/16",
        e.getMessage());
  }

  @Test
  void findsSubnetsOnHostWhoseRoutesCoverPrivateAddresses() throws Exception {
    ScratchNamespaces.ip(
        host,
        "link add name up0 type bridge",
        "address add 172.17.5.7/24 dev up0",
        "link set dev up0 up",
        "route add 172.16.0.0/12 via 172.17.5.1");
    var subnets = bridges.ensure();
    assertEquals(new NodeBridges.Subnets("192.168.240.0/20", "192.168.224.0/20"), subnets);
    awaitAnswer(
        task("l1", NodeBridges.LOCAL, subnets.local(), "192.168.240.2"),
        NodeBridges.gatewayOf(subnets.local()));
    String address = ScratchNamespaces.in(host, "/usr/sbin/ip", "address").out();
    assertTrue(address.contains("inet 192.168.240.1/20 brd 192.168.255.255"), address);
    BridgePort.remove("mtl1", host);
    bridges.remove();
    ScratchNamespaces.ip(host, "route add 192.168.0.0/16 via 172.17.5.1");
    assertEquals(new NodeBridges.Subnets("172.18.0.0/16", "172.19.0.0/16"), bridges.ensure());
  }

  @Test
  void tasksReachEachOtherOnLocalBridgeOnly() throws Exception {
    var subnets = bridges.ensure();
    Path[] local = {
      task("l1", NodeBridges.LOCAL, subnets.local(), "172.17.0.2"),
      task("l2", NodeBridges.LOCAL, subnets.local(), "172.17.0.3")
    };
    Path[] gateway = {
      task("g1", NodeBridges.GATEWAY, subnets.gateway(), "172.18.0.2"),
      task("g2", NodeBridges.GATEWAY, subnets.gateway(), "172.18.0.3")
    };
    awaitAnswer(local[0], "172.17.0.3");
    awaitAnswer(local[0], "172.17.0.1");
    awaitAnswer(gateway[0], "172.18.0.1");
    assertNotEquals(0, ping(gateway[0], "172.18.0.3"));
    assertNotEquals(0, ping(gateway[0], "172.17.0.2"));
    assertNotEquals(0, ping(local[1], "172.18.0.3"));
    // Routing over the host does not help either.
    ScratchNamespaces.ip(gateway[0], "route add 172.18.0.3/32 via 172.18.0.1 dev eth1");
    assertNotEquals(0, ping(gateway[0], "172.18.0.3"));
    String link = ScratchNamespaces.in(gateway[0], "/usr/sbin/ip", "address", "show", "eth1").out();
    assertTrue(link.contains("02:42:ac:12:00:02") && link.contains("mtu 1500"), link);
    assertTrue(link.contains("inet 172.18.0.2/16 brd 172.18.255.255"), link);
  }

  @Test
  void masqueradesTasksBehindNode() throws Exception {
    var subnets = bridges.ensure();
    outside();
    awaitAnswer(task("g1", NodeBridges.GATEWAY, subnets.gateway(), "172.18.0.2"), "198.51.100.2");
    awaitAnswer(task("l1", NodeBridges.LOCAL, subnets.local(), "172.17.0.2"), "198.51.100.2");
  }

  /**
   * A neighbour of the host, 198.51.100.2. It has no route to 172.16/12, so only masqueraded
   * packets get an answer.
   */
  private Path outside() throws IOException {
    Path outside = scratch.make("outside");
    ScratchNamespaces.ip(
        host,
        "link add name up0 type veth peer name eth0 netns " + outside,
        "address add 198.51.100.1/24 dev up0",
        "link set dev up0 up");
    ScratchNamespaces.ip(outside, "address add 198.51.100.2/24 dev eth0", "link set dev eth0 up");
    return outside;
  }

  @Test
  void passesFirewallThatForwardsNothing() throws Exception {
    assertEquals("", iptables("-P", "FORWARD", "DROP"));
    var subnets = bridges.ensure();
    String rules = iptables("-S", "FORWARD");
    outside();
    awaitAnswer(task("g1", NodeBridges.GATEWAY, subnets.gateway(), "172.18.0.2"), "198.51.100.2");
    bridges.restoreRules();
    assertEquals(rules, iptables("-S", "FORWARD"));
    bridges.remove();
    assertEquals("-P FORWARD DROP\n", iptables("-S", "FORWARD"));
    assertEquals("-N DOCKER-USER\n", iptables("-S", "DOCKER-USER"));
  }

  /** iptables then lists single chains, but not all of them at once. */
  @Test
  void passesFirewallWithRulesThatIptablesCannotShow() throws Exception {
    assertEquals("", iptables("-P", "FORWARD", "DROP"));
    ScratchNamespaces.in(host, "/usr/sbin/nft", "add chain ip filter own");
    ScratchNamespaces.in(host, "/usr/sbin/nft", "add rule ip filter own ct state new accept");
    bridges.ensure();
    assertTrue(iptables("-S", "FORWARD").contains("-j MESHD-FORWARD"));
    String rules = iptables("-S", "MESHD-FORWARD");
    assertTrue(rules.contains("-i " + NodeBridges.LOCAL + " -j ACCEPT"), rules);
  }

  /** NAT rules lead the tasks' questions to the port of the node's name server. */
  @Test
  void taskAsksNodeBehindFirewallThatAcceptsNothing() throws Exception {
    assertEquals("", iptables("-P", "INPUT", "DROP"));
    var subnets = bridges.ensure();
    Path task = task("l1", NodeBridges.LOCAL, subnets.local(), "172.17.0.2");
    try (ServerSocket names = Netns.call(host, () -> new ServerSocket(0))) {
      redirectTo(names);
      assertTrue(connect(task, 53, 60_000));
      assertThrows(SocketTimeoutException.class, () -> connect(task, names.getLocalPort(), 500));
      assertThrows(SocketTimeoutException.class, () -> connect(task, 3128, 500));
    }
    bridges.remove();
    assertEquals("-P INPUT DROP\n", iptables("-S", "INPUT"));
  }

  private void redirectTo(ServerSocket names) throws IOException {
    String rules =
        """
          chain prerouting {
            type nat hook prerouting priority dstnat; policy accept;
            tcp dport { 53, 3128 } redirect to :%d
          }
        """
            .formatted(names.getLocalPort());
    bridges.tables().replace(Table.NAMES, rules);
  }

  private static boolean connect(Path task, int port, int millis) throws Exception {
    return Netns.call(
        task,
        () -> {
          try (Socket socket = new Socket()) {
            socket.connect(
                new InetSocketAddress(InetAddress.ofLiteral("172.17.0.1"), port), millis);
            return socket.isConnected();
          }
        });
  }

  private String iptables(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("/usr/sbin/iptables"));
    command.addAll(List.of(arguments));
    return ScratchNamespaces.in(host, command.toArray(String[]::new)).out();
  }

  @Test
  void repairsBridgeThatAnotherProgramChanged() throws Exception {
    var subnets = bridges.ensure();
    assertFalse(bridges.devices().restoreBridges());
    Path task = task("g1", NodeBridges.GATEWAY, subnets.gateway(), "172.18.0.2");
    // A route that covers the bridge's subnet must not hide that its own is gone.
    outside();
    ScratchNamespaces.ip(host, "route add default via 198.51.100.2");
    for (String change :
        List.of(
            "link set dev mesh_gwbridge down",
            "link set dev mesh_gwbridge mtu 1300",
            "address flush dev mesh_gwbridge",
            "route delete 172.18.0.0/16",
            "address flush dev mesh_bridge")) {
      awaitAnswer(task, "172.18.0.1");
      assertFalse(bridges.devices().restoreBridges(), "before " + change);
      ScratchNamespaces.ip(host, change);
      assertTrue(bridges.devices().restoreBridges(), change);
    }
    assertFalse(bridges.devices().restoreBridges());
  }

  @Test
  void findsVethThatAnotherProgramChanged() throws Exception {
    var subnets = bridges.ensure();
    Map<String, String> wanted = Map.of("g1", NodeBridges.GATEWAY);
    BridgePort port =
        new BridgePort(
            "mvg1",
            scratch.make("g1"),
            "eth1",
            NodeBridges.GATEWAY,
            subnets.gateway(),
            "172.18.0.2",
            true);
    for (String change :
        List.of(
            "nomaster",
            "master mesh_bridge",
            "down",
            "mtu 1300",
            "type bridge_slave isolated off")) {
      assertEquals(List.of("g1"), bridges.devices().disconnected(wanted), "before " + change);
      IpChanges repair = new IpChanges();
      port.hostChanges(repair);
      repair.apply(host);
      assertEquals(List.of(), bridges.devices().disconnected(wanted));
      ScratchNamespaces.ip(host, "link set dev mvg1 " + change);
    }
    assertEquals(List.of("g1"), bridges.devices().disconnected(wanted));
  }

  /** As on Oracle Cloud's images; the rules are added while meshd runs. */
  @Test
  void passesFirewallThatEndsInReject() throws Exception {
    var subnets = bridges.ensure();
    outside();
    Path task = task("l1", NodeBridges.LOCAL, subnets.local(), "172.17.0.2");
    iptables("-P", "FORWARD", "ACCEPT");
    for (String chain : List.of("INPUT", "FORWARD")) {
      iptables("-F", chain);
      iptables("-A", chain, "-j", "REJECT", "--reject-with", "icmp-host-prohibited");
    }
    assertNotEquals(0, ping(task, "198.51.100.2"));
    bridges.restoreRules();
    awaitAnswer(task, "198.51.100.2");
    try (ServerSocket names = Netns.call(host, () -> new ServerSocket(0))) {
      redirectTo(names);
      assertTrue(connect(task, 53, 60_000));
      assertThrows(IOException.class, () -> connect(task, 3128, 500));
    }
  }

  @Test
  void removesEverything() throws Exception {
    var subnets = bridges.ensure();
    task("g1", NodeBridges.GATEWAY, subnets.gateway(), "172.18.0.2");
    scratch.namespaces().remove("g1");
    BridgePort.remove("mtg1", host);
    bridges.remove();
    bridges.remove();
    String rules = ScratchNamespaces.in(host, "/usr/sbin/nft", "list", "ruleset").out();
    assertFalse(rules.matches("(?is).*mesh.*"), rules);
    assertEquals(1, ScratchNamespaces.in(host, "/usr/sbin/ip", "-o", "link").out().lines().count());
  }

  @Test
  void nodeNamespaceForwardsNothing() throws Exception {
    NodeNamespace node = new NodeNamespace(scratch.namespaces());
    node.ensure();
    node.ensure();
    String settings =
        ScratchNamespaces.in(
                node.path(),
                "/bin/cat",
                "/proc/sys/net/ipv4/ip_forward",
                "/proc/sys/net/ipv4/conf/all/arp_ignore",
                "/proc/sys/net/ipv4/conf/all/arp_announce")
            .out();
    assertEquals("0\n1\n2\n", settings);
    awaitAnswer(node.path(), "127.0.0.1");
  }

  private Path task(String name, String bridge, String subnet, String address) throws IOException {
    Path netns = scratch.make(name);
    BridgePort port =
        new BridgePort(
            "mt" + name,
            netns,
            "eth1",
            bridge,
            subnet,
            address,
            bridge.equals(NodeBridges.GATEWAY));
    for (int i = 0; i < 2; i++) {
      IpChanges outer = new IpChanges();
      port.hostChanges(outer);
      outer.apply(host);
      IpChanges inner = new IpChanges();
      port.insideChanges(inner);
      inner.apply(netns);
    }
    return netns;
  }

  /** A device that has just come up can lose packets. */
  private static void awaitAnswer(Path netns, String address) {
    await().atMost(Duration.ofSeconds(60)).until(() -> ping(netns, address) == 0);
  }

  private static int ping(Path netns, String address) throws IOException {
    return ScratchNamespaces.in(netns, "/bin/ping", "-c", "1", "-W", "1", address).exit();
  }
}
