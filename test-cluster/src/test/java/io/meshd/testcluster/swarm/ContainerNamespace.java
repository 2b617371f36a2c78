package io.meshd.testcluster.swarm;

import io.meshd.testcluster.harness.Cluster;
import java.nio.file.Path;

/**
 * Changes a container's network namespace as its own programs might. The commands run on its node,
 * so the image needs none of them.
 */
final class ContainerNamespace {
  /** The far end of the tunnel. */
  private static final String VIA_TUNNEL = "via 192.168.77.2 dev tunnel";

  /** wg-quick(8) for 0.0.0.0/0, and a route past the tunnel for the LAN, as users add it. */
  private static final String WG_QUICK =
      """
      ip route add default %s table 51820
      ip rule add not fwmark 51820 table 51820
      ip rule add table main suppress_prefixlength 0
      echo 1 >/proc/sys/net/ipv4/conf/all/src_valid_mark
      nft 'table ip wg-quick {
        chain premangle { type filter hook prerouting priority -150; meta l4proto udp meta mark set ct mark; }
        chain postmangle { type filter hook postrouting priority -150; meta l4proto udp mark 51820 ct mark set mark; }
      }'
      ip route add 10.99.0.0/24 $(ip route show default | cut -d' ' -f2-5)
      """
          .formatted(VIA_TUNNEL);

  /** gluetun exempts the subnets of its interfaces, and packets from its egress address. */
  private static final String GLUETUN =
      """
      for subnet in $(ip route show scope link proto kernel | cut -d' ' -f1); do
        ip rule add to $subnet table main priority 98
      done
      set -- $(ip route show default)
      ip route add default via $3 dev $5 table 200
      ip rule add from $(ip -4 -o addr show dev $5 | awk -F'[ /]+' '{print $4}') table 200 priority 100
      ip route add default %s table 51820
      ip rule add not fwmark 51820 table 51820 priority 101
      """
          .formatted(VIA_TUNNEL);

  private static final String NAT_RULES =
      """
      table ip own {
        chain in { type nat hook prerouting priority dstnat; iifname != "backend" meta l4proto { tcp, udp } th dport %s dnat to 192.168.78.2; }
        chain out { type nat hook postrouting priority srcnat; iifname "backend" masquerade; }
      }
      """;

  private final Cluster cluster;
  private final String node;
  private final int pid;

  /**
   * @param pid of the container, on its node
   */
  ContainerNamespace(Cluster cluster, String node, int pid) {
    this.cluster = cluster;
    this.node = node;
    this.pid = pid;
  }

  Path namespace() {
    return cluster.inside(node, "/proc/" + pid + "/ns/net");
  }

  /** Adds a tunnel without a route into it. Returns its far end, which has these addresses. */
  Path addTunnel(String... addresses) {
    Path far = addNamespace("tunnel", "192.168.77");
    for (String address : addresses) {
      cluster.sh(node, "ip -n tunnel-%d addr add %s/32 dev lo".formatted(pid, address));
    }
    return far;
  }

  void addWgQuickRules() {
    sh(WG_QUICK);
  }

  void addGluetunRules() {
    sh(GLUETUN);
  }

  /** Replaces the default route by one into the tunnel, and returns the former one. */
  String routeIntoTunnel() {
    return sh("ip route show default; ip route replace default " + VIA_TUNNEL).strip();
  }

  void restoreRoute(String route) {
    sh("ip route replace " + route);
  }

  /**
   * Forwards ports to a new namespace behind the task, as a nested Engine does, and returns that.
   *
   * @param ports a range, such as 80-89
   */
  Path addNat(String ports) {
    Path backend = addNamespace("backend", "192.168.78");
    sh("echo 1 >/proc/sys/net/ipv4/ip_forward; nft '" + NAT_RULES.formatted(ports) + "'");
    return backend;
  }

  /** Loads the same rules as /etc/nftables.conf does, which removes all other tables. */
  void reloadNat(String ports) {
    sh("nft 'flush ruleset; " + NAT_RULES.formatted(ports) + "'");
  }

  void forgetPathMtus() {
    sh("ip route flush cache");
  }

  void setRpFilter(int value) {
    sh(RpFilters.setAll(value));
  }

  /** The kernel deletes the interface's routes, and restores only that of its subnet. */
  void setDownAndUp(String subnet) {
    sh("set -- $(ip -o addr show to %s); ip link set $2 down; ip link set $2 up".formatted(subnet));
  }

  /** Returns the namespace's configuration, for the message of a failure. */
  String describe() {
    return sh("ip -4 -br addr; ip rule; ip -4 route show table all type unicast; nft list ruleset");
  }

  /** Connects a new namespace by a veth. The task gets the prefix's address 1, the other end 2. */
  private Path addNamespace(String device, String prefix) {
    String name = device + "-" + pid;
    cluster.sh(
        node,
        """
        set -e
        ip netns add %1$s
        ip -n %1$s -batch - <<END
        link add task type veth peer name %2$s netns %4$d
        addr add %3$s.2/24 dev task
        link set task up
        link set lo up
        route add default via %3$s.1
        END
        nsenter -t %4$d -n sh -ec 'ip addr add %3$s.1/24 dev %2$s; ip link set %2$s up'
        """
            .formatted(name, device, prefix, pid));
    return cluster.inside(node, "/run/netns/" + name);
  }

  private String sh(String script) {
    return cluster
        .run(node, "nsenter", "-t", Integer.toString(pid), "-n", "sh", "-ec", script)
        .orFail();
  }
}
