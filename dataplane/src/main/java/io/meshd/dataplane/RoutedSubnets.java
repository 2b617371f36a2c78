package io.meshd.dataplane;

import java.util.List;

/**
 * The subnets for which endpoints of a network route. Such an endpoint may send with sources in
 * them. Others reach the subnets by a route through the endpoint's address.
 *
 * @param routes of endpoints on any node
 * @param reserved sources that no route allows, whatever it covers: the overlay's own subnets
 */
public record RoutedSubnets(List<Route> routes, List<Subnet> reserved) {
  public static final RoutedSubnets NONE = new RoutedSubnets(List.of(), List.of());

  public RoutedSubnets {
    routes = List.copyOf(routes);
    reserved = List.copyOf(reserved);
  }

  /** A subnet behind the endpoint with this IPv4 address. */
  public record Route(Ipv4Address endpoint, Subnet subnet) {}

  /** An IPv4 or IPv6 subnet. Bits of the address beyond the prefix are ignored. */
  public record Subnet(IpAddress address, int prefixLength) {
    /** Parses CIDR notation, 192.168.7.0/24. */
    public static Subnet parse(String cidr) {
      int slash = cidr.indexOf('/');
      return new Subnet(
          IpAddress.parse(cidr.substring(0, slash)), Integer.parseInt(cidr.substring(slash + 1)));
    }
  }
}
