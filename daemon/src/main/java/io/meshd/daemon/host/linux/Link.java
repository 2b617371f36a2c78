package io.meshd.daemon.host.linux;

import io.meshd.dataplane.sys.NetlinkSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A network device.
 *
 * @param index the number by which routes name it
 * @param kind veth, bridge or tun, for example; empty for hardware and the loopback
 * @param mac in lower case with colons; empty for a device without one
 */
public record Link(int index, String name, String kind, String mac) {
  /**
   * Lists the devices of a namespace.
   *
   * @param netns null for the daemon's own
   */
  public static List<Link> list(@Nullable Path netns) throws IOException {
    return NetlinkSocket.call(
        netns,
        NetlinkSocket.ROUTE,
        "cannot list network interfaces",
        socket -> new LinkMessages(socket).list());
  }
}
