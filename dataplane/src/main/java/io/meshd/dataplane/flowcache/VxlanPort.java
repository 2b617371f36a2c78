package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.byteAttribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.nested;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;
import java.nio.file.Path;

/**
 * VXLAN's port while the kernel unwraps datagrams: the switch's socket has left it for another one,
 * and a VXLAN device of the kernel has it. Only then does the kernel join the TCP segments of
 * received datagrams before {@link UnderlayProgram} sees them, which saves a third of the work.
 *
 * <p>The program gives the switch's socket all datagrams that the switch is to see. Fragments, and
 * what comes in by other interfaces, are led there by a rule of nftables.
 *
 * <p>Nobody uses the device: it is in a namespace of its own. Device and rule end with this
 * process, also if it is killed.
 */
final class VxlanPort implements AutoCloseable {
  private static final String TABLE = "meshd_vxlan";
  private static final String DEVICE = "vxlan";
  private static final int UDP = 17;

  private static final int NEW_LINK = 16;
  private static final int DELETE_LINK = 17;
  private static final int SET_LINK = 19;
  private static final int DOWN = 0;
  private static final int IS_UP = 1;
  private static final int NAME = 3;
  private static final int NETNS_DESCRIPTOR = 28;
  private static final int INFO = 18;
  private static final int KIND = 1;
  private static final int DATA = 2;
  private static final int PORT = 15;

  /** The device is for every VNI. */
  private static final int EXTERNAL = 25;

  /** The device's network namespace. */
  private final int namespace;

  /** Keeps the table of nftables. */
  private final int rule;

  private boolean taken;

  /**
   * Leads datagrams from VXLAN's port to another one, and makes the device, which does not have the
   * port yet.
   *
   * @param host the underlay's namespace
   * @param local this node's underlay address, dotted IPv4
   * @param socket the other port; datagrams that name it themselves are dropped
   * @throws IOException if the kernel refuses, for example because it has no VXLAN
   */
  VxlanPort(Path host, String local, int port, int socket) throws IOException {
    namespace = makeNamespace();
    try {
      makeDevice(host, port, namespace);
      rule =
          new NftTable(TABLE)
              .chain("input", "filter", NftTable.INPUT, NftTable.AFTER_FIREWALLS)
              .rule(NftTable.to(local), NftTable.toPort(UDP, socket), NftTable.drop())
              .rule(NftTable.to(local), NftTable.toPort(UDP, port), NftTable.setUdpPort(socket))
              .applyWhileOpen(host);
    } catch (IOException e) {
      Libc.close(namespace);
      throw e;
    }
  }

  private static int makeNamespace() throws IOException {
    try {
      return Netns.make();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while creating a network namespace", e);
    }
  }

  private static void makeDevice(Path host, int port, int namespace) throws IOException {
    request(
        "cannot create a VXLAN device",
        host,
        NEW_LINK,
        NetlinkSocket.CREATE | NetlinkSocket.EXCLUSIVE,
        header(DOWN),
        attribute(NAME, DEVICE),
        attribute(NETNS_DESCRIPTOR, namespace),
        nested(
            INFO,
            attribute(KIND, "vxlan"),
            nested(
                DATA,
                attribute(PORT, new byte[] {(byte) (port >> Byte.SIZE), (byte) port}),
                byteAttribute(EXTERNAL, 1))));
  }

  /**
   * Gives the port to the device, unless it has it.
   *
   * @throws IOException if somebody else still has the port, for example the process that keeps the
   *     daemon's sockets
   */
  void take() throws IOException {
    if (!taken) {
      // The device opens its sockets in the namespace where it was made.
      change("cannot bind the kernel's VXLAN device to the VXLAN port", SET_LINK, IS_UP);
      taken = true;
    }
  }

  /** Takes the port from the device, so that a socket can have it. */
  void release() throws IOException {
    if (taken) {
      change("cannot release the VXLAN port from the kernel's VXLAN device", SET_LINK, DOWN);
      taken = false;
    }
  }

  private void change(String what, int type, int state) throws IOException {
    Path inside = Path.of("/proc/self/fd/" + namespace);
    request(what, inside, type, 0, header(state), attribute(NAME, DEVICE));
  }

  private static void request(String what, Path where, int type, int flags, byte[]... parts)
      throws IOException {
    var _ =
        NetlinkSocket.call(
            where,
            NetlinkSocket.ROUTE,
            what,
            socket -> {
              socket.change(type, flags, parts);
              return type;
            });
  }

  private static byte[] header(int state) {
    return NetlinkAttributes.ints(0, 0, state, IS_UP);
  }

  /** Removes rule and device. */
  @Override
  public void close() {
    Libc.close(rule);
    try {
      change("cannot remove a VXLAN device", DELETE_LINK, DOWN);
    } catch (IOException e) {
      // The kernel removes the device with its namespace, which is closed.
    }
    Libc.close(namespace);
  }
}
