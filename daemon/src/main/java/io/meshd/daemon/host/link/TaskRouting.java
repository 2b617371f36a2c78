package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.IpPrefix;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.IpRule;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import io.meshd.dataplane.sys.netlink.RouteMessages.Found;
import io.meshd.ipam.Cidr;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes and rules of one address family in a task's namespace, as the kernel has them. Tells
 * those of {@link ReplyRoutes} from the task's own, and replaces them.
 *
 * @param overlay the interface with the task's address; null if it has lost that
 */
public record TaskRouting(
    @Nullable Link overlay, List<Link> links, List<Found> routes, List<IpRule> rules) {
  // meshd's tables. Their numbers are unusual, so that a task's own tables stay apart.
  static final int NODES = 47890;
  static final int CLIENTS = 47891;
  static final int CLIENTS_WITHOUT_EXCEPTIONS = 47892;

  /** The kernel consults this table before any rule of a task. */
  static final int LOCAL = 255;

  /** Identifies meshd's routes, and keeps them from replacing a route of the task. */
  static final int METRIC = 47890;

  /** The priority of the kernel's last rule. */
  private static final int KERNEL_LAST = 32767;

  public static TaskRouting read(Path netns, String address) throws IOException {
    IpPrefix own = IpPrefix.parse(address);
    return NetlinkSocket.call(
        netns,
        "cannot read routes",
        socket -> {
          RouteMessages messages = new RouteMessages(socket);
          List<Link> links = new LinkMessages(socket).list();
          List<Found> routes = messages.list(own.ipv6() ? Libc.AF_INET6 : Libc.AF_INET);
          Link overlay =
              routes.stream()
                  .filter(route -> route.type() == IpRoute.LOCAL && route.destination().equals(own))
                  .flatMap(route -> links.stream().filter(link -> link.index() == route.device()))
                  .findFirst()
                  .orElse(null);
          return new TaskRouting(overlay, links, routes, messages.rules(own.ipv6()));
        });
  }

  private boolean isOurs(Found route) {
    return route.metric() == METRIC
        || (isOldTable(route.table()) && isOnOverlay(route) && hasOldRules());
  }

  private boolean isOurs(IpRule rule) {
    return (rule.table() >= NODES && rule.table() <= CLIENTS_WITHOUT_EXCEPTIONS)
        || isOld(rule)
        || (rule.priority() == 5051 && rule.port() != 0 && hasOldRules());
  }

  /** meshd 0.9 has the tables 48 to 50, and rules with the priorities 5048 to 5052. */
  private static boolean isOld(IpRule rule) {
    return rule.priority() >= 5048 && rule.priority() <= 5052 && isOldTable(rule.table());
  }

  private static boolean isOldTable(int table) {
    return table >= 48 && table <= 50;
  }

  /** Whether the rules of meshd 0.9 are still here. */
  public boolean hasOldRules() {
    return rules.stream().anyMatch(TaskRouting::isOld);
  }

  public boolean isOnOverlay(Found route) {
    return overlay != null && route.device() == overlay.index();
  }

  /** Whether meshd has put routes to the nodes' addresses here. */
  public boolean routesToNodes() {
    return routes.stream()
        .anyMatch(route -> isOurs(route) && Set.of(NODES, LOCAL, 48).contains(route.table()));
  }

  /** Whether meshd's routes here are those of another overlay interface of the namespace. */
  public boolean servesAnotherInterface() {
    return routes.stream().anyMatch(route -> route.metric() == METRIC && isElsewhere(route));
  }

  private boolean isElsewhere(Found route) {
    return route.type() == IpRoute.UNICAST && !isOnOverlay(route);
  }

  /** The routes of all tables that are not meshd's. */
  public Stream<Found> ownRoutes() {
    return routes.stream().filter(route -> !isOurs(route));
  }

  /** The task's routes to addresses in an IPv4 block, without its default routes. */
  public Stream<Found> ownRoutesTo(String block) {
    Cidr wanted = cidr(IpPrefix.parse(block));
    return ownRoutes()
        .filter(route -> !route.isDefault() && cidr(route.destination()).overlaps(wanted));
  }

  /** For IPv4 only. */
  public static Cidr cidr(IpPrefix prefix) {
    return Cidr.parse(prefix.address() + "/" + prefix.length());
  }

  /** The task's address on the veth with its default route; null if it has no such egress. */
  public @Nullable String egressAddress() {
    return ownRoutes()
        .filter(route -> route.table() == IpRule.MAIN && route.isDefault())
        .filter(route -> isOnVeth(route) && !isOnOverlay(route))
        .flatMap(egress -> routes.stream().filter(route -> route.device() == egress.device()))
        .filter(route -> route.type() == IpRoute.LOCAL)
        .map(route -> route.destination().address())
        .findFirst()
        .orElse(null);
  }

  boolean isOnVeth(Found route) {
    return links.stream()
        .anyMatch(one -> one.index() == route.device() && one.kind().equals("veth"));
  }

  /** The priority just before the task's first rule, other than the kernel's for local routes. */
  int frontPriority() {
    return ownPriorities().min().orElseThrow() - 1;
  }

  /** The priority of a rule that applies only if the task has no route. */
  int lastPriority() {
    return ownPriorities().max().orElseThrow() + 1;
  }

  private IntStream ownPriorities() {
    IntStream own = rules.stream().filter(rule -> !isOurs(rule)).mapToInt(IpRule::priority);
    return IntStream.concat(IntStream.of(KERNEL_LAST), own.filter(priority -> priority > 0));
  }

  /**
   * Adds the changes that leave just these of meshd's routes and rules. All additions come before
   * the first removal, so that no reply lacks a route meanwhile.
   *
   * @param wantedRules in the order in which they apply
   */
  void replace(List<IpRoute> wantedRoutes, List<IpRule> wantedRules, IpChanges changes) {
    record Key(IpPrefix destination, int table, int type) {}
    List<Found> ours = routes.stream().filter(this::isOurs).toList();
    Set<Key> existing = new HashSet<>();
    ours.stream()
        .filter(route -> !isElsewhere(route))
        .forEach(route -> existing.add(new Key(route.destination(), route.table(), route.type())));
    Set<Key> wanted = new HashSet<>();
    for (IpRoute route : wantedRoutes) {
      Key key = new Key(IpPrefix.parse(route.destination()), route.table(), route.type());
      if (wanted.add(key) && !existing.contains(key)) {
        changes.route(route.withMetric(METRIC));
      }
    }
    List<IpRule> oldRules = rules.stream().filter(this::isOurs).toList();
    if (!oldRules.equals(wantedRules)) {
      // Of equal rules, the kernel deletes the older one.
      wantedRules.forEach(changes::appendRule);
      oldRules.forEach(changes::deleteRule);
    }
    ours.stream()
        .filter(
            route -> !wanted.contains(new Key(route.destination(), route.table(), route.type())))
        .forEach(changes::deleteRoute);
  }
}
