package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.netlink.LinkMessages;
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
      NetlinkSocket.run(
          host,
          "cannot create a VXLAN device",
          netlink -> new LinkMessages(netlink).addVxlan(DEVICE, port, namespace));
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

  /**
   * Gives the port to the device, unless it has it.
   *
   * @throws IOException if somebody else still has the port, for example the process that keeps the
   *     daemon's sockets
   */
  void take() throws IOException {
    if (!taken) {
      // The device opens its sockets in the namespace where it was made.
      change(
          "cannot bind the kernel's VXLAN device to the VXLAN port",
          socket -> new LinkMessages(socket).up(DEVICE));
      taken = true;
    }
  }

  /** Takes the port from the device, so that a socket can have it. */
  void release() throws IOException {
    if (taken) {
      change(
          "cannot release the VXLAN port from the kernel's VXLAN device",
          socket -> new LinkMessages(socket).down(DEVICE));
      taken = false;
    }
  }

  private void change(String what, NetlinkSocket.Changes changes) throws IOException {
    NetlinkSocket.run(Path.of("/proc/self/fd/" + namespace), what, changes);
  }

  /** Removes rule and device. */
  @Override
  public void close() {
    Libc.close(rule);
    try {
      change("cannot remove a VXLAN device", socket -> new LinkMessages(socket).delete(DEVICE));
    } catch (IOException e) {
      // The kernel removes the device with its namespace, which is closed.
    }
    Libc.close(namespace);
  }
}
