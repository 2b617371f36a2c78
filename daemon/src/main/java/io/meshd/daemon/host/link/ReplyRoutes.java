package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.netlink.IpPrefix;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.IpRule;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Routes that send a task's replies to clients back over the overlay. A published port that keeps
 * the client's address needs them: by its default route the task would answer past the gateway.
 * Made of a routing table with two routes, and of rules with three priorities (ip-rule(8)):
 *
 * <ul>
 *   <li>TCP: packets from the task's address and the target port.
 *   <li>UDP: packets from the task's address, with any port, because later fragments have no port,
 *       and because the kernel looks up the reverse path too when it filters by it. A reply from an
 *       unbound socket has no source address yet: it is given the task's, unless a more specific
 *       route exists.
 *   <li>ICMP: packets from the task's address, which carry errors about what clients sent.
 * </ul>
 *
 * The table also has the overlay's subnets on the link, so that neighbours and nodes are reached
 * directly.
 *
 * @param device the interface on the overlay
 * @param routes one for IPv4, and one for IPv6 if the overlay has it
 * @param ports those that keep the client's address; without any there are no rules
 */
public record ReplyRoutes(String device, List<Route> routes, Set<Port> ports) {
  private static final int TABLE = 50;
  private static final int FROM_ADDRESS = 5050;
  private static final int SPECIFIC_ROUTE = 5051;
  private static final int WITHOUT_ADDRESS = 5052;

  /**
   * Unlike ::/0, these match only packets that have a source address. They keep the replies from a
   * task's egress address, as to the clients of a host-mode port, off the overlay.
   */
  private static final List<String> ALL_IPV6_SOURCES = List.of("::/1", "8000::/1");

  // Numbers of IP protocols.
  private static final int ICMP = 1;
  private static final int TCP = 6;
  private static final int UDP = 17;
  private static final int ICMP_IPV6 = 58;

  /**
   * The route of one address family.
   *
   * @param address the task's on the overlay
   * @param subnets the overlay's
   * @param gateway of the subnet that has the address
   * @param gatewayMac set where the gateway answers no neighbour discovery, as over IPv6; else null
   */
  public record Route(
      String address, List<String> subnets, String gateway, @Nullable String gatewayMac) {
    private boolean ipv6() {
      return address.indexOf(':') >= 0;
    }

    /** Matches packets without a source address; over IPv6, where no rule can, all packets. */
    private IpPrefix withoutSource() {
      return IpPrefix.parse(ipv6() ? IpRoute.ANY_IPV6 : "0.0.0.0");
    }
  }

  /**
   * @param protocol tcp or udp
   * @param number the target port
   */
  public record Port(String protocol, int number) {}

  /** The same routes without ports, which removes the rules. */
  public ReplyRoutes withoutPorts() {
    return new ReplyRoutes(device, routes, Set.of());
  }

  /** Adds missing rules and removes surplus ones; rules that stay are not touched. */
  public void apply(Path netns) throws IOException {
    IpChanges changes = new IpChanges();
    for (Route route : routes) {
      Set<IpRule> wanted = rules(route);
      Set<IpRule> existing = existing(netns, route.ipv6());
      if (!wanted.isEmpty()) {
        if (route.gatewayMac() != null) {
          changes.neighbour(device, route.gateway(), route.gatewayMac());
        }
        String any = route.ipv6() ? IpRoute.ANY_IPV6 : IpRoute.ANY;
        for (String subnet : route.subnets()) {
          changes.route(IpRoute.to(subnet, device).from(route.address()).in(TABLE));
        }
        changes.route(IpRoute.to(any, device).via(route.gateway()).from(route.address()).in(TABLE));
      }
      wanted.stream().filter(rule -> !existing.contains(rule)).forEach(changes::addRule);
      existing.stream().filter(rule -> !wanted.contains(rule)).forEach(changes::deleteRule);
    }
    changes.apply(netns);
  }

  private Set<IpRule> rules(Route route) {
    IpPrefix address = IpPrefix.parse(route.address());
    Set<IpRule> rules = new LinkedHashSet<>();
    for (Port port : ports) {
      int errors = route.ipv6() ? ICMP_IPV6 : ICMP;
      rules.add(IpRule.forServer(FROM_ADDRESS, address, errors, 0, TABLE));
      if (port.protocol().equals("tcp")) {
        rules.add(IpRule.forServer(FROM_ADDRESS, address, TCP, port.number(), TABLE));
      } else {
        rules.add(IpRule.forServer(FROM_ADDRESS, address, UDP, 0, TABLE));
        rules.add(
            IpRule.forSpecificRoutes(SPECIFIC_ROUTE, route.withoutSource(), UDP, port.number()));
        rules.add(
            IpRule.forServer(WITHOUT_ADDRESS, route.withoutSource(), UDP, port.number(), TABLE));
        for (String half : route.ipv6() ? ALL_IPV6_SOURCES : List.<String>of()) {
          rules.add(
              IpRule.forServer(
                  SPECIFIC_ROUTE, IpPrefix.parse(half), UDP, port.number(), IpRule.MAIN));
        }
      }
    }
    return rules;
  }

  /** The rules in the namespace that this class has made. */
  private static Set<IpRule> existing(Path netns, boolean ipv6) throws IOException {
    List<IpRule> all =
        NetlinkSocket.call(
            netns, "cannot read routing rules", socket -> new RouteMessages(socket).rules(ipv6));
    return all.stream()
        .filter(rule -> rule.priority() >= FROM_ADDRESS && rule.priority() <= WITHOUT_ADDRESS)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }
}
