package io.meshd.dataplane.sys.netlink;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.join;

import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Reads and changes addresses of devices, and adds entries of neighbours over rtnetlink(7): struct
 * ifaddrmsg with attributes of linux/if_addr.h, struct ndmsg with those of linux/neighbour.h.
 *
 * @param socket in the devices' namespace
 */
public record AddressMessages(NetlinkSocket socket) {
  private static final int NEW = 20;
  private static final int DELETE = 21;
  private static final int GET = 22;
  private static final int NEW_NEIGHBOUR = 28;
  private static final int DELETE_NEIGHBOUR = 29;

  private static final int SIZE = 8;
  private static final int INDEX = 4;

  private static final int ADDRESS = 1;
  private static final int LOCAL = 2;
  private static final int BROADCAST = 4;
  private static final int LIFETIMES = 6;
  private static final int FLAGS = 8;
  private static final int NO_DUPLICATE_DETECTION = 0x02;
  private static final int DEPRECATED = 0x20;
  private static final int NO_EXPIRY = 0x80;
  private static final int NO_PREFIX_ROUTE = 0x200;

  private static final int NEIGHBOUR_ADDRESS = 1;
  private static final int NEIGHBOUR_MAC = 2;
  private static final short PERMANENT = 0x80;

  /**
   * An address that exists.
   *
   * @param device its index
   * @param leased whether it has the flags that {@link #lease} gives it
   */
  public record Found(int device, IpPrefix address, boolean leased) {}

  /** The IPv4 and IPv6 addresses of all devices. */
  public List<Found> list() throws IOException {
    List<Found> found = new ArrayList<>();
    socket.list(
        GET,
        message -> {
          if (message.get(0) == Libc.AF_INET || message.get(0) == Libc.AF_INET6) {
            found.add(read(message));
          }
        },
        new byte[SIZE]);
    return found;
  }

  private static Found read(ByteBuffer message) {
    NetlinkAttributes all = NetlinkAttributes.after(SIZE, message);
    byte[] bytes = all.bytes(all.find(LOCAL) == null ? ADDRESS : LOCAL);
    int flags = all.number(FLAGS, 0) & (DEPRECATED | NO_EXPIRY | NO_PREFIX_ROUTE);
    return new Found(
        message.getInt(INDEX),
        IpPrefix.read(message.get(0), bytes, message.get(1) & 0xff),
        flags == (DEPRECATED | NO_PREFIX_ROUTE));
  }

  /** Adds a deprecated address without a route, or sets its remaining lifetime. */
  public void lease(int device, IpPrefix address, int seconds) throws IOException {
    socket.change(
        NEW,
        NetlinkSocket.CREATE | NetlinkSocket.REPLACE,
        message(device, address),
        attribute(FLAGS, NO_PREFIX_ROUTE | NO_DUPLICATE_DETECTION),
        attribute(LIFETIMES, NetlinkAttributes.ints(0, seconds, 0, 0)));
  }

  public void replace(String device, IpPrefix address, AddressOption... options)
      throws IOException {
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
        message(new LinkMessages(socket).index(device), address),
        attribute(FLAGS, flags),
        more);
  }

  private static byte[] lastOf(IpPrefix address) {
    int bits = ByteBuffer.wrap(address.bytes()).getInt();
    return ByteBuffer.allocate(4).putInt(bits | (int) (0xffff_ffffL >>> address.length())).array();
  }

  public void delete(String device, IpPrefix address) throws IOException {
    delete(new LinkMessages(socket).index(device), address);
  }

  public void delete(int device, IpPrefix address) throws IOException {
    socket.change(DELETE, 0, message(device, address));
  }

  private static byte[] message(int device, IpPrefix address) {
    return join(
        new byte[] {address.family(), (byte) address.length(), 0, 0},
        NetlinkAttributes.ints(device),
        attribute(LOCAL, address.bytes()),
        attribute(ADDRESS, address.bytes()));
  }

  /** Adds a permanent neighbour entry, so that the neighbour need not answer ARP. */
  public void neighbour(String device, IpPrefix address, String mac) throws IOException {
    socket.change(
        NEW_NEIGHBOUR,
        NetlinkSocket.CREATE | NetlinkSocket.REPLACE,
        neighbourEntry(device, address),
        attribute(NEIGHBOUR_MAC, HexFormat.ofDelimiter(":").parseHex(mac)));
  }

  public void deleteNeighbour(String device, IpPrefix address) throws IOException {
    socket.change(DELETE_NEIGHBOUR, 0, neighbourEntry(device, address));
  }

  private byte[] neighbourEntry(String device, IpPrefix address) throws IOException {
    ByteBuffer header =
        ByteBuffer.allocate(12)
            .order(ByteOrder.nativeOrder())
            .put(0, address.family())
            .putInt(INDEX, new LinkMessages(socket).index(device))
            .putShort(8, PERMANENT);
    return NetlinkAttributes.join(header.array(), attribute(NEIGHBOUR_ADDRESS, address.bytes()));
  }
}
