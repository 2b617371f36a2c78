package io.meshd.daemon.host.link;

import static io.meshd.daemon.host.link.TaskRouting.CLIENTS;
import static io.meshd.daemon.host.link.TaskRouting.CLIENTS_WITHOUT_EXCEPTIONS;
import static io.meshd.daemon.host.link.TaskRouting.NODES;

import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpPrefix;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.IpRule;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.RouteMessages.Found;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes and rules (ip-rule(8)) that send a task's replies on published ports back over its
 * overlay. Without them, replies would follow the task's default route.
 *
 * <p><b>Replies to the nodes</b> have a route for each node's address. In an ordinary task, rules
 * apply these routes only to packets from its overlay address or from a published UDP port, so it
 * still reaches a LAN host with such an address. A task that can use NAT has them in the table
 * {@code local} instead, because forwarded replies lack that source while they are routed. An
 * address that such a task needs for itself, as its resolver or by a route of its own, keeps the
 * rules.
 *
 * <p><b>Replies to clients</b> whose address is preserved have a table with a default route. Rules
 * choose it for TCP from a published port, for UDP and ICMP from the overlay address, and for the
 * packets that {@code host.firewall.ReplyMarks} recognizes. The rule for UDP names no port, because
 * the kernel has none when it records a path MTU or checks the reverse path of a fragment. So that
 * table exempts the destinations that the task routes itself, and certain replies have a second
 * table without those exceptions.
 *
 * <p>The rules come directly before the task's own, and must be applied again when those change.
 *
 * @param ipv6 null if the overlay has no IPv6
 * @param nodes the addresses and blocks from which nodes connect; empty if they do not
 * @param nodePorts the UDP target ports to which they connect from there
 * @param clientPorts the ports that preserve the client's address
 */
