package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.check.Ipv6RequestCheck;
import io.meshd.daemon.state.check.NetworkRequestCheck;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import io.meshd.ipam.UniqueLocalAllocator;
import java.util.List;

/** Chooses the IPv6 subnet of a new network. */
final class Ipv6Subnets {
  private Ipv6Subnets() {}

  /**
   * Takes the user's subnet, or else the next one of the cluster's unique local block. The default
   * gateway is the address paired with the IPv4 gateway.
   */
  static Ipv6Subnet of(
      Draft draft,
      String name,
      NetworkRequestCheck.Addressing6 chosen,
      Cidr ipv4,
      String ipv4Gateway) {
    Cidr6 subnet = chosen.subnet();
    if (subnet == null) {
      subnet = next(draft);
    } else {
      refuseOverlap(draft, name, subnet);
    }
    Cidr6 range = chosen.range() == null ? subnet : chosen.range();
    Ipv6RequestCheck.checkSize(ipv4, range);
    Ipv6 gateway = chosen.gateway();
    if (gateway == null) {
      gateway = new DualStackSubnet(ipv4, range).ipv6Of(Ipv4.parse(ipv4Gateway));
    }
    return new Ipv6Subnet(
        subnet.toString(),
        chosen.range() == null ? null : chosen.range().toString(),
        gateway.toString());
  }

  private static Cidr6 next(Draft draft) {
    List<Cidr6> taken =
        draft.networks.values().stream()
            .map(NetworkRecord::ipv6)
            .filter(ipv6 -> ipv6 != null)
            .map(ipv6 -> Cidr6.parse(ipv6.subnet()))
            .toList();
    return new UniqueLocalAllocator(draft.requireCluster().id())
        .next(taken)
        .orElseThrow(
            () ->
                new Refusal(
                    Outcome.Reason.NO_SPACE,
                    "could not find an available, non-overlapping IPv6 address pool among the"
                        + " defaults to assign to the network"));
  }

  private static void refuseOverlap(Draft draft, String name, Cidr6 chosen) {
    for (NetworkRecord other : Draft.sorted(draft.networks)) {
      Ipv6Subnet ipv6 = other.ipv6();
      if (ipv6 != null && Cidr6.parse(ipv6.subnet()).overlaps(chosen)) {
        throw NetworkTransitions.overlap(chosen.toString(), name, ipv6.subnet(), other);
      }
    }
    for (NodeRecord node : Draft.sorted(draft.nodes)) {
      if (node.vtep().indexOf(':') >= 0 && chosen.contains(Ipv6.parse(node.vtep()))) {
        throw NetworkTransitions.containsNode(chosen.toString(), name, node);
      }
    }
  }
}
