package io.meshd.dataplane.switching;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.RoutedSubnets;
import io.meshd.dataplane.RoutedSubnets.Subnet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The {@link RoutedSubnets} of one network, compiled for lookups. Immutable. */
final class SubnetTable {
  /** No router forwards from these: unspecified, loopback, link-local, multicast, reserved. */
  private static final Prefix[] UNROUTABLE =
      prefixes(
          Stream.of("0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", "::/80", "fe80::/10", "ff00::/8")
              .map(Subnet::parse)
              .toList());

  /** An IPv4 subnet is in the upper half of {@code high}. */
  private record Prefix(boolean ipv6, long high, long low, long highMask, long lowMask) {
    static Prefix of(Subnet subnet) {
      long highMask = mask(subnet.prefixLength());
      long lowMask = mask(subnet.prefixLength() - Long.SIZE);
      return switch (subnet.address()) {
        case Ipv4Address ip -> new Prefix(false, asHigh(ip.bits()), 0, highMask, 0);
        case Ipv6Address ip -> new Prefix(true, ip.high(), ip.low(), highMask, lowMask);
      };
    }

    private static long mask(int bits) {
      return bits <= 0 ? 0 : -1L << (Long.SIZE - Math.min(bits, Long.SIZE));
    }
  }

  private final LongTable<Prefix[]> byEndpoint;
  private final Prefix[] reserved;

  SubnetTable(ForwardingSpec.Network network) {
    Map<Long, List<Subnet>> subnets = new HashMap<>();
    for (RoutedSubnets.Route route : network.routed().routes()) {
      subnets
          .computeIfAbsent((long) route.endpoint().bits(), _ -> new ArrayList<>())
          .add(route.subnet());
    }
    Map<Long, Prefix[]> compiled = new HashMap<>();
    subnets.forEach((endpoint, list) -> compiled.put(endpoint, prefixes(list)));
    byEndpoint = new LongTable<>(compiled);
    reserved = prefixes(network.routed().reserved());
  }

  private static Prefix[] prefixes(List<Subnet> subnets) {
    return subnets.stream().map(Prefix::of).toArray(Prefix[]::new);
  }

  /** Whether the endpoint routes for this IPv4 address. */
  boolean routes(SwitchEntry endpoint, int ip) {
    return routes(endpoint, false, asHigh(ip), 0);
  }

  /** Whether the endpoint routes for this IPv6 address. */
  boolean routes(SwitchEntry endpoint, long high, long low) {
    return routes(endpoint, true, high, low);
  }

  /** Whether an IPv4 address belongs to the overlay itself. */
  boolean isReserved(int ip) {
    return contains(reserved, false, asHigh(ip), 0);
  }

  private boolean routes(SwitchEntry endpoint, boolean ipv6, long high, long low) {
    Prefix[] routed = byEndpoint.get(endpoint.ip());
    return routed != null
        && endpoint.kind() == SwitchEntry.Kind.ENDPOINT
        && contains(routed, ipv6, high, low)
        && !contains(reserved, ipv6, high, low)
        && !contains(UNROUTABLE, ipv6, high, low);
  }

  private static boolean contains(Prefix[] prefixes, boolean ipv6, long high, long low) {
    for (Prefix prefix : prefixes) {
      if (prefix.ipv6 == ipv6
          && ((high ^ prefix.high) & prefix.highMask) == 0
          && ((low ^ prefix.low) & prefix.lowMask) == 0) {
        return true;
      }
    }
    return false;
  }

  private static long asHigh(int ip) {
    return (long) ip << Integer.SIZE;
  }
}
