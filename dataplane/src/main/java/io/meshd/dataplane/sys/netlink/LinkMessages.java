package io.meshd.dataplane.sys.netlink;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.byteAttribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.nested;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Reads and changes network devices over rtnetlink(7): struct ifinfomsg, then attributes of
 * linux/if_link.h.
 *
 * <pre>
 * 0 family (1) | 1 padding (1) | 2 type (2) | 4 index (4) | 8 flags (4) | 12 which flags (4)
 * </pre>
 *
 * @param socket in the devices' namespace
 */
public record LinkMessages(NetlinkSocket socket) {
  private static final int NEW = 16;
  private static final int DELETE = 17;
  private static final int GET = 18;
  private static final int SET = 19;

  private static final int SIZE = 16;
  private static final int TYPE = 2;
  private static final int INDEX = 4;
  private static final int FLAGS = 8;

  private static final int ADDRESS = 1;
  private static final int NAME = 3;
  private static final int MTU = 4;
  private static final int PEER = 5;
  private static final int MASTER = 10;
  private static final int INFO = 18;
  private static final int INFO_KIND = 1;
  private static final int INFO_DATA = 2;
  private static final int INFO_PORT_KIND = 4;
  private static final int INFO_PORT_DATA = 5;
  private static final int FAMILIES = 26;
  private static final int GROUP = 27;
  private static final int NETNS_DESCRIPTOR = 28;
  private static final int GSO_MAX_SEGMENTS = 40;

  private static final int VETH_PEER = 1;
  private static final int TAP_QUEUES = 8;
  private static final int VXLAN_PORT = 15;
  private static final int VXLAN_EXTERNAL = 25;
  private static final int BRIDGE_PORT_ISOLATED = 33;
  private static final int IPV6_ADDRESS_GENERATION = 8;
  private static final int NO_GENERATION = 1;

  /** All devices of the namespace. */
  public List<Link> list() throws IOException {
    List<Link> links = new ArrayList<>();
    socket.list(GET, message -> links.add(read(message)), header(0, 0));
    return links;
  }

  private static Link read(ByteBuffer message) {
    NetlinkAttributes all = NetlinkAttributes.after(SIZE, message);
    NetlinkAttributes info = all.in(INFO);
    byte[] isolated = info.in(INFO_PORT_DATA).bytes(BRIDGE_PORT_ISOLATED);
    return new Link(
        message.getInt(INDEX),
        all.text(NAME),
        info.text(INFO_KIND),
        HexFormat.ofDelimiter(":").formatHex(all.bytes(ADDRESS)),
        all.number(MTU, 0),
        message.getShort(TYPE) & 0xffff,
        message.getInt(FLAGS),
        all.number(MASTER, 0),
        all.number(PEER, 0),
        isolated.length == 1 && isolated[0] != 0);
  }

  /** Throws a {@link NetlinkSocket.Refusal} with ENODEV if there is no such device. */
  public Link get(String device) throws IOException {
    return read(socket.get(GET, header(0, 0), attribute(NAME, device)));
  }

  public Link get(int index) throws IOException {
    return read(socket.get(GET, NetlinkAttributes.ints(0, index, 0, 0)));
  }

  /** The number of open queues of a TAP that can have several. */
  public int tapQueues(String device) throws IOException {
    ByteBuffer message = socket.get(GET, header(0, 0), attribute(NAME, device));
    return NetlinkAttributes.after(SIZE, message).in(INFO).in(INFO_DATA).number(TAP_QUEUES, 0);
  }

  /** The number by which addresses and routes name a device. */
  int index(String device) throws IOException {
    return get(device).index();
  }

  public void addBridge(String name) throws IOException {
    add(attribute(NAME, name), nested(INFO, attribute(INFO_KIND, "bridge")));
  }

