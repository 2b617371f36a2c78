package io.meshd.daemon.node;

import io.meshd.daemon.node.config.AdvertiseAddress;
import io.meshd.daemon.node.config.LocalAddress;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.ipam.Ipv6;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the IP address on which gossip listens: that of the control port, if other nodes reach
 * this one there. A worker also works with a control port that they cannot reach, such as one on
 * loopback, but not without gossip.
 */
final class GossipAddress {
  private static final Logger LOG = LoggerFactory.getLogger(GossipAddress.class);

  private GossipAddress() {}

  /** {@code listen}: the address of the control port. */
  static InetAddress of(NodeIdentity identity, InetAddress listen) throws IOException {
    InetAddress all = new InetSocketAddress(0).getAddress();
    if (listen.isAnyLocalAddress()) {
      return all;
    }
    String advertised = identity.advertiseAddress();
    boolean translated = identity.translated() && advertised.equals(identity.vtep());
    InetAddress reached =
        InetAddress.ofLiteral(translated ? AdvertiseAddress.behind(advertised) : advertised);
    if (reached.equals(listen)) {
      return listen;
    }
    // A NAT may forward to any of the machine's addresses.
    boolean known = !translated && LocalAddress.isBindable(reached);
    LOG.warn(
        "this node listens on {} but advertises {}: other nodes reach its control port only by a NAT or a proxy, and gossip listens on {}",
        Ipv6.textOf(listen),
        advertised,
        known ? advertised : "all addresses");
    return known ? reached : all;
  }
}
