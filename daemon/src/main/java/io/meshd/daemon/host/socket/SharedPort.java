package io.meshd.daemon.host.socket;

import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A port on which another program listens at single addresses, such as a resolver on 127.0.0.53:53.
 * A task can publish it in host mode on the node's other addresses.
 *
 * @param theirs the other program's addresses, dotted IPv4
 * @param free the node's other present addresses, dotted IPv4, without those of meshd's bridges
 */
public record SharedPort(List<String> theirs, List<String> free) {
  private static final Set<String> BRIDGES = Set.of(NodeBridges.LOCAL, NodeBridges.GATEWAY);

  /**
   * Examines a port. The {@link StubResolver} counts even before it listens.
   *
   * @return null if nobody listens there, or if a listener has an address that clients of the node
   *     are likely to use: all addresses, or one of an interface with a default route
   */
  public static @Nullable SharedPort find(ServersByPort all, String protocol, int port)
      throws IOException {
    List<InetAddress> servers = new ArrayList<>(all.on(protocol, port));
    servers.addAll(StubResolver.addresses(port));
    if (servers.isEmpty() || servers.stream().anyMatch(InetAddress::isAnyLocalAddress)) {
      return null;
    }
    return NetworkNamespaces.call(
            all.netns(), () -> Optional.ofNullable(find(all.netns(), servers)))
        .orElse(null);
  }

  private static @Nullable SharedPort find(@Nullable Path netns, List<InetAddress> servers)
      throws IOException {
    List<Integer> uplinks =
        NetlinkSocket.call(
            netns, "cannot read routes", socket -> new RouteMessages(socket).defaultDevices());
    // Without a default route over one device, any interface may be the one that clients use.
    boolean unknown = uplinks.isEmpty() || uplinks.contains(0);
    List<InetAddress> free = new ArrayList<>();
    for (NetworkInterface device : NetworkInterface.networkInterfaces().toList()) {
      boolean uplink = unknown || uplinks.contains(device.getIndex());
      for (InetAddress address : device.inetAddresses().toList()) {
        if (servers.contains(address)) {
          if (uplink && !address.isLoopbackAddress()) {
            return null;
          }
        } else if (!BRIDGES.contains(device.getName())) {
          free.add(address);
        }
      }
    }
    return free.stream().noneMatch(Inet4Address.class::isInstance)
        ? null
        : new SharedPort(ipv4(servers.stream()), ipv4(free.stream()));
  }

  private static List<String> ipv4(Stream<InetAddress> addresses) {
    return addresses
        .filter(Inet4Address.class::isInstance)
        .map(InetAddress::getHostAddress)
        .distinct()
        .sorted()
        .toList();
  }
}
