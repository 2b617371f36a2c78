package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.FirewallHost.IPV4;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.dataplane.sys.Netns;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Datagrams that could pass for a node's VXLAN arrive without the guard, and not with it. */
@Timeout(300)
@Tag("root")
class VxlanGuardTest {
  private static final int PORT = 4790;

  /** Larger than the MTU: only the first fragment has the ports. */
  private static final int BYTES = 2000;

  private record Flow(Path from, String source, int sourcePort, Path to, String target, int port) {
    void assertArrives(boolean expected) throws Exception {
      try (DatagramSocket server = Netns.call(to, () -> new DatagramSocket(port));
          DatagramSocket client =
              Netns.call(
                  from, () -> new DatagramSocket(sourcePort, InetAddress.ofLiteral(source)))) {
        server.setSoTimeout(100);
        boolean arrived = false;
        for (int left = expected ? 300 : 1; left > 0 && !arrived; left--) {
          client.send(
              new DatagramPacket(new byte[BYTES], BYTES, InetAddress.ofLiteral(target), port));
          try {
            server.receive(new DatagramPacket(new byte[BYTES], BYTES));
            arrived = true;
          } catch (SocketTimeoutException _) {
            // dropped, or lost by a new interface
          }
        }
        assertEquals(expected, arrived, toString());
      }
    }
  }

  private static void assertArrive(boolean expected, List<Flow> flows) throws Exception {
    for (Flow flow : flows) {
      flow.assertArrives(expected);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "docker_gwbridge, 198.51.100., 10.88.0.2",
    "custom0, 198.51.100., 10.88.0.2",
    "br-0123456789ab, 2001:db8::, fd88::2"
  })
  void containerCannotUseAddressOfAnyNode(String bridge, String underlay, String own)
      throws Exception {
    try (FirewallHost node = new FirewallHost(Iptables.DEFAULT)) {
      String local = underlay + 1;
      String peer = underlay + 2;
      String forged = underlay + 3;
      FilteredBridges bridges = node.start(true);
      Path container = container(node, bridge, forged);
      List<Flow> forbidden =
          List.of(
              new Flow(container, own, 0, node.neighbour, peer, PORT),
              new Flow(container, own, PORT, node.neighbour, peer, 53),
              new Flow(container, forged, 0, node.neighbour, peer, PORT),
              new Flow(container, forged, 0, node.host, local, PORT),
              new Flow(container, forged, PORT, node.host, local, 53));
      assertArrive(true, forbidden);

      bridges.firewall().guard(new VxlanGuard(local, PORT));
      bridges.restoreRules();
      assertArrive(false, forbidden);
      assertTrue(node.sh("nft list table inet meshd_underlay").matches("(?s).*packets [1-9].*"));
      assertArrive(
          true,
          List.of(
              new Flow(container, own, 0, node.neighbour, peer, 4789),
              new Flow(container, own, 0, node.host, local, PORT), // as a peer on br-lan does
              new Flow(node.host, local, PORT, node.neighbour, peer, PORT),
              new Flow(node.neighbour, peer, PORT, node.host, local, PORT)));

      node.sh("nft delete table inet meshd_underlay; iptables -F DOCKER-BRIDGE");
      bridges.restoreRules();
      assertArrive(false, forbidden);

      node.start(true).firewall().guard(new VxlanGuard(local, PORT)); // the next daemon
      assertArrive(false, forbidden);
    }
  }

  @Test
  void leavingRemovesTheTable() throws Exception {
    try (FirewallHost node = new FirewallHost(Iptables.DEFAULT)) {
      FilteredBridges bridges = node.start(false);
      bridges.firewall().guard(new VxlanGuard(IPV4, PORT));
      bridges.remove();
      assertFalse(node.sh("nft list tables").contains("meshd_underlay"));
    }
  }

  /** A masqueraded container that can also send from {@code forged}. */
  private static Path container(FirewallHost node, String bridge, String forged) throws Exception {
    Path container = node.behind(bridge, "10.88.0");
    ScratchNamespaces.ip(
        container,
        "address add fd88::2/64 dev eth0 nodad",
        "route add default via fd88::1",
        "address add " + forged + " dev lo");
    Sysctls.apply(
        node.host, Map.of("ipv6/conf/all/forwarding", "1", "ipv4/conf/all/rp_filter", "2"));
    node.sh(
        """
        ip address add fd88::1/64 dev %1$s nodad
        iptables -N DOCKER-BRIDGE
        iptables -A DOCKER-BRIDGE -o %1$s -j RETURN
        iptables -t nat -A POSTROUTING -s 10.88.0.0/24 -j MASQUERADE
        ip6tables -t nat -A POSTROUTING -s fd88::/64 -j MASQUERADE
        """
            .formatted(bridge));
    return container;
  }
}
