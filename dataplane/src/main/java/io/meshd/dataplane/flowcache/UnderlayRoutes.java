package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import java.io.IOException;
import java.net.NetworkInterface;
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
          if (!isEthernet(found)) {
            return NONE;
          }
          int device = found.getIndex();
          Set<IpAddress> reachable = new HashSet<>();
          Set<IpAddress> onLink = new HashSet<>();
          for (IpAddress vtep : vteps) {
            RouteMessages.NextHop hop =
                vtep instanceof Ipv4Address
                    ? new RouteMessages(socket).nextHop(vtep.toString())
                    : null;
            if (hop != null && hop.device() == device) {
              reachable.add(vtep);
              if (!hop.viaRouter()) {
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
}
