package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.FirewallHost.assertClosed;
import static io.meshd.daemon.host.firewall.FirewallHost.assertOpen;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** No daemon runs here, so all rules hold without one. */
@Timeout(300)
@Tag("root")
class Ipv6EgressFilterTest {
  private static final String OUTSIDE = "[2001:db8::2]:";
  private static final String SERVER = "[fd88::3]:80";

  /** Returns a container beside the server, on a dual-stack bridge without rules of an Engine. */
  private static Path containers(FirewallHost node, String bridge) throws Exception {
    ScratchNamespaces.ip(
        node.host,
        "link add name " + bridge + " type bridge",
        "address add 10.88.0.1/24 dev " + bridge,
        "address add fd88::1/64 dev " + bridge + " nodad",
        "link set dev " + bridge + " up");
    Sysctls.apply(node.host, Map.of("ipv6/conf/all/forwarding", "1"));
    ScratchNamespaces.ip(node.neighbour, "route add fd88::/64 via 2001:db8::1");
    node.serve(node.neighbour, 80, 81);
    node.serve(container(node, bridge, 3), 80);
    return container(node, bridge, 2);
  }

  private static Path container(FirewallHost node, String bridge, int number) throws IOException {
    Path made = node.onBridge("c" + number, bridge, "10.88.0." + number + "/24", "10.88.0.1");
    ScratchNamespaces.ip(
        made, "address add fd88::" + number + "/64 dev eth0 nodad", "route add ::/0 via fd88::1");
    return made;
  }

  @Test
  void containersGetOnlyRepliesAndPassDockerUserUntilTheEngineHasRules() throws Exception {
    try (FirewallHost node = new FirewallHost(Iptables.DEFAULT)) {
      Path client = containers(node, "docker_gwbridge");
      assertOpen(client, SERVER);
      assertOpen(node.neighbour, SERVER);

      FilteredBridges bridges = node.start(false);
      node.sh("ip6tables -I DOCKER-USER -p tcp --dport 81 -j DROP");
      node.sh("ip6tables -I DOCKER-USER -p udp --dport 81 -j DROP");
      assertOpen(client, OUTSIDE + 80);
      assertClosed(client, SERVER, OUTSIDE + 81);
      assertClosed(node.neighbour, SERVER);

      node.sh("ip6tables -I DOCKER-USER -i up0 -j ACCEPT");
      assertOpen(node.neighbour, SERVER);
      bridges.restoreRules();
      int generation = NftTable.generation(node.host);
      bridges.firewall().coverNewBridges();
      assertEquals(generation, NftTable.generation(node.host), "correct rules were written again");

      node.sh("ip6tables -N DOCKER-BRIDGE; ip6tables -A DOCKER-BRIDGE -o docker_gwbridge");
      bridges.restoreRules();
      assertFalse(node.sh("ip6tables -S").contains("MESHD-FORWARD"));
    }
  }

  @Test
  void policyIsolatesBridgeOfAnyNameInBothFamiliesAlsoForTheNextDaemon() throws Exception {
    try (FirewallHost node = new FirewallHost(Iptables.DEFAULT)) {
      Path client = containers(node, "egress0");
      FilteredBridges bridges = node.start(true);
      bridges.followEgressBridge("egress0");
      assertOpen(client, SERVER, "10.88.0.3:80");

      bridges.isolateContainers(true);
      bridges.saveIsolation();
      assertClosed(client, SERVER, "10.88.0.3:80");

      var _ = node.start(true);
      assertOpen(client, OUTSIDE + 80);
      assertClosed(client, SERVER, "10.88.0.3:80");
      assertClosed(node.neighbour, SERVER);
    }
  }
}
