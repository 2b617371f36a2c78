package io.meshd.daemon.network.floating;

import io.meshd.daemon.host.firewall.HostTables;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.link.HostAddress;
import io.meshd.daemon.host.socket.ListeningPort;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Closes ports on floating addresses: meshd's own, or all that are not published there.
 *
 * <p>Every node has the rules before it takes an address, and they apply only while it has the
 * address. They come before NAT, which would lead the clients of host-mode ports around the input
 * hook. The table stays for as long as an address outlives the daemon. Not thread-safe.
 */
final class PortFilter {
  private final HostTables tables;
  private final List<ListeningPort> own;
  private Map<String, Rules> applied = Map.of();

  /**
   * The rules of one address.
   *
   * @param open the published ports that are bound to it
   * @param exclusive whether all other ports are closed, or only meshd's own
   */
  record Rules(Set<ListeningPort> open, boolean exclusive) {}

  /** {@code own}: meshd's ports that must not respond. */
  PortFilter(HostTables tables, List<ListeningPort> own) {
    this.tables = tables;
    this.own = own;
  }

  /** Filters exactly these addresses. After a failure the previous rules apply. */
  void apply(Map<String, Rules> wanted) throws IOException {
    if (wanted.equals(applied)) {
      return;
    }
    if (wanted.isEmpty()) {
      tables.remove(Table.FLOATING_PORTS);
    } else {
      tables.replace(Table.FLOATING_PORTS, body(wanted));
    }
    applied = wanted;
  }

  /** Whether the kernel has rules that are strict enough for the address. */
  boolean protects(String address, boolean exclusive) {
    Rules rules = applied.get(address);
    return rules != null && (rules.exclusive || !exclusive);
  }

  boolean isEmpty() {
    return applied.isEmpty();
  }

  /** Removes the table, also an earlier daemon's, unless the machine has a floating address. */
  void removeIfUnused() throws IOException {
    if (tables.exists(Table.FLOATING_PORTS)
        && HostAddress.list().stream().noneMatch(HostAddress::floating)) {
      tables.remove(Table.FLOATING_PORTS);
      applied = Map.of();
    }
  }

  private String body(Map<String, Rules> wanted) {
    StringBuilder chains = new StringBuilder();
    StringBuilder ipv4 = new StringBuilder();
    StringBuilder ipv6 = new StringBuilder();
    int number = 0;
    for (Map.Entry<String, Rules> each : wanted.entrySet()) {
      String name = "address" + number++;
      chains.append(chain(name, each.getValue()));
      (each.getKey().contains(":") ? ipv6 : ipv4).append(each.getKey() + " : jump " + name + ", ");
    }
    return """
        %schain prerouting {
          type filter hook prerouting priority mangle; policy accept;
          %s
          %s
        }
        """
        .formatted(
            chains,
            ipv4.isEmpty() ? "" : "ip daddr vmap { " + ipv4 + "}",
            ipv6.isEmpty() ? "" : "ip6 daddr vmap { " + ipv6 + "}");
  }

  /** The match on conntrack also has the kernel reassemble fragments, which have no ports. */
  private String chain(String name, Rules rules) {
    return """
        chain %s {
          fib daddr type != local accept
          iif lo accept
          ct direction reply accept
          meta l4proto { icmp, ipv6-icmp } accept
          %s
          %s
        }
        """
        .formatted(
            name,
            rule(rules.open, "accept"),
            rules.exclusive ? "counter drop" : rule(own, "counter drop"));
  }

  private static String rule(Collection<ListeningPort> ports, String verdict) {
    return ports.isEmpty()
        ? ""
        : ports.stream()
            .map(port -> port.protocol() + " . " + port.port())
            .distinct()
            .collect(Collectors.joining(", ", "meta l4proto . th dport { ", " } " + verdict));
  }
}
