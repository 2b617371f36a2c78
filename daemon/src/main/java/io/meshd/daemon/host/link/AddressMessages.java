package io.meshd.daemon.host.link;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.join;

import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;

/**
 * Changes addresses of devices and entries of neighbours over rtnetlink(7): struct ifaddrmsg with
 * attributes of linux/if_addr.h, struct ndmsg with those of linux/neighbour.h.
 *
 * @param socket in the devices' namespace
 */
record AddressMessages(NetlinkSocket socket) {
  private static final int NEW = 20;
  private static final int DELETE = 21;
  private static final int NEW_NEIGHBOUR = 28;

  private static final int ADDRESS = 1;
  private static final int LOCAL = 2;
  private static final int BROADCAST = 4;
  private static final int FLAGS = 8;
  private static final int NO_DUPLICATE_DETECTION = 0x02;
  private static final int NO_PREFIX_ROUTE = 0x200;

  private static final int NEIGHBOUR_ADDRESS = 1;
  private static final int NEIGHBOUR_MAC = 2;
  private static final short PERMANENT = 0x80;

  void replace(String device, IpPrefix address, AddressOption... options) throws IOException {
    byte[] more = {};
    int flags = 0;
    for (AddressOption option : options) {
      switch (option) {
        case BROADCAST -> more = attribute(BROADCAST, lastOf(address));
        case NO_PREFIX_ROUTE -> flags |= NO_PREFIX_ROUTE;
        case NO_DUPLICATE_DETECTION -> flags |= NO_DUPLICATE_DETECTION;
      }
    }
    socket.change(
        NEW,
        NetlinkSocket.CREATE | NetlinkSocket.REPLACE,
        named(device, address),
        attribute(FLAGS, flags),
        more);
  }

  private static byte[] lastOf(IpPrefix address) {
    int bits = ByteBuffer.wrap(address.bytes()).getInt();
    return ByteBuffer.allocate(4).putInt(bits | (int) (0xffff_ffffL >>> address.length())).array();
  }

  void delete(String device, IpPrefix address) throws IOException {
    socket.change(DELETE, 0, named(device, address));
  }

  private byte[] named(String device, IpPrefix address) throws IOException {
    return join(
        new byte[] {address.family(), (byte) address.length(), 0, 0},
        NetlinkAttributes.ints(new LinkMessages(socket).index(device)),
        attribute(LOCAL, address.bytes()),
        attribute(ADDRESS, address.bytes()));
  }

  /** Adds a permanent neighbour entry, so that the neighbour need not answer ARP. */
  void neighbour(String device, IpPrefix address, String mac) throws IOException {
    ByteBuffer header =
        ByteBuffer.allocate(12)
            .order(ByteOrder.nativeOrder())
            .put(0, address.family())
            .putInt(4, new LinkMessages(socket).index(device))
            .putShort(8, PERMANENT);
    socket.change(
        NEW_NEIGHBOUR,
        NetlinkSocket.CREATE | NetlinkSocket.REPLACE,
        header.array(),
        attribute(NEIGHBOUR_ADDRESS, address.bytes()),
        attribute(NEIGHBOUR_MAC, HexFormat.ofDelimiter(":").parseHex(mac)));
  }
}
