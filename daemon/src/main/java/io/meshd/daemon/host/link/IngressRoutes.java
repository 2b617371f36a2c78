package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.Libc;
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

/**
 * Routes that send a task's replies to the nodes' ingress addresses back over its overlay. They
 * leave the task's own connections alone, so it still reaches a LAN with the ingress network's
 * subnet. Three kinds of rules (ip-rule(8)) recognize a reply:
 *
 * <ul>
 *   <li>It has the task's overlay address as source. That also satisfies a strict reverse path
 *       filter. This rule stays for good, because connections outlast their published port.
 *   <li>It comes from an unbound UDP socket with a published target port. Such a server may call
 *       out from that port too, so its table has only the nodes' own addresses.
 *   <li>It has {@link #MARK}, because the task has translated the connection's destination.
 * </ul>
 *
 * @param address the task's on the overlay
 * @param gateway of the subnet that has the address
 * @param blocks that contain all nodes' addresses; empty if the task has no such port
 * @param hosts the nodes' addresses, for {@code udpPorts}
 */
public record IngressRoutes(
    String address,
    String gateway,
    List<String> blocks,
    List<String> hosts,
    Set<Integer> udpPorts) {
  /** The firewall mark of replies that have another source than the task's until they leave. */
  public static final int MARK = 4789;

  private static final int BLOCKS_TABLE = 48;
  private static final int HOSTS_TABLE = 49;

  // Priorities, before those of ReplyRoutes.
  private static final int FROM_ADDRESS = 5048;
  private static final int WITHOUT_ADDRESS = 5049;

  private static final int UDP = 17;

  /**
   * Adds what is missing, and removes the rules of former UDP ports and the routes to former nodes.
   *
   * @param device the interface on the overlay
   */
  public void apply(Path netns, String device) throws IOException {
    Set<IpRule> wanted = rules();
    IpChanges changes = new IpChanges();
    blocks.forEach(block -> changes.route(route(block, device).in(BLOCKS_TABLE)));
    hosts.forEach(host -> changes.route(route(host, device).in(HOSTS_TABLE)));
    wanted.forEach(changes::addRule);
    Existing existing =
        NetlinkSocket.call(
            netns, "cannot read routes", socket -> Existing.of(new RouteMessages(socket)));
    existing.rules.stream()
        .filter(
            rule ->
                rule.priority() == WITHOUT_ADDRESS
                    && rule.table() == HOSTS_TABLE
                    && !wanted.contains(rule))
        .forEach(changes::deleteRule);
    deleteOthers(changes, existing.routes, HOSTS_TABLE, hosts);
    if (!blocks.isEmpty()) {
      deleteOthers(changes, existing.routes, BLOCKS_TABLE, blocks);
    }
    changes.apply(netns);
  }

  private record Existing(List<IpRule> rules, List<RouteMessages.Found> routes) {
    static Existing of(RouteMessages messages) throws IOException {
      return new Existing(messages.rules(false), messages.list(Libc.AF_INET));
    }
  }

  private IpRoute route(String to, String device) {
    return IpRoute.to(to, device).via(gateway).from(address);
  }

  private Set<IpRule> rules() {
    Set<IpRule> rules = new LinkedHashSet<>();
    if (!blocks.isEmpty()) {
      rules.add(IpRule.forServer(FROM_ADDRESS, IpPrefix.parse(address), 0, 0, BLOCKS_TABLE));
      rules.add(IpRule.forMark(FROM_ADDRESS, MARK, BLOCKS_TABLE));
    }
    for (int port : udpPorts) {
      rules.add(
          IpRule.forServer(WITHOUT_ADDRESS, IpPrefix.parse("0.0.0.0"), UDP, port, HOSTS_TABLE));
    }
    return rules;
  }

  private static void deleteOthers(
      IpChanges changes, List<RouteMessages.Found> routes, int table, List<String> wanted) {
    Set<IpPrefix> kept = wanted.stream().map(IpPrefix::parse).collect(Collectors.toSet());
    routes.stream()
        .filter(route -> route.table() == table && !kept.contains(route.destination()))
        .forEach(route -> changes.deleteRoute(route.destination(), table));
  }
}
