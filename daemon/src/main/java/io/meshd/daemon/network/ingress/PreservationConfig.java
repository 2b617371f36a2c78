package io.meshd.daemon.network.ingress;

import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.Ipv6;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What this node needs to connect with a client's address as the source.
 *
 * @param firstPort first source port of this node's slice, which no other node uses; 0 for none
 * @param lastPort last port of the slice
 * @param clusterSubnets subnets of overlays and of the node's bridges. Such an address cannot be
 *     preserved, since replies would go elsewhere
 * @param clusterSubnetsIpv6 the same for IPv6
 * @param nodes the addresses of the cluster's nodes
 * @param standIn this node's own stand-in address; null while some node's switch does not know
 *     those
 * @param strict whether an external client is refused if its address cannot be preserved
 */
public record PreservationConfig(
    int firstPort,
    int lastPort,
    List<Cidr> clusterSubnets,
    List<Cidr6> clusterSubnetsIpv6,
    Set<InetAddress> nodes,
    @Nullable InetAddress standIn,
    boolean strict) {
  /** For a port that does not preserve its clients' addresses. */
  public static final PreservationConfig NONE =
      new PreservationConfig(0, 0, List.of(), List.of(), Set.of(), null, false);

  public PreservationConfig withStrict(boolean refuses) {
    return new PreservationConfig(
        firstPort, lastPort, clusterSubnets, clusterSubnetsIpv6, nodes, standIn, refuses);
  }

  /**
   * Whether a client may appear with the node's own address. That excludes the real owner of a
   * public address that an overlay's subnet also has.
   */
  boolean isInternal(InetAddress client) {
    boolean uniqueLocal = client instanceof Inet6Address && (client.getAddress()[0] & 0xfe) == 0xfc;
    boolean isPrivate = uniqueLocal || client.isSiteLocalAddress() || client.isLinkLocalAddress();
    return nodes.contains(client) || (isPrivate && isClusterAddress(client));
  }

  /**
   * Whether the cluster or the node uses this address itself. Includes IPv6 link-local addresses,
   * which are valid on one link alone.
   */
  boolean isClusterAddress(InetAddress client) {
    ByteBuffer bytes = ByteBuffer.wrap(client.getAddress());
    if (client instanceof Inet6Address) {
      Ipv6 address = new Ipv6(bytes.getLong(), bytes.getLong());
      return client.isLinkLocalAddress()
          || clusterSubnetsIpv6.stream().anyMatch(net -> net.contains(address));
    }
    int address = bytes.getInt();
    return clusterSubnets.stream().anyMatch(net -> net.contains(address));
  }
}
