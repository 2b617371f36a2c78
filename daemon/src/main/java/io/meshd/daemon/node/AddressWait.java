package io.meshd.daemon.node;

import io.meshd.api.Checkups;
import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.node.config.AdvertiseAddress;
import io.meshd.daemon.node.config.LocalAddress;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.ipam.Ipv6;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A member of a cluster that cannot start yet, because the machine lacks one of its addresses.
 * DHCP, VPNs and IPv6's duplicate address detection may all finish after meshd has started.
 *
 * @param reason begins with "waiting for"
 * @param advice what to do if the wait does not end
 */
record AddressWait(NodeIdentity identity, String reason, String advice) {

  /**
   * @param listen the address of the control port
   * @return null if the node has all that it needs
   */
  static @Nullable AddressWait of(NodeIdentity identity, InetAddress listen) {
    String own = identity.vtep();
    if (identity.translated()) {
      try {
        own = AdvertiseAddress.behind(own);
      } catch (IOException e) {
        return new AddressWait(
            identity,
            "waiting for a route to " + own + ", this node's address behind NAT",
            "if none appears, add a default route");
      }
    }
    InetAddress address = InetAddress.ofLiteral(own);
    // With ip_nonlocal_bind every address can be bound, but the MTU comes from the interface.
    if (!LocalAddress.isBindable(address) || interfaceWith(address) == null) {
      return forAddress(identity, address, "this node's address in the swarm");
    }
    if (LocalAddress.isBindable(listen)) {
      return null;
    }
    return identity.listenAddress() != null
        ? forAddress(identity, listen, "this node's --listen-addr")
        : new AddressWait(
            identity,
            reason(listen, "listen-addr"),
            "if the address has changed permanently, correct listen-addr and restart meshd");
  }

  private static AddressWait forAddress(NodeIdentity identity, InetAddress address, String use) {
    String remedy =
        identity.manager()
            ? ("demote this node on another manager, run \"meshctl swarm leave --force\" and join"
                    + " again. If this is the only manager, do not leave: add the old address"
                    + " temporarily (ip addr add %s dev lo) and move the swarm with \"meshctl swarm"
                    + " backup FILE\" and \"restore\" (see docs/reference/CLUSTER.md)")
                .formatted(Ipv6.textOf(address))
            : "run \"meshctl swarm leave\" and join again";
    return new AddressWait(
        identity,
        reason(address, use),
        "if the address has changed permanently, %s. This machine has %s"
            .formatted(remedy, AdvertiseAddress.describeOwn()));
  }

  /** The awaited addresses of the servers that the node works without. */
  static List<String> ofOptionalServers(MeshdConfig config) {
    List<String> reasons = new ArrayList<>();
    addIfMissing(config.healthAddr(), "health-addr", reasons);
    addIfMissing(config.metricsAddr(), "metrics-addr", reasons);
    addIfMissing(config.pageAddr(), "page-addr", reasons);
    addIfMissing(config.apiAddr(), "api-addr", reasons);
    return reasons;
  }

  private static void addIfMissing(
      @Nullable InetSocketAddress address, String key, List<String> reasons) {
    if (address != null && !LocalAddress.isBindable(address.getAddress())) {
      reasons.add(reason(address.getAddress(), key));
    }
  }

  private static String reason(InetAddress address, String use) {
    NetworkInterface device = interfaceWith(address);
    return "waiting for address %s (%s)%s"
        .formatted(
            Ipv6.textOf(address),
            use,
            device == null ? "" : ", which is tentative or a duplicate on " + device.getName());
  }

  private static @Nullable NetworkInterface interfaceWith(InetAddress address) {
    try {
      return NetworkInterface.getByInetAddress(address);
    } catch (SocketException _) {
      return null; // an interface was removed while they were listed
    }
  }

  /** Reason and advice. */
  String message() {
    return reason + "; " + advice;
  }

  Checkups.Finding finding(String hostname) {
    return Checkups.Finding.of(
        hostname,
        "address",
        Checkups.Result.ERROR,
        FindingCode.ADDRESS_MISSING,
        Checkups.Finding.subjectOf(hostname),
        List.of(),
        reason,
        advice);
  }

  /** The identity with a data path on loopback, which opens without the missing address. */
  static NodeIdentity onLoopback(NodeIdentity identity) {
    return identity.withDataPath("127.0.0.1", identity.dataPathPort()).withTranslated(false);
  }

  /** What {@code docker info} shows during the wait. */
  SwarmControl.LocalStatus localStatus() {
    return new SwarmControl.LocalStatus(
        "pending",
        identity.nodeId(),
        identity.advertiseAddress(),
        identity.manager(),
        identity.clusterId(),
        message(),
        identity.managers());
  }
}
