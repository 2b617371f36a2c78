package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses subnets for the node's bridges that no host route overlaps: from 172.17-31.0.0/16, then
 * from 192.168.0.0/16.
 */
public final class HostSubnets {
  private static final int LAST = 31;

  /** The Docker Engine's own bridge. */
  private static final String DOCKER = "docker0";

  /** IPv4-mapped addresses (RFC 4291 section 2.5.5.2), which routes of some systems block. */
  private static final String MAPPED = "::ffff:";

  private HostSubnets() {}

  /**
   * The lowest free subnet of 172.17-31.0.0/16, or the highest /20 of 192.168.0.0/16: routers and
   * Docker's networks begin at its other end.
   *
   * @param from second byte to start at: 17 for the local bridge, 18 for the gateway bridge
   * @param taken prefixes in use, 172.17.0.0/16 or 10.1.2.3
   * @throws IOException in words when none is left
   */
  public static String firstFree(int from, List<String> taken) throws IOException {
    return free(IntStream.rangeClosed(from, LAST), from, taken);
  }

  /** Like {@link #firstFree} with the highest one; Docker's networks take the lowest ones. */
  static String lastFree(int from, List<String> taken) throws IOException {
    return free(
        IntStream.iterate(LAST, second -> second >= from, second -> second - 1), from, taken);
  }

  private static String free(IntStream seconds, int from, List<String> taken) throws IOException {
    return Stream.concat(
            seconds.mapToObj("172.%d.0.0/16"::formatted),
            IntStream.iterate(240, third -> third >= 0, third -> third - 16)
                .mapToObj("192.168.%d.0/20"::formatted))
        .filter(subnet -> taken.stream().noneMatch(t -> Cidr.parse(subnet).overlaps(prefix(t))))
        .findFirst()
        .orElseThrow(
            () ->
                new IOException(
                    "no subnet is free for this node's bridge: host routes overlap all of"
                        + " 172.%s-31.0.0/16 and 192.168.0.0/16".formatted(from)));
  }

  /** Whether a Docker Engine has made its bridge in the namespace. */
  static boolean hasDockerBridge(@Nullable Path netns) throws IOException {
    return Link.list(netns).stream().anyMatch(link -> link.name().equals(DOCKER));
  }

  /** Destinations of the IPv4 routes of all tables, without default routes. */
  public static List<String> routes(@Nullable Path netns) throws IOException {
    return ofFamily(Libc.AF_INET, netns, route -> true).stream().map(Route::destination).toList();
  }

  /**
   * Those of {@link #routes} that a bridge's subnet must not meet: the host's own networks and
   * addresses, and routes to routers that are as specific as the bridge's own, or more.
   */
  public static List<String> narrowRoutes(@Nullable Path netns) throws IOException {
    return ofFamily(
            Libc.AF_INET, netns, route -> route.onLink() || route.destination().length() >= 16)
        .stream()
        .map(Route::destination)
        .toList();
  }

  /**
   * A route of the host.
   *
   * @param destination 172.17.0.0/16 or 10.1.2.3, fd00:9::/64 or fd00:9::1
   * @param device empty for a route without one, such as a blackhole
   */
  public record Route(String destination, String device) {
    /** Whether the route applies to addresses of the subnet; never across address families. */
    public boolean overlaps(String subnet) {
      if (isIpv6(subnet) != isIpv6(destination)) {
        return false;
      }
      return isIpv6(subnet)
          ? Cidr6.parse(subnet).overlaps(prefix6(destination))
          : Cidr.parse(subnet).overlaps(prefix(destination));
    }
  }

  /** Routes of all tables, IPv4's first, without default routes. */
  public static List<Route> hostRoutes(@Nullable Path netns) throws IOException {
    List<Route> routes = new ArrayList<>(ofFamily(Libc.AF_INET, netns, route -> true));
    routes.addAll(ofFamily(Libc.AF_INET6, netns, route -> true));
    return routes;
  }

  /** The devices of the default routes. */
  public static List<String> uplinks(@Nullable Path netns) throws IOException {
    List<String> devices = new ArrayList<>();
    for (int family : new int[] {Libc.AF_INET, Libc.AF_INET6}) {
      read(family, netns, RouteMessages.Found::isDefault)
          .forEach(route -> devices.add(route.device()));
    }
    return devices;
  }

  private static List<Route> ofFamily(
      int family, @Nullable Path netns, Predicate<RouteMessages.Found> which) throws IOException {
    return read(family, netns, which.and(route -> !route.isDefault()));
  }

  private static List<Route> read(
      int family, @Nullable Path netns, Predicate<RouteMessages.Found> which) throws IOException {
    return NetlinkSocket.call(
        netns,
        "cannot read routes",
        socket -> {
          List<RouteMessages.Found> all = new RouteMessages(socket).list(family);
          Map<Integer, String> devices =
              new LinkMessages(socket)
                  .list().stream()
                      .collect(Collectors.toMap(Link::index, Link::name, (first, again) -> again));
          return all.stream()
              .filter(which)
              .filter(route -> !route.destination().address().startsWith(MAPPED))
              .map(
                  route ->
                      new Route(
                          route.destination().toString(), devices.getOrDefault(route.device(), "")))
              .toList();
        });
  }

  private static boolean isIpv6(String destination) {
    return destination.indexOf(':') >= 0;
  }

  private static Cidr prefix(String destination) {
    return Cidr.parse(destination.indexOf('/') < 0 ? destination + "/32" : destination);
  }

  private static Cidr6 prefix6(String destination) {
    return Cidr6.parse(destination.indexOf('/') < 0 ? destination + "/128" : destination);
  }
}