public record ReplyRoutes(
    Overlay ipv4,
    @Nullable Overlay ipv6,
    List<String> nodes,
    Set<Integer> nodePorts,
    Set<Port> clientPorts,
    Control control) {
  /** The firewall mark of replies through the task's NAT, which matters if they go to a node. */
  public static final int TRANSLATED_MARK = 4789;

  /** The firewall mark of replies to the clients of a port that preserves their address. */
  public static final int REPLY_MARK = 4790;

  /** Bounds the work for a task that is a router. */
  private static final int MOST_EXCEPTIONS = 1000;

  // Numbers of IP protocols.
  private static final int ICMP = 1;
  private static final int TCP = 6;
  private static final int UDP = 17;
  private static final int ICMP_IPV6 = 58;

  /** What a task can do to its own networking. */
  public enum Control {
    NONE,
    /** Change its routes and firewall, as a process that runs as root. */
    ROUTES,
    /** Also pass connections on by NAT, as a container with NET_ADMIN. */
    ROUTES_AND_NAT
  }

  /**
   * The task's overlay in one address family.
   *
   * @param address the task's
   * @param gateway of the subnet that has the address
   * @param gatewayMac set where the gateway answers no neighbour discovery, as over IPv6; else null
   */
  public record Overlay(
      String address, List<String> subnets, String gateway, @Nullable String gatewayMac) {
    public boolean isIpv6() {
      return address.indexOf(':') >= 0;
    }

    IpPrefix any() {
      return IpPrefix.parse(isIpv6() ? IpRoute.ANY_IPV6 : IpRoute.ANY);
    }

    IpRoute viaGateway(String destination, Link link) {
      return IpRoute.to(destination, link.name()).via(gateway).from(address);
    }
  }

  /**
   * @param protocol tcp or udp
   * @param number the target port
   */
  public record Port(String protocol, int number) {}

  public boolean managesNetwork() {
    return control != Control.NONE;
  }

  public boolean mayUseNat() {
    return control == Control.ROUTES_AND_NAT;
  }

  /** Whether the task needs nothing. */
  public boolean isEmpty() {
    return nodes.isEmpty() && clientPorts.isEmpty();
  }

  public ReplyRoutes withNodes(List<String> others) {
    return new ReplyRoutes(ipv4, ipv6, others, nodePorts, clientPorts, control);
  }

  public ReplyRoutes withNodePorts(Set<Integer> others) {
    return new ReplyRoutes(ipv4, ipv6, nodes, others, clientPorts, control);
  }

  /** Removes everything from a namespace whose overlay interface is gone. */
  public static ReplyRoutes none() {
    Overlay ipv6 = Ipv6Interface.possible() ? new Overlay("::", List.of(), "", null) : null;
    Overlay ipv4 = new Overlay("0.0.0.0", List.of(), "", null);
    return new ReplyRoutes(ipv4, ipv6, List.of(), Set.of(), Set.of(), Control.NONE);
  }

  /** The preserving ports of a protocol, in ascending order. */
  public List<Integer> clientPorts(String protocol) {
    return clientPorts.stream()
        .filter(port -> port.protocol().equals(protocol))
        .map(Port::number)
        .sorted()
        .toList();
  }

  /** Those of {@link #nodes} that rules lead to. The others are in the table {@code local}. */
  public List<String> nodesByRule(TaskRouting now, List<String> resolvers) {
    return nodes.stream()
        .filter(
            node ->
                !mayUseNat()
                    || resolvers.contains(node)
                    || now.ownRoutesTo(node).findAny().isPresent())
        .toList();
  }

  /**
   * Adds what is missing and removes what is surplus. Waits while the task has set its interface
   * down, or removed its address.
   *
   * @param now the namespace's IPv4 routing
   * @param byRule the result of {@link #nodesByRule}
   */
  public void apply(Path netns, TaskRouting now, List<String> byRule) throws IOException {
    Link link = now.overlay();
    if (!isEmpty() && link == null && !managesNetwork()) {
      throw new IOException("no interface in %s has the address %s".formatted(netns, ipv4.address));
    }
    if (!isEmpty() && (link == null || !link.up())) {
      return;
    }
    IpChanges changes = new IpChanges();
    List<IpRoute> routes = new ArrayList<>();
    List<IpRule> rules = new ArrayList<>();
    if (link != null) {
      for (String node : nodes) {
        routes.add(
            ipv4.viaGateway(node, link).in(byRule.contains(node) ? NODES : TaskRouting.LOCAL));
      }
      if (!byRule.isEmpty()) {
        addNodeRules(now.frontPriority(), rules);
      }
      addForClients(ipv4, link, now, routes, rules);
    }
    now.replace(routes, rules, changes);
    changes.apply(netns);
    if (ipv6 != null) {
      applyIpv6(netns, ipv6, link);
    }
  }

  private void applyIpv6(Path netns, Overlay overlay, @Nullable Link link) throws IOException {
    TaskRouting now = TaskRouting.read(netns, overlay.address);
    IpChanges changes = new IpChanges();
    List<IpRoute> routes = new ArrayList<>();
    List<IpRule> rules = new ArrayList<>();
    if (link != null && overlay.gatewayMac != null) {
      if (!clientPorts.isEmpty()
          && (now.overlay() != null || restoreAddress(netns, overlay, link))) {
        changes.neighbour(link.name(), overlay.gateway, overlay.gatewayMac);
        addForClients(overlay, link, now, routes, rules);
      } else if (now.rules().stream().anyMatch(rule -> rule.table() == CLIENTS)) {
        changes.deleteNeighbour(link.name(), overlay.gateway);
      }
    }
    now.replace(routes, rules, changes);
    changes.apply(netns);
  }

  /** An interface loses its IPv6 address when it goes down. False if the task has disabled IPv6. */
  private static boolean restoreAddress(Path netns, Overlay overlay, Link link) throws IOException {
    String address = overlay.address + "/" + IpPrefix.parse(overlay.subnets.getFirst()).length();
    try {
      new IpChanges()
          .address(link.name(), address, AddressOption.NO_DUPLICATE_DETECTION)
          .apply(netns);
      return true;
    } catch (LinuxException _) {
      return false;
    }
  }

  private void addNodeRules(int priority, List<IpRule> rules) {
    rules.add(IpRule.forServer(priority, IpPrefix.parse(ipv4.address), 0, 0, NODES));
    // An unbound socket has no source address yet.
    IpPrefix unbound = IpPrefix.parse("0.0.0.0");
    nodePorts.stream()
        .sorted()
        .forEach(port -> rules.add(IpRule.forServer(priority, unbound, UDP, port, NODES)));
    if (mayUseNat()) {
      rules.add(IpRule.forMark(priority, ipv4.any(), TRANSLATED_MARK, NODES));
    }
  }

  private void addForClients(
      Overlay overlay, Link link, TaskRouting now, List<IpRoute> routes, List<IpRule> rules) {
    if (clientPorts.isEmpty()) {
      return;
    }
    List<String> exceptions = managesNetwork() ? exceptions(overlay, now) : List.of();
    int certain = exceptions.isEmpty() ? CLIENTS : CLIENTS_WITHOUT_EXCEPTIONS;
    exceptions.forEach(prefix -> routes.add(IpRoute.except(prefix).in(CLIENTS)));
    for (int table : List.of(CLIENTS, certain)) {
      for (String subnet : overlay.subnets) {
        routes.add(IpRoute.to(subnet, link.name()).from(overlay.address).in(table));
      }
      if (table == certain || !exceptions.contains(overlay.any().toString())) {
        routes.add(overlay.viaGateway(overlay.any().toString(), link).in(table));
      }
    }
    int priority = now.frontPriority();
    IpPrefix from = IpPrefix.parse(overlay.address);
    int last = now.lastPriority();
    List<Integer> udp = clientPorts("udp");
    clientPorts("tcp")
        .forEach(port -> rules.add(IpRule.forServer(priority, from, TCP, port, certain)));
    rules.add(IpRule.forServer(priority, from, overlay.isIpv6() ? ICMP_IPV6 : ICMP, 0, CLIENTS));
    if (!udp.isEmpty()) {
      // IPv6 records a path MTU without a protocol.
      rules.add(IpRule.forServer(priority, from, overlay.isIpv6() ? 0 : UDP, 0, CLIENTS));
    }
    if (!udp.isEmpty() || mayUseNat()) {
      Stream.of(CLIENTS, certain)
          .distinct()
          .forEach(table -> rules.add(IpRule.forMark(priority, overlay.any(), REPLY_MARK, table)));
    }
    // Without any route, as on an internal network, a reply would never get to its mark.
    udp.forEach(port -> rules.add(IpRule.forServer(last, overlay.any(), UDP, port, CLIENTS)));
  }

  /**
   * What the task routes over its overlay, or by specific routes into tunnels and bridges. Routes
   * by a veth, such as its egress, are no use to packets from the overlay address.
   */
  private static List<String> exceptions(Overlay overlay, TaskRouting now) {
    return now.ownRoutes()
        .filter(route -> route.type() == IpRoute.UNICAST)
        .filter(route -> !route.destination().address().startsWith("fe80:"))
        .filter(route -> now.isOnOverlay(route) || !(route.isDefault() || now.isOnVeth(route)))
        .map(Found::destination)
        .filter(prefix -> overlay.subnets.stream().map(IpPrefix::parse).noneMatch(prefix::equals))
        .sorted(Comparator.comparingInt(IpPrefix::length))
        .limit(MOST_EXCEPTIONS)
        .map(IpPrefix::toString)
        .toList();
  }
}
