package io.meshd.daemon.host.link;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.ints;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * An address of a device in the daemon's network namespace, read and changed over rtnetlink(7).
 *
 * <p>A <i>floating</i> address is a /32 or /128 without a route, which is deprecated and has a
 * lifetime. So the kernel never chooses it as a source address, and deletes it unless it is
 * renewed. The same properties identify it for the next daemon.
 *
 * @param device the device's index
 * @param address in canonical form
 */
public record HostAddress(int device, String address, int prefixLength, boolean floating) {
  private static final int GET_LINK = 18;
  private static final int NEW = 20;
  private static final int DELETE = 21;
  private static final int GET = 22;

  // struct ifaddrmsg and linux/if_addr.h.
  private static final int SIZE = 8;
  private static final int ADDRESS = 1;
  private static final int LOCAL = 2;
  private static final int LIFETIMES = 6;
  private static final int FLAGS = 8;
  private static final int NO_DUPLICATE_DETECTION = 0x02;
  private static final int DEPRECATED = 0x20;
  private static final int PERMANENT = 0x80;
  private static final int NO_PREFIX_ROUTE = 0x200;

  // struct ifinfomsg and linux/if_link.h.
  private static final int LINK_SIZE = 16;
  private static final int LINK_MAC = 1;
  private static final int LINK_NAME = 3;
  private static final int ETHERNET = 1;
  private static final int NO_ARP = 0x80;
  private static final int UP_AND_RUNNING = 0x41;

  /**
   * @param resolves whether its neighbors find it by ARP and neighbor discovery
   * @param running whether it is up and has a carrier
   */
  public record Device(int index, String name, String mac, boolean resolves, boolean running) {}

  /** A floating address of a device. */
  public static HostAddress floating(int device, String address) {
    return new HostAddress(device, address, IpPrefix.parse(address).length(), true);
  }

  /** The addresses of all devices. */
  public static List<HostAddress> list() throws IOException {
    List<HostAddress> all = new ArrayList<>();
    NetlinkSocket.Sink sink =
        message -> {
          if (message.get(0) == Libc.AF_INET || message.get(0) == Libc.AF_INET6) {
            all.add(read(message));
          }
        };
    return call(
        "cannot list the node's addresses",
        socket -> {
          socket.list(GET, sink, new byte[SIZE]);
          return all;
        });
  }

  /** The floating addresses that this machine has now; none if that cannot be read. */
  public static List<String> floatingNow() {
    try {
      return list().stream().filter(HostAddress::floating).map(HostAddress::address).toList();
    } catch (IOException e) {
      return List.of(); // a process that may not list addresses has added none either
    }
  }

  private static HostAddress read(ByteBuffer message) {
    NetlinkAttributes all = NetlinkAttributes.after(SIZE, message);
    byte[] bytes = all.bytes(all.find(LOCAL) == null ? ADDRESS : LOCAL);
    int length = Byte.toUnsignedInt(message.get(1));
    int flags = all.number(FLAGS, 0) & (DEPRECATED | PERMANENT | NO_PREFIX_ROUTE);
    return new HostAddress(
        message.getInt(4),
        IpPrefix.read(message.get(0), bytes, length).address(),
        length,
        length == 8 * bytes.length && flags == (DEPRECATED | NO_PREFIX_ROUTE));
  }

  /** Reads the present state of this address's device. */
  public Device readDevice() throws IOException {
    return call(
        "cannot read the interface of " + address,
        socket -> {
          ByteBuffer link = socket.get(GET_LINK, ints(0, device, 0, 0));
          NetlinkAttributes all = NetlinkAttributes.after(LINK_SIZE, link);
          int flags = link.getInt(8);
          return new Device(
              device,
              all.text(LINK_NAME),
              HexFormat.ofDelimiter(":").formatHex(all.bytes(LINK_MAC)),
              link.getShort(2) == ETHERNET && (flags & NO_ARP) == 0,
              (flags & UP_AND_RUNNING) == UP_AND_RUNNING);
        });
  }

  /** Adds this address as a floating one, or sets its remaining lifetime, in whole seconds. */
  public void renew(Duration lifetime) throws IOException {
    call(
        "cannot add the address " + address,
        socket -> {
          socket.change(
              NEW,
              NetlinkSocket.CREATE | NetlinkSocket.REPLACE,
              message(),
              attribute(FLAGS, NO_PREFIX_ROUTE | NO_DUPLICATE_DETECTION),
              attribute(LIFETIMES, ints(0, (int) lifetime.toSeconds(), 0, 0)));
          return this;
        });
  }

  /** Removes this address, if its device has it. */
  public void delete() throws IOException {
    call(
        "cannot remove the address " + address,
        socket -> {
          try {
            socket.change(DELETE, 0, message());
          } catch (NetlinkSocket.Refusal e) {
            if (!List.of(Errno.EADDRNOTAVAIL, Errno.ENODEV).contains(e.errno())) {
              throw e;
            }
          }
          return this;
        });
  }

  private byte[] message() {
    IpPrefix ip = IpPrefix.parse(address);
    return NetlinkAttributes.join(
        new byte[] {ip.family(), (byte) prefixLength, 0, 0},
        ints(device),
        attribute(LOCAL, ip.bytes()),
        attribute(ADDRESS, ip.bytes()));
  }

  private static <T> T call(String what, NetlinkSocket.Requests<T> requests) throws IOException {
    return NetlinkSocket.call(null, NetlinkSocket.ROUTE, what, requests);
  }
}
