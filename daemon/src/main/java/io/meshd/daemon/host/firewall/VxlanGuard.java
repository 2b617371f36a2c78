package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.link.NodeBridges;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nftables rules that keep tasks and containers from sending VXLAN in a node's name. A node
 * trusts plaintext VXLAN by its source address, and a task could get such an address in two ways:
 *
 * <ul>
 *   <li>Masquerading gives it its own node's. That rule comes after NAT and names no interface, so
 *       it also covers virtual machines and VPN clients.
 *   <li>With CAP_NET_RAW, which Docker grants by default, it can forge any node's. That rule checks
 *       the reverse path, so VXLAN between containers and an underlay named br-lan keep working.
 * </ul>
 *
 * Both also match the source port: the response of another node's published port, whose content a
 * task chooses, would otherwise arrive at the VXLAN port.
 *
 * @param address the local address from which this node sends VXLAN
 * @param port the cluster's data path port
 */
public record VxlanGuard(String address, int port) {

  private static final List<String> BRIDGES =
      List.of(NodeBridges.LOCAL, NodeBridges.GATEWAY, NodeBridges.DOCKER_GATEWAY, "docker0");

  /** The Engine's default name for the bridge of a network begins with this. */
  private static final String NETWORK_PREFIX = "br-";

  /** {@code dockerBridges}: see {@link KnownBridges#names}. */
  String rules(Set<String> dockerBridges) {
    String bridges =
        Stream.concat(BRIDGES.stream(), dockerBridges.stream())
            .filter(name -> !name.startsWith(NETWORK_PREFIX))
            .distinct()
            .map(name -> '"' + name + '"')
            .collect(Collectors.joining(", "));
    return """
      chain prerouting {
        type filter hook prerouting priority raw; policy accept;
        udp dport %1$d goto forged
        udp sport %1$d goto forged
      }
      chain forged {
        iifname { %4$s } fib saddr . iif oif missing counter drop
        iifname "%5$s*" fib saddr . iif oif missing counter drop
      }
      chain postrouting {
        type filter hook postrouting priority srcnat + 1; policy accept;
        ct status snat udp dport %1$d goto masqueraded
        ct status snat udp sport %1$d goto masqueraded
      }
      chain masqueraded {
        ct direction original %2$s saddr %3$s ct original %2$s saddr != %3$s counter drop
      }
    """
        .formatted(port, address.contains(":") ? "ip6" : "ip", address, bridges, NETWORK_PREFIX);
  }
}
