package io.meshd.daemon.state;

import io.meshd.ipam.Cidr;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The engine labels by which a node describes its bridges. Nodes before 0.5 have none. */
public final class BridgeLabels {
  /**
   * The bridges' IPv4 subnets that overlap the cluster's address pools, with commas between them.
   * Others are left out, so that most nodes do not change with each new bridge.
   */
  public static final String SUBNETS = "meshd.bridge-subnets";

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

  /** The IPv4 subnets among {@code own}, and those that the nodes have reported. */
  static List<Cidr> subnets(ClusterState state, List<String> own) {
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
