package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.FilterTable.INPUT;

import com.google.common.collect.Lists;
import io.meshd.daemon.host.firewall.OwnedRules.Chain;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.socket.ListeningPort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Makes packets to ingress ports pass DOCKER-USER, and then the rest of INPUT. No other packet
 * enters DOCKER-USER this way, nor do the host's own connections.
 *
 * <pre>
 * INPUT          first rule: unless from lo, jump to MESHD-INGRESS
 * MESHD-INGRESS  for each ingress port, go to MESHD-USER
 * MESHD-USER     set PENDING; jump to DOCKER-USER or its copy; clear PENDING
 * </pre>
 *
 * The administrator can change rules at any time, and {@link HostFirewall} follows a moment later.
 * The nftables table {@link Table#INGRESS} keeps ports closed meanwhile: it drops packets to them
 * that leave INPUT with PENDING set, as after a new ACCEPT in DOCKER-USER. While DOCKER-USER denies
 * anything, the table also sets the mark before INPUT, so that an ACCEPT above the jump bypasses
 * nothing either. It also drops the IPv6 clients of {@link Ipv4OnlyPorts}.
 */
final class IngressFilter {
  /** The bit of the packet mark that says: DOCKER-USER has not finished with this packet. */
  static final String PENDING = "0x20000000";

  private static final String PORTS = Chain.INGRESS.label();
  private static final String USER = Chain.USER.label();
  private static final String JUMP = "! -i lo -j " + PORTS;
  private static final String CLEAR = "-j MARK --set-xmark 0x0/" + PENDING;
  private static final int MULTIPORT_LIMIT = 15;

  private IngressFilter() {}

  /** Edits the table so that it filters exactly these ports. */
  static void apply(FilterTable table, DockerUserChain user, Collection<ListeningPort> ports)
      throws IOException {
    boolean ipv6 = table.iptables().ipv6();
    List<String> rules = new ArrayList<>();
    for (Group group : groups(ports, ipv6)) {
      String to = group.address.isEmpty() ? "" : "-d %s/%d ".formatted(group.address, bits(ipv6));
      for (List<Integer> some : Lists.partition(List.copyOf(group.ports), MULTIPORT_LIMIT)) {
        rules.add(
            "%s-p %s -m multiport --dports %s -g %s"
                .formatted(to, group.protocol, join(some), USER));
      }
    }
    table.define(PORTS, rules);
    table.define(DockerUserChain.ALLOW, List.of(CLEAR));
    for (Map.Entry<String, List<String>> copy : user.copies().entrySet()) {
      table.define(copy.getKey(), copy.getValue());
    }
    table.define(
        USER,
        List.of("-j MARK --set-xmark " + PENDING + "/" + PENDING, "-j " + user.entry(), CLEAR));
    table.deleteChains(copiesFrom(table, user.copies().size()));
    if (isBypassed(table)) {
      table.delete(INPUT, JUMP);
    }
    table.ensure(INPUT, JUMP);
  }

  /** Whether a rule above the jump may accept packets. Other rules keep their numbers. */
  private static boolean isBypassed(FilterTable table) throws IOException {
    return table.rules(INPUT).stream()
        .takeWhile(rule -> !rule.equals(JUMP))
        .map(IptablesRule::parse)
        .anyMatch(rule -> !rule.denies() && !rule.target().equals("LOG"));
  }

  static void remove(FilterTable table) throws IOException {
    table.delete(INPUT, JUMP);
    List<String> chains = new ArrayList<>(List.of(PORTS, USER, DockerUserChain.ALLOW));
    chains.addAll(copiesFrom(table, 0));
    table.deleteChains(chains);
  }

  private static List<String> copiesFrom(FilterTable table, int first) throws IOException {
    List<String> names = new ArrayList<>();
    for (int i = first; table.has(DockerUserChain.COPY + i); i++) {
      names.add(DockerUserChain.COPY + i);
    }
    return names;
  }

  /**
   * The body of {@link Table#INGRESS}.
   *
   * @param denying the families whose DOCKER-USER denies anything; true stands for IPv6
   */
  static String guard(
      Collection<ListeningPort> ports, Set<Boolean> denying, Ipv4OnlyPorts ipv4Only) {
    StringBuilder before = new StringBuilder();
    StringBuilder after = new StringBuilder();
    for (boolean ipv6 : new boolean[] {false, true}) {
      for (Group group : groups(ports, ipv6)) {
        String match = "    " + match(group, ipv6);
        after.append(match).append(" counter drop\n");
        if (denying.contains(ipv6)) {
          before.append(match).append(" meta mark set meta mark | " + PENDING + "\n");
        }
      }
    }
    if (!ipv4Only.all().isEmpty()) {
      ipv4Only.byDevice().forEach((device, closed) -> before.append(dropIpv6(device, closed)));
    }
    return """
      chain before_input {
        type filter hook input priority filter - 1; policy accept;
        iif lo accept
    %s  }
      chain after_input {
        type filter hook input priority filter + 1; policy accept;
        meta mark & %s == 0 accept
    %s  }
    """
        .formatted(before, PENDING, after);
  }

  private static String dropIpv6(String device, List<ListeningPort> ports) {
    String from = device.equals("+") ? "" : "iifname \"" + device.replaceFirst("\\+$", "*") + "\" ";
    StringBuilder rules = new StringBuilder();
    for (Group group : groups(ports, true)) {
      rules.append("    ").append(from).append(match(group, true)).append(" counter drop\n");
    }
    return rules + "    " + from + "accept\n";
  }

  private static String match(Group group, boolean ipv6) {
    String to =
        group.address.isEmpty()
            ? "meta nfproto " + (ipv6 ? "ipv6" : "ipv4")
            : (ipv6 ? "ip6" : "ip") + " daddr " + group.address;
    return "%s %s dport { %s }".formatted(to, group.protocol, join(group.ports));
  }

  /** {@code address}: empty for all. */
  private record Group(String address, String protocol, SortedSet<Integer> ports) {}

  private static Collection<Group> groups(Collection<ListeningPort> ports, boolean ipv6) {
    Map<String, Group> groups = new TreeMap<>();
    for (ListeningPort port : ports) {
      if (port.isIn(ipv6)) {
        String address = port.address() == null ? "" : port.address();
        groups
            .computeIfAbsent(
                port.protocol() + address,
                _ -> new Group(address, port.protocol(), new TreeSet<>()))
            .ports
            .add(port.port());
      }
    }
    return groups.values();
  }

  private static int bits(boolean ipv6) {
    return ipv6 ? 128 : 32;
  }

  private static String join(Collection<Integer> ports) {
    return ports.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}
