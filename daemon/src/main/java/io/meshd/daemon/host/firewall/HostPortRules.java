package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.Sysctls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leads ports of the host to tasks on the node's bridges, by destination NAT in an nftables table
 * of its own: for packets from outside, from the host itself (127.0.0.0/8 too) and from tasks.
 * Clients keep their address, except those on the task's own bridge and on the host's loopback, to
 * whom the reply would not come back this way.
 */
public final class HostPortRules {
  private static final Logger LOG = LoggerFactory.getLogger(HostPortRules.class);

  private final @Nullable Path hostNetns;
  private final HostTables tables;
  private final NodeBridges.Subnets subnets;
  private Set<Rule> applied = Set.of();

  /**
   * @param hostIp the host's only address with this port; null for all of them
   * @param address the task's, dotted IPv4
   * @param except addresses of the host on which another program has the port
   */
  public record Rule(
      String protocol,
      @Nullable String hostIp,
      int published,
      String address,
      int target,
      List<String> except)
      implements Comparable<Rule> {
    /** A port that no other program has. */
    public Rule(
        String protocol, @Nullable String hostIp, int published, String address, int target) {
      this(protocol, hostIp, published, address, target, List.of());
    }

    @Override
    public int compareTo(Rule other) {
      return toString().compareTo(other.toString());
    }

    private String statement() {
      return "    %s%s %s dport %d dnat to %s:%d\n"
          .formatted(
              hostIp == null ? "fib daddr type local" : "ip daddr " + hostIp,
              except.isEmpty() ? "" : " ip daddr != { " + String.join(", ", except) + " }",
              protocol,
              published,
              address,
              target);
    }
  }

  public HostPortRules(@Nullable Path hostNetns, HostTables tables, NodeBridges.Subnets subnets) {
    this.hostNetns = hostNetns;
    this.tables = tables;
    this.subnets = subnets;
  }

  /** Replaces all rules by these, in one transaction. */
  public void apply(Collection<Rule> rules) throws IOException {
    Set<Rule> wanted = new TreeSet<>(rules);
    if (wanted.isEmpty()) {
      tables.remove(Table.PORTS);
    } else {
      admitLoopback();
      tables.replace(Table.PORTS, body(wanted), () -> forgetUdpFlows(Set.of(), wanted));
    }
    forgetUdpFlows(applied, wanted);
    applied = wanted;
  }

  /**
   * Lets replies to 127.0.0.1 in from the bridges; a rule of {@link FilteredBridges} drops
   * requests. A bridge that was made again has lost this setting.
   */
  public void admitLoopback() throws IOException {
    Map<String, String> settings = new LinkedHashMap<>();
    for (String bridge : new String[] {NodeBridges.LOCAL, NodeBridges.GATEWAY}) {
      settings.put("ipv4/conf/" + bridge + "/route_localnet", "1");
    }
    Sysctls.apply(hostNetns, settings);
  }

  private String body(Set<Rule> rules) {
    StringBuilder statements = new StringBuilder();
    rules.forEach(rule -> statements.append(rule.statement()));
    // NAT comes before the kernel refuses loopback addresses from other machines, so prerouting
    // has to leave them alone. It comes after the rules for tasks' DNS queries, which a task with
    // port 53 must not get.
    return """
      chain prerouting {
        type nat hook prerouting priority dstnat + 1; policy accept;
        ip daddr 127.0.0.0/8 accept
    %1$s  }
      chain output {
        type nat hook output priority -100; policy accept;
    %1$s  }
      chain postrouting {
        type nat hook postrouting priority srcnat - 1; policy accept;
        ct status dnat ip saddr 127.0.0.0/8 oifname { "%4$s", "%5$s" } masquerade
        ct status dnat ip saddr %2$s oifname "%4$s" masquerade
        ct status dnat ip saddr %3$s oifname "%5$s" masquerade
      }
    """
        .formatted(
            statements, subnets.local(), subnets.gateway(), NodeBridges.LOCAL, NodeBridges.GATEWAY);
  }

  /**
   * Deletes the tracked UDP flows of changed ports. Otherwise a client that keeps sending stays on
   * the path of its first datagram, to a task that is gone or to none.
   */
  private void forgetUdpFlows(Set<Rule> before, Set<Rule> wanted) {
    Set<Integer> ports = new TreeSet<>();
    wanted.stream().filter(rule -> !before.contains(rule)).forEach(rule -> add(rule, ports));
    before.stream().filter(rule -> !wanted.contains(rule)).forEach(rule -> add(rule, ports));
    if (ports.isEmpty()) {
      return;
    }
    try {
      ConntrackTable.forgetUdp(hostNetns, ports);
    } catch (IOException e) {
      LOG.warn("UDP clients of ports {} may keep sending to old tasks: {}", ports, e.getMessage());
    }
  }

  private static void add(Rule rule, Set<Integer> udpPorts) {
    if (rule.protocol.equals("udp")) {
      udpPorts.add(rule.published);
    }
  }
}
