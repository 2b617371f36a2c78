package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.FirewallHost.assertClosed;
import static io.meshd.daemon.host.firewall.FirewallHost.assertOpen;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.socket.ListeningPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a host forwards once meshd runs on it. */
@Tag("root")
class ForwardPolicyTest {
  private static final String NFT = "iptables-nft";
  private static final String LEGACY = "iptables-legacy";
  private static final String NONE = "iptables-not-installed";
  private static final String LAN = "10.77.0.2:80";
  private static final String NEIGHBOUR = "198.51.100.2:80";

  @ParameterizedTest
  @ValueSource(strings = {NFT, LEGACY, NONE})
  void hostDoesNotBecomeRouter(String iptables) throws Exception {
    try (FirewallHost node = withLan(iptables)) {
      node.start(false);
      Path task = task(node);
      assertOpen(task, NEIGHBOUR, LAN);
      assertClosed(node.neighbour, LAN);

      FilteredBridges restarted = node.start(false);
      node.sh(
          iptables.equals(LEGACY)
              ? "iptables -F; iptables -X; iptables -P FORWARD ACCEPT"
              : "nft flush ruleset");
      restarted.restoreRules();
      assertOpen(task, NEIGHBOUR);
      assertClosed(node.neighbour, LAN);
      assertEquals(List.of(), restarted.firewall().review());
      assertEquals("0\n", node.sh("cat /proc/sys/net/ipv6/conf/all/forwarding"));
      assertEquals("0\n0\n", node.sh("cat /proc/sys/net/ipv6/conf/mesh_*/accept_ra"));

      restarted.remove();
      assertClosed(node.neighbour, LAN);
      assertEquals(List.of(), node.start(true).firewall().review());
      assertOpen(node.neighbour, LAN);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {NFT, LEGACY})
  void acceptRulesOfVpnAndBridgedMachinesWork(String iptables) throws Exception {
    try (FirewallHost node = withLan(iptables)) {
      Path peer = node.behind("wg0", "10.8.0");
      node.sh("ip link add br0 type bridge nf_call_iptables 1; ip link set br0 up");
      Path vm = node.onBridge("vm1", "br0", "10.9.0.2/24", "10.9.0.1");
      node.serve(node.onBridge("vm2", "br0", "10.9.0.3/24", "10.9.0.1"), 80);
      node.sh("iptables -A FORWARD -i br0 -o br0 -j ACCEPT");
      FilteredBridges bridges = node.start(false);
      node.sh("iptables -A FORWARD -i wg0 -j ACCEPT; iptables -A DOCKER-USER -o wg0 -j ACCEPT");
      bridges.restoreRules();
      assertOpen(peer, LAN);
      assertOpen(vm, "10.9.0.3:80");
      assertClosed(node.neighbour, LAN);
    }
  }

  @Test
  void acceptRulesOfNativeNftablesFirewallWork() throws Exception {
    try (FirewallHost node = withLan(NFT)) {
      Path peer = node.behind("wg0", "10.8.0");
      node.sh(
          "nft 'table inet own { chain passing { type filter hook forward priority 0; policy drop;"
              + " iifname wg0 accept; oifname wg0 accept; }; }'");
      assertEquals(List.of(), node.start(false).firewall().review());
      assertOpen(peer, LAN);
      assertClosed(node.neighbour, LAN);
    }
  }

  @Test
  void routerStaysOneButDoesNotRouteToTasks() throws Exception {
    try (FirewallHost node = withLan(NFT)) {
      node.sh("sysctl -qw net.ipv4.ip_forward=1");
      node.sh("iptables -N DOCKER-USER; iptables -A DOCKER-USER -d 10.77.0.2 -j DROP");
      node.start(false);
      assertEquals(List.of(), node.start(false).firewall().review());
      Path task = task(node);
      assertOpen(node.neighbour, LAN);
      assertOpen(task, NEIGHBOUR);
      assertClosed(task, LAN);
      assertClosed(node.neighbour, "172.17.0.2:80");
    }
  }

  @Test
  void routerForSomeInterfacesStaysOneWithWarning() throws Exception {
    try (FirewallHost node = withLan(NFT)) {
      node.sh("sysctl -qw net.ipv4.conf.up0.forwarding=1 net.ipv4.conf.lan0.forwarding=1");
      assertEquals(1, node.start(false).firewall().review().size());
      assertOpen(node.neighbour, LAN);
    }
  }

  @Test
  void upgradedHostKeepsRoutingWithWarning() throws Exception {
    try (FirewallHost node = withLan(NFT)) {
      node.sh(
          """
          sysctl -qw net.ipv4.ip_forward=1; ip link add mesh_bridge type bridge
          iptables -N DOCKER-USER; iptables -A FORWARD -j DOCKER-USER
          iptables -A DOCKER-USER -i mesh_bridge -j ACCEPT
          """);
      node.start(false);
      HostFirewall firewall = node.start(false).firewall();
      assertOpen(node.neighbour, LAN);
      assertEquals("-N DOCKER-USER\n", node.sh("iptables -S DOCKER-USER"));
      FirewallFinding warning = firewall.review().getFirst();
      assertFalse(warning.error());
      assertTrue(warning.text().contains("an earlier version of meshd"), warning.text());
      node.sh(warning.fix().split("`", -1)[1]);
      assertEquals(List.of(), firewall.review());
      assertClosed(node.neighbour, LAN);
      assertOpen(task(node), NEIGHBOUR);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {NFT, LEGACY})
  void dockerUserGovernsHostModePortsAndEgress(String iptables) throws Exception {
    try (FirewallHost node = withLan(iptables)) {
      node.sh("iptables -A FORWARD -j REJECT");
      FilteredBridges bridges = node.start(false);
      Path task = task(node);
      publish(node, bridges, null);
      assertOpen(node.neighbour, FirewallHost.IPV4 + ":8080");
      assertOpen(task, NEIGHBOUR);
      node.sh("iptables -A DOCKER-USER -j DROP");
      bridges.restoreRules();
      assertClosed(node.neighbour, FirewallHost.IPV4 + ":8080");
      assertClosed(task, NEIGHBOUR);
    }
  }

  @Test
  void tasksDoNotReachUnpublishedPortsOfContainers() throws Exception {
    try (FirewallHost node = withLan(NFT)) {
      node.serve(node.behind("br-1a2b", "10.88.0"), 80);
      node.sh("iptables -N DOCKER; iptables -A FORWARD -i br-1a2b -j ACCEPT");
      node.sh("iptables -N DOCKER-BRIDGE; iptables -A DOCKER-BRIDGE -o br-1a2b -j DOCKER");
      node.start(false);
      Path task = task(node);
      assertOpen(task, LAN);
      assertClosed(task, "10.88.0.2:80");
      node.sh("iptables -A DOCKER-USER -i mesh_bridge -o br-1a2b -j ACCEPT");
      assertOpen(task, "10.88.0.2:80");
    }
  }

  @Test
  void loopbackStaysPrivate() throws Exception {
    try (FirewallHost node = withLan(NFT)) {
      FilteredBridges bridges = node.start(false);
      Path task = task(node);
      node.serve(node.host, 22);
      routeLoopback(node.neighbour, FirewallHost.IPV4);
      routeLoopback(task, "172.17.0.1");
      HostPortRules rules = publish(node, bridges, "127.0.0.1");
      assertOpen(node.host, "127.0.0.1:8080");
      assertClosed(node.neighbour, "127.0.0.1:8080");
      rules.apply(List.of());
      assertOpen(task, "172.17.0.1:22");
      assertClosed(task, "127.0.0.1:22");
    }
  }

  /** Runs the firewall's part of the package's script, which changes only the namespace. */
  @ParameterizedTest
  @ValueSource(strings = {NFT, LEGACY, NONE})
  void purgeRemovesTheRulesButLeavesNoRouter(String iptables) throws Exception {
    String postrm = Files.readString(Path.of("package/debian/postrm"));
    String purge = postrm.substring(postrm.indexOf("  for table in "), postrm.indexOf("  rm -rf "));
    try (FirewallHost node = withLan(iptables)) {
      FilteredBridges bridges = node.start(false);
      bridges.firewall().guard(new VxlanGuard(FirewallHost.IPV4, 4789));
      bridges.firewall().filter(Set.of(new ListeningPort("tcp", null, 8080)));
      bridges.restoreRules();

      node.sh(purge);
      String left = node.sh("nft list ruleset" + (iptables.equals(NONE) ? "" : "; iptables -S"));
      assertFalse(left.matches("(?is).*mesh.*"), left);
      assertEquals(
          iptables.equals(NONE) ? "0\n" : "1\n", node.sh("cat /proc/sys/net/ipv4/ip_forward"));
      assertClosed(node.neighbour, LAN);
    }
  }

  @Test
  void followsEngineThatDoesNotDrop(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("daemon.json");
    assertFalse(IpForwarding.dockerDoesNotDrop(file));
    assertFalse(IpForwarding.dockerDoesNotDrop(Files.writeString(file, "")));
    assertFalse(IpForwarding.dockerDoesNotDrop(Files.writeString(file, "{\"iptables\":true}")));
    assertFalse(
        IpForwarding.dockerDoesNotDrop(
            Files.writeString(file, "{\"firewall-backend\":\"nftables\"}")));
    assertTrue(IpForwarding.dockerDoesNotDrop(Files.writeString(file, "{\"iptables\":false}")));
    assertTrue(
        IpForwarding.dockerDoesNotDrop(Files.writeString(file, "{\"ip-forward-no-drop\":true}")));
  }

  @ParameterizedTest
  @ValueSource(strings = {NFT, NONE})
  void containersOfNftablesEngineWorkOnHostThatIsNoRouter(String iptables) throws Exception {
    try (FirewallHost node = withLan(iptables)) {
      FilteredBridges bridges = node.start(false);
      bridges.firewall().guard(new VxlanGuard(FirewallHost.IPV4, 4789));
      Path container = node.behind("shop0", "10.88.0");
      node.serve(container, 80, 81);
      addNftablesEngine(node);
      bridges.restoreRules();
      assertOpen(container, NEIGHBOUR);
      assertOpen(node.neighbour, "10.88.0.2:80");
      assertClosed(node.neighbour, LAN, "10.88.0.2:81");
      assertEquals(List.of(), bridges.firewall().review());
      assertTrue(node.sh("nft list table inet meshd_underlay").contains("shop0"));
      if (iptables.equals(NFT)) {
        node.sh("iptables -A DOCKER-USER -o shop0 -j ACCEPT");
        assertClosed(node.neighbour, "10.88.0.2:81");
        node.sh("iptables -R DOCKER-USER 1 -o shop0 -j DROP");
        assertClosed(node.neighbour, "10.88.0.2:80");
        node.sh("iptables -F DOCKER-USER");
      }

      bridges.remove();
      assertOpen(container, NEIGHBOUR);

      node.sh("nft delete table ip docker-bridges");
      node.start(false);
      assertClosed(node.neighbour, LAN, "10.88.0.2:81");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"-i up0 -j DROP", "-o shop0 -j DROP", "-o shop0 -j CLOSED"})
  void warnsOfDockerUserThatNftablesEngineIgnores(String rule) throws Exception {
    try (FirewallHost node = withLan(NFT)) {
      node.sh("sysctl -qw net.ipv4.ip_forward=1");
      node.serve(node.behind("shop0", "10.88.0"), 80);
      addNftablesEngine(node);
      HostFirewall firewall = node.start(false).firewall();
      node.sh("iptables -N CLOSED; iptables -A CLOSED -j DROP; iptables -A DOCKER-USER " + rule);
      assertOpen(node.neighbour, "10.88.0.2:80");
      InetAddress client = InetAddress.ofLiteral("198.51.100.2");
      var ports =
          Map.of(new ListeningPort("tcp", null, 80), new InetSocketAddress("10.88.0.2", 80));
      assertEquals(Map.of(), firewall.hostModeDenials(client, ports));

      node.sh(firewall.review().getFirst().fix().split("`", -1)[1]);
      assertEquals(ports.keySet(), firewall.hostModeDenials(client, ports).keySet());
      assertClosed(node.neighbour, "10.88.0.2:80");
      assertEquals(List.of(), firewall.review());
    }
  }

  @Test
  void containersOfEngineOnOtherIptablesBackendHaveEgress() throws Exception {
    try (FirewallHost node = withLan(NFT)) {
      FilteredBridges bridges = node.start(false);
      Path container = node.behind("docker0", "10.88.0");
      node.serve(container, 80);
      node.sh(
          """
          iptables-legacy -N DOCKER-USER; iptables-legacy -N DOCKER-ISOLATION-STAGE-2
          iptables-legacy -A DOCKER-ISOLATION-STAGE-2 -o docker0 -j DROP
          """);
      bridges.restoreRules();
      assertOpen(container, NEIGHBOUR);
      assertClosed(node.neighbour, LAN, "10.88.0.2:80");
    }
  }

  /** The structure of Engine 29's rules for the bridge shop0, with port 80 published. */
  private static void addNftablesEngine(FirewallHost node) throws Exception {
    String rules =
        """
        chain filter-forward-in__shop0 { ct state established accept; th dport 80 accept; drop; }
        chain filter-FORWARD {
          type filter hook forward priority filter; oifname shop0 jump filter-forward-in__shop0
        }
        """;
    NftScript.replaceTable("ip", "docker-bridges", rules).apply(node.host);
  }

  private static void routeLoopback(Path netns, String gateway) throws Exception {
    Sysctls.apply(netns, Map.of("ipv4/conf/all/route_localnet", "1"));
    ScratchNamespaces.ip(
        netns, "address del 127.0.0.1/8 dev lo", "route add 127.0.0.1 via " + gateway);
  }

  private static HostPortRules publish(
      FirewallHost node, FilteredBridges bridges, @Nullable String hostIp) throws Exception {
    HostPortRules rules = new HostPortRules(node.host, bridges.tables(), bridges.ensure());
    rules.apply(
        List.of(
            new HostPortRules.Rule("tcp", hostIp, 8080, "172.17.0.2", 80),
            new HostPortRules.Rule("udp", hostIp, 8080, "172.17.0.2", 80)));
    return rules;
  }

  private static FirewallHost withLan(String iptables) throws Exception {
    FirewallHost node = new FirewallHost(iptables);
    node.serve(node.behind("lan0", "10.77.0"), 80);
    node.serve(node.neighbour, 80);
    return node;
  }

  private static Path task(FirewallHost node) throws Exception {
    Path task = node.onBridge("task", NodeBridges.LOCAL, "172.17.0.2/16", "172.17.0.1");
    node.serve(task, 80);
    return task;
  }
}
