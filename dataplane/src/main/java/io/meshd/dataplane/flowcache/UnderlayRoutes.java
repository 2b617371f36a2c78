package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The interface that has this node's underlay address, and the VTEPs whose route leads there. The
 * kernel sends by this interface only.
 *
 * @param name the interface's
 * @param device its index
 * @param reachable VTEPs that datagrams reach by it
 * @param onLink those of them that it reaches without a router
 */
record UnderlayRoutes(
    String name, int device, int mtu, Set<IpAddress> reachable, Set<IpAddress> onLink) {
  static final UnderlayRoutes NONE = new UnderlayRoutes("", 0, 0, Set.of(), Set.of());

  private static final int GET_ROUTE = 26;
  private static final int ROUTE_HEADER = 12;
  private static final int AF_INET = 2;
  private static final int ADDRESS_BITS = 32 << 8;
  private static final int DESTINATION = 1;
  private static final int DEVICE = 4;
  private static final int GATEWAY = 5;
  private static final int VIA = 18;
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
        NetlinkSocket.ROUTE,
        "cannot read routes",
        socket -> {
          NetworkInterface found = NetworkInterface.getByInetAddress(local.toInetAddress());
          if (!isEthernet(found)) {
            return NONE;
          }
          int device = found.getIndex();
          Set<IpAddress> reachable = new HashSet<>();
          Set<IpAddress> onLink = new HashSet<>();
          for (IpAddress vtep : vteps) {
            NetlinkAttributes route =
                vtep.bytes().length == Integer.BYTES ? routeTo(vtep, socket) : null;
            if (route != null && route.number(DEVICE, 0) == device) {
              reachable.add(vtep);
              if (route.find(GATEWAY) == null && route.find(VIA) == null) {
                onLink.add(vtep);
              }
            }
          }
          return new UnderlayRoutes(found.getName(), device, found.getMTU(), reachable, onLink);
        });
  }

  private static boolean isEthernet(@Nullable NetworkInterface device) throws IOException {
    byte[] mac = device == null ? null : device.getHardwareAddress();
    return mac != null && mac.length == MAC_BYTES;
  }

  private static @Nullable NetlinkAttributes routeTo(IpAddress address, NetlinkSocket socket) {
    try {
      ByteBuffer route =
          socket.get(
              GET_ROUTE,
              NetlinkAttributes.ints(AF_INET | ADDRESS_BITS, 0, 0),
              attribute(DESTINATION, address.bytes()));
      return NetlinkAttributes.after(ROUTE_HEADER, route);
    } catch (IOException e) {
      return null; // no route
    }
  }
}
