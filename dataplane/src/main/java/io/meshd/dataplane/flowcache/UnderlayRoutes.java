package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import io.meshd.dataplane.sys.socket.DeviceSocket;
import java.io.IOException;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The interface that has this node's underlay address, and the VTEPs whose route leads there. The
 * kernel sends by this interface only.
 *
 * @param name the interface's
 * @param device its index
 * @param ethernet false if its packets begin with their IP header
 * @param reachable VTEPs that datagrams reach by it
 * @param onLink those of them that it reaches without a router
 */
record UnderlayRoutes(
    String name,
    int device,
    boolean ethernet,
    int mtu,
    Set<IpAddress> reachable,
    Set<IpAddress> onLink) {
  static final UnderlayRoutes NONE = new UnderlayRoutes("", 0, true, 0, Set.of(), Set.of());

  private static final int MAC_BYTES = 6;

  /**
   * Looks at the routes as they are now.
   *
   * @param host the underlay's namespace
   * @param local this node's underlay address
   */
  static UnderlayRoutes find(Path host, IpAddress local, Collection<IpAddress> vteps)
      throws IOException {
    return NetlinkSocket.call(
        host,
        "cannot read routes",
        socket -> {
          NetworkInterface found = NetworkInterface.getByInetAddress(local.toInetAddress());
          if (found == null || obstacle(socket, found) != null) {
            return NONE;
          }
          int device = found.getIndex();
          Set<IpAddress> reachable = new HashSet<>();
          Set<IpAddress> onLink = new HashSet<>();
          for (IpAddress vtep : vteps) {
            RouteMessages.NextHop hop =
                vtep instanceof Ipv4Address
                    ? new RouteMessages(socket).nextHop(vtep.toString(), local.toString())
                    : null;
            if (hop != null && hop.device() == device) {
              reachable.add(vtep);
              if (!hop.viaRouter()) {
                onLink.add(vtep);
              }
            }
          }
          return new UnderlayRoutes(
              found.getName(), device, isEthernet(found), found.getMTU(), reachable, onLink);
        });
  }

  /** Why the fast path does not use the interface with this address, for users. */
  static Optional<String> obstacle(Path host, IpAddress local) throws IOException {
    return NetlinkSocket.call(
        host,
        "cannot read interfaces",
        socket -> {
          NetworkInterface found = NetworkInterface.getByInetAddress(local.toInetAddress());
          return Optional.ofNullable(found == null ? missing(local) : obstacle(socket, found));
        });
  }

  /**
   * Why the fast path does not use the interface; null if it does.
   *
   * <p>Packets of WireGuard and TUN devices begin with the IP header, while other tunnels, such as
   * GRE, may show their own. A VPN that gives its TUN device offloads, as wireguard-go and
   * Tailscale do, reads a whole batch of the switch's datagrams with one system call. It would read
   * those of the fast path one by one, which costs it more than meshd saves.
   */
  private static @Nullable String obstacle(NetlinkSocket socket, NetworkInterface device)
      throws IOException {
    if (isEthernet(device)) {
      return null;
    }
    String name = device.getName();
    String kind = new LinkMessages(socket).get(name).kind();
    if (!kind.equals("tun")) {
      return kind.equals("wireguard")
          ? null
          : name + " is not an Ethernet, WireGuard or TUN interface";
    }
    try (DeviceSocket devices = DeviceSocket.open()) {
      return devices.hasSegmentation(name)
          ? name + " is a TUN device with offloads, over which userspace forwarding is faster"
          : null;
    }
  }

  /** The obstacle of an address that the machine lacks. */
  static String missing(IpAddress local) {
    return "no interface has the address " + local;
  }

  private static boolean isEthernet(NetworkInterface device) throws IOException {
    byte[] mac = device.getHardwareAddress();
    return mac != null && mac.length == MAC_BYTES;
  }
}
