package io.meshd.dataplane.sys.netlink;

import io.meshd.dataplane.sys.Errno;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A network device.
 *
 * @param index the number by which routes name it
 * @param kind veth, bridge or tun, for example; empty for hardware and the loopback
 * @param mac in lower case with colons; empty for a device without one
 * @param type ARPHRD_ETHER or another type of linux/if_arp.h
 * @param flags IFF_UP and the others of netdevice(7)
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
    int type,
    int flags,
    int master,
    int peer,
    boolean isolated) {
  static final int UP = 0x1;
  private static final int RUNNING = 0x40;
  private static final int NO_ARP = 0x80;
  private static final int CARRIER = 0x10000;
  private static final int ETHERNET = 1;

  /**
   * Lists the devices of a namespace.
   *
   * @param netns null for the daemon's own
   */
  public static List<Link> list(@Nullable Path netns) throws IOException {
    return NetlinkSocket.call(
        netns, "cannot list network interfaces", socket -> new LinkMessages(socket).list());
  }

  /** Deletes those of the devices that exist, also if a process has them open. */
  public static void delete(Path netns, String... devices) throws IOException {
    NetlinkSocket.run(
        netns,
        "cannot delete " + String.join(" and ", devices),
        socket -> {
          for (String device : devices) {
            socket.ignoring(Set.of(Errno.ENODEV), _ -> new LinkMessages(socket).delete(device));
          }
        });
  }

  /** Whether it is administratively up. */
  public boolean up() {
    return (flags & UP) != 0;
  }

  /** Whether its link is up too; a bridge needs a working port for that. */
  public boolean carrier() {
    return (flags & CARRIER) != 0;
  }

  /** Whether it is operational (RFC 2863): up, with a carrier, and not dormant. */
  public boolean running() {
    return up() && (flags & RUNNING) != 0;
  }

  /** Whether its neighbors find it by ARP and neighbor discovery. */
  public boolean usesArp() {
    return type == ETHERNET && (flags & NO_ARP) == 0;
  }
}
