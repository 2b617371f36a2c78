package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.netlink.NetlinkSocket;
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
 * @param up whether it is administratively up
 * @param carrier whether its link is up too; a bridge needs a working port for that
 * @param master index of its bridge or bond; 0 for none
 * @param peer index of a veth's other end, in that end's namespace; 0 for none
 * @param isolated whether it is an isolated port of a bridge
 */
public record Link(
    int index,
    String name,
    String kind,
    String mac,
    int mtu,
    boolean up,
    boolean carrier,
    int master,
    int peer,
    boolean isolated) {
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
