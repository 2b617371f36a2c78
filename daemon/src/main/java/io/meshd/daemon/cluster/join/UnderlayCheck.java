package io.meshd.daemon.cluster.join;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv6Address;

/**
 * Checks that a joining node and the cluster's nodes can reach each other. The first node's
 * addresses decide whether the cluster uses IPv4 or IPv6.
 */
final class UnderlayCheck {
  private UnderlayCheck() {}

  /**
   * @param advertise for :2377 and gossip
   * @param vtep for VXLAN
   * @throws ApiException 400 with a complete sentence
   */
  static void check(ClusterState state, String advertise, String vtep) {
    IpAddress control = parse(advertise);
    IpAddress data = parse(vtep);
    for (NodeRecord node : state.nodes().values()) {
      sameFamily("--advertise-addr", control, parse(node.address()));
      IpAddress other = parse(node.vtep());
      sameFamily("--data-path-addr", data, other);
      if (!data.equals(other) && data.vtepKey() == other.vtepKey()) {
        // Frames are forwarded by these keys. About one in four billion pairs of IPv6 addresses
        // shares a key.
        throw new ApiException(
            400,
            ("data path address %s has the same forwarding key as address %s of node %s: choose"
                    + " a different --data-path-addr")
                .formatted(data, other, node.hostname()));
      }
    }
  }

  private static IpAddress parse(String text) {
    try {
      return IpAddress.parse(text);
    } catch (IllegalArgumentException _) {
      throw new ApiException(
          400, "not an IPv%d address: %s".formatted(text.contains(":") ? 6 : 4, text));
    }
  }

  private static void sameFamily(String flag, IpAddress joining, IpAddress there) {
    if (joining.getClass() != there.getClass()) {
      String family = there instanceof Ipv6Address ? "IPv6" : "IPv4";
      throw new ApiException(
          400,
          "%s must be an %s address, not %s: the nodes of this swarm reach each other over %s"
              .formatted(flag, family, joining, family));
    }
  }
}
