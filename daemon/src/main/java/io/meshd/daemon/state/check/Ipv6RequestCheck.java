package io.meshd.daemon.state.check;

import io.meshd.api.Networks;
import io.meshd.daemon.state.Refusal;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import io.meshd.ipam.Ipv6;
import java.util.List;

/** Checks the IPv6 part of a request to create a network. */
public final class Ipv6RequestCheck {
  /** Shortest accepted prefix. */
  private static final int MIN_PREFIX = 16;

  /** Blocks that no interface on an overlay can have addresses of (RFC 4291 section 2.4). */
  private static final List<Cidr6> UNUSABLE =
      List.of(Cidr6.parse("::/8"), Cidr6.parse("fe80::/10"), Cidr6.parse("ff00::/8"));

  private Ipv6RequestCheck() {}

  static NetworkRequestCheck.Addressing6 addressing(Networks.IpamConfig config) {
    Cidr6 subnet = subnet(NetworkRequestCheck.orEmpty(config.subnet()));
    String range = NetworkRequestCheck.orEmpty(config.ipRange());
    String gateway = NetworkRequestCheck.orEmpty(config.gateway());
    return new NetworkRequestCheck.Addressing6(
        subnet,
        range.isEmpty() ? null : range(subnet, range),
        gateway.isEmpty() ? null : gateway(subnet, gateway));
  }

  private static Cidr6 subnet(String text) {
    Cidr6 subnet = NetworkRequestCheck.parse("subnet", text, Cidr6::parse);
    if (subnet.prefix() < MIN_PREFIX) {
      throw Refusal.invalid(
          "ipam configuration: invalid subnet %s: its prefix length must be at least %s"
              .formatted(text, MIN_PREFIX));
    }
    if (UNUSABLE.stream().anyMatch(subnet::overlaps)) {
      throw Refusal.invalid(
          "ipam configuration: invalid subnet "
              + text
              + ": it is a reserved range that cannot be assigned to hosts");
    }
    return subnet;
  }

  private static Cidr6 range(Cidr6 subnet, String text) {
    Cidr6 range = NetworkRequestCheck.parse("range", text, Cidr6::parse);
    NetworkRequestCheck.requireInside(subnet.contains(range), subnet, "range " + text);
    return range;
  }

  private static Ipv6 gateway(Cidr6 subnet, String text) {
    Ipv6 gateway = NetworkRequestCheck.parse("gateway", text, Ipv6::parse);
    NetworkRequestCheck.requireInside(subnet.contains(gateway), subnet, "gateway " + text);
    if (gateway.equals(subnet.network())) {
      throw Refusal.invalid(
          "ipam configuration: invalid gateway %s: it is the subnet-router anycast address of %s"
              .formatted(text, subnet));
    }
    return gateway;
  }

  /** Refuses an IPv6 block with fewer addresses than the IPv4 subnet: they are paired. */
  public static void checkSize(Cidr ipv4, Cidr6 ipv6) {
    int longest = DualStackSubnet.longestPrefix(ipv4);
    if (ipv6.prefix() > longest) {
      throw Refusal.invalid(
          ("ipam configuration: %s is too small: every address of %s needs a matching IPv6"
                  + " address, so the prefix length must be at most %s")
              .formatted(ipv6, ipv4, longest));
    }
  }
}