  /** Adds a veth pair with one end in this namespace and the other in {@code peerNetns}. */
  public void addVeth(String name, int mtu, String peer, Path peerNetns) throws IOException {
    int netns = Libc.open(peerNetns.toString(), Libc.O_RDONLY | Libc.O_CLOEXEC);
    Errno.check(netns, "cannot open network namespace " + peerNetns);
    try {
      byte[] other =
          nested(
              VETH_PEER, header(0, 0), attribute(NAME, peer), attribute(NETNS_DESCRIPTOR, netns));
      add(
          attribute(NAME, name),
          attribute(MTU, mtu),
          nested(INFO, attribute(INFO_KIND, "veth"), nested(INFO_DATA, other)));
    } finally {
      Libc.close(netns);
    }
  }

  /**
   * Adds a VXLAN device for every VNI. While it is up, it binds the UDP port in this namespace.
   *
   * @param netns descriptor of the namespace to put the device in
   */
  public void addVxlan(String name, int port, int netns) throws IOException {
    byte[] bigEndianPort = {(byte) (port >> Byte.SIZE), (byte) port};
    byte[] settings =
        nested(INFO_DATA, attribute(VXLAN_PORT, bigEndianPort), byteAttribute(VXLAN_EXTERNAL, 1));
    add(
        attribute(NAME, name),
        attribute(NETNS_DESCRIPTOR, netns),
        nested(INFO, attribute(INFO_KIND, "vxlan"), settings));
  }

  private void add(byte[]... attributes) throws IOException {
    int flags = NetlinkSocket.CREATE | NetlinkSocket.EXCLUSIVE;
    socket.change(NEW, flags, header(0, 0), NetlinkAttributes.join(attributes));
  }

  public void delete(String device) throws IOException {
    socket.change(DELETE, 0, header(0, 0), attribute(NAME, device));
  }

  public void up(String device) throws IOException {
    socket.change(SET, 0, header(Link.UP, Link.UP), attribute(NAME, device));
  }

  public void down(String device) throws IOException {
    socket.change(SET, 0, header(0, Link.UP), attribute(NAME, device));
  }

  public void rename(String device, String name) throws IOException {
    socket.change(SET, 0, NetlinkAttributes.ints(0, index(device), 0, 0), attribute(NAME, name));
  }

  /**
   * Sets the address, unless the device has it. Linux would flush the device's neighbours even
   * then, the permanent ones too.
   */
  public void mac(String device, String mac) throws IOException {
    if (!get(device).mac().equalsIgnoreCase(mac)) {
      set(device, attribute(ADDRESS, HexFormat.ofDelimiter(":").parseHex(mac)));
    }
  }

  public void mtu(String device, int mtu) throws IOException {
    set(device, attribute(MTU, mtu));
  }

  public void group(String device, int group) throws IOException {
    set(device, attribute(GROUP, group));
  }

  public void gsoMaxSegments(String device, int segments) throws IOException {
    set(device, attribute(GSO_MAX_SEGMENTS, segments));
  }

  public void master(String device, String bridge) throws IOException {
    set(device, attribute(MASTER, index(bridge)));
  }

  /** Gives the device no IPv6 link-local address when it goes up. */
  public void withoutLinkLocal(String device) throws IOException {
    byte[] generation = byteAttribute(IPV6_ADDRESS_GENERATION, NO_GENERATION);
    set(device, nested(FAMILIES, nested(Libc.AF_INET6, generation)));
  }

  /** Sets whether the port is kept from the bridge's other isolated ports. */
  public void isolated(String port, boolean isolated) throws IOException {
    byte[] setting = byteAttribute(BRIDGE_PORT_ISOLATED, isolated ? 1 : 0);
    byte[] info =
        nested(INFO, attribute(INFO_PORT_KIND, "bridge"), nested(INFO_PORT_DATA, setting));
    socket.change(NEW, 0, header(0, 0), attribute(NAME, port), info);
  }

  private void set(String device, byte[] attribute) throws IOException {
    socket.change(SET, 0, header(0, 0), attribute(NAME, device), attribute);
  }

  private static byte[] header(int flags, int whichFlags) {
    return NetlinkAttributes.ints(0, 0, flags, whichFlags);
  }
}
