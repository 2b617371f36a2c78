package io.meshd.daemon.state;

import io.meshd.ipam.AddressSet;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The engine labels by which a node describes its bridges. */
public final class BridgeLabels {
  /**
   * The bridges' IPv4 subnets that overlap the cluster's address pools, with commas between them.
   * Others are left out, so that most nodes do not change with each new bridge.
   */
  public static final String SUBNETS = "meshd.bridge-subnets";

  /**
   * The subnets of the tasks' egress bridges, with commas between them. Those that are where meshd
   * and the Engine put them by default are left out, so most nodes have no such label.
   */
  public static final String EGRESS_SUBNETS = "meshd.egress-subnets";

  /** Where meshd and the Engine look first for subnets of {@link #USUAL_PREFIX} bits. */
  public static final Cidr USUAL_EGRESS = Cidr.parse("172.16.0.0/12");

  public static final int USUAL_PREFIX = 16;
  public static final Cidr6 USUAL_EGRESS_IPV6 = Cidr6.parse("fc00::/7");
  public static final int USUAL_PREFIX_IPV6 = 64;

  /** Set if docker_gwbridge has IPv6: {@link #IP6TABLES} or {@link #ROUTED}. */
  public static final String IPV6_EGRESS = "meshd.ipv6-egress";

  /** The Engine has IPv6 rules: it masquerades, and forwards host-mode ports by NAT. */
  public static final String IP6TABLES = "ip6tables";

  /** The Engine has no IPv6 rules, so its proxy serves the IPv6 clients of host-mode ports. */
  public static final String ROUTED = "routed";

  private static final int MAX_SUBNETS = 256;

  private BridgeLabels() {}

  /** The label {@link #SUBNETS}, or none. {@code subnets}: of both families. */
  public static Map<String, String> ofSubnets(List<String> subnets, ClusterState state) {
    ClusterRecord cluster = state.cluster();
    List<Cidr> pools = cluster == null ? List.of() : parse(cluster.addressPools().stream());
    String value =
        parse(subnets.stream()).stream()
            .filter(subnet -> pools.stream().anyMatch(subnet::overlaps))
            .limit(MAX_SUBNETS)
            .map(Cidr::toString)
            .sorted()
            .collect(Collectors.joining(","));
    return value.isEmpty() ? Map.of() : Map.of(SUBNETS, value);
  }

  /** The label {@link #EGRESS_SUBNETS}, or none. {@code subnets}: of both families. */
  public static Map<String, String> ofEgress(List<String> subnets) {
    String value =
        subnets.stream()
            .filter(subnet -> !isUsual(subnet))
            .sorted()
            .collect(Collectors.joining(","));
    return value.isEmpty() ? Map.of() : Map.of(EGRESS_SUBNETS, value);
  }

  private static boolean isUsual(String subnet) {
    if (subnet.contains(":")) {
      Cidr6 ipv6 = Cidr6.parse(subnet);
      return ipv6.prefix() <= USUAL_PREFIX_IPV6 && ipv6.overlaps(USUAL_EGRESS_IPV6);
    }
    Cidr ipv4 = Cidr.parse(subnet);
    return ipv4.prefix() <= USUAL_PREFIX && ipv4.overlaps(USUAL_EGRESS);
  }

  /** The first of a node's {@link #EGRESS_SUBNETS} that has one of the addresses. */
  public static Optional<String> egressAmong(AddressSet addresses, NodeRecord node) {
    return Stream.ofNullable(node.engineLabels().get(EGRESS_SUBNETS))
        .flatMap(value -> Stream.of(value.split(",", -1)).limit(MAX_SUBNETS))
        .filter(subnet -> overlaps(addresses, subnet))
        .findFirst();
  }

  private static boolean overlaps(AddressSet addresses, String subnet) {
    try {
      return subnet.contains(":")
          ? addresses.ipv6().stream().anyMatch(Cidr6.parse(subnet)::overlaps)
          : addresses.ipv4().stream().anyMatch(Cidr.parse(subnet)::overlaps);
    } catch (IllegalArgumentException _) {
      return false; // a worker can report anything
    }
  }

  /** The IPv4 subnets among {@code own}, and those that the nodes have reported. */
  public static List<Cidr> subnets(ClusterState state, List<String> own) {
    return parse(
        Stream.concat(
            own.stream(),
            state.nodes().values().stream()
                .map(node -> node.engineLabels().getOrDefault(SUBNETS, ""))
                .flatMap(value -> Stream.of(value.split(",", -1)).limit(MAX_SUBNETS))));
  }

  /** Skips what is no IPv4 subnet: a worker can report anything. */
  private static List<Cidr> parse(Stream<String> texts) {
    return texts
        .flatMap(
            text -> {
              try {
                return Stream.of(Cidr.parse(text));
              } catch (IllegalArgumentException _) {
                return Stream.<Cidr>empty();
              }
            })
        .toList();
  }

  public static boolean hasIpv6Egress(NodeRecord node) {
    return node.engineLabels().containsKey(IPV6_EGRESS);
  }

  /** Whether the node's Engine uses NAT for IPv6 on docker_gwbridge, as it does for IPv4. */
  public static boolean translatesIpv6(NodeRecord node) {
    return IP6TABLES.equals(node.engineLabels().get(IPV6_EGRESS));
  }
}
