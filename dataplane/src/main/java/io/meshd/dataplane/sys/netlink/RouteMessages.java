package io.meshd.dataplane.sys.netlink;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;

import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes routes and routing rules over rtnetlink(7): struct rtmsg and attributes of
 * linux/rtnetlink.h, struct fib_rule_hdr and those of linux/fib_rules.h. The structures are alike:
 *
 * <pre>
 * 0 family | 1 length of destination | 2 length of source | 3 TOS | 4 table
 * route: 5 protocol | 6 scope | 7 type   | 8 flags (4)
 * rule:  5 unused   | 6 unused | 7 action | 8 flags (4)
 * </pre>
 *
 * @param socket in the routes' namespace
 */
public record RouteMessages(NetlinkSocket socket) {
  private static final int NEW = 24;
  private static final int DELETE = 25;
  private static final int GET = 26;
  private static final int NEW_RULE = 32;
  private static final int DELETE_RULE = 33;
  private static final int GET_RULE = 34;

  private static final int SIZE = 12;
  private static final int FLAGS = 8;

  /** RTM_F_FIB_MATCH: the response is the table's entry, and an error if there is none. */
  private static final int MATCHING_ROUTE = 0x2000;

  private static final int DESTINATION = 1;
  private static final int FROM = 2;
  private static final int DEVICE = 4;
  private static final int GATEWAY = 5;
  private static final int METRIC = 6;
  private static final int SOURCE = 7;
  private static final int TABLE = 15;
  private static final int VIA = 18;

  /** Protocol number of routes that were added by hand, as ip(8) marks them. */
  private static final byte BOOT = 3;

  /** RTNH_F_ONLINK: the gateway needs no route of its own. */
  private static final int ON_LINK = 4;

  private static final byte SCOPE_LINK = (byte) 253;
  private static final byte SCOPE_HOST = (byte) 254;
  private static final byte ANY_SCOPE = (byte) 255;

  private static final int RULE_SOURCE = 2;
  private static final int RULE_INTERFACE = 3;
  private static final int RULE_PRIORITY = 6;
  private static final int RULE_MARK = 10;
  private static final int RULE_PROTOCOL = 22;
  private static final int RULE_PORTS = 23;
  private static final byte TO_TABLE = 1;
  private static final int INVERTED = 2;

  /**
   * A route that exists.
   *
   * @param device its number, 0 for a route with none or several
   * @param onLink whether no router is on the way; known for IPv4 only
   * @param type as in {@link IpRoute}, or another of linux/rtnetlink.h
   */
  public record Found(
      IpPrefix destination, int device, boolean onLink, int table, int type, int metric) {
    /**
     * Whether it is a default route. VPNs that take all traffic add two halves, such as 0.0.0.0/1
     * and 128.0.0.0/1, which count too.
     */
    public boolean isDefault() {
      return destination.length() <= 1;
    }
  }

  /**
   * Where the kernel sends packets for an address.
   *
   * @param device its index
   * @param viaRouter whether the next hop is a gateway
   */
  public record NextHop(int device, boolean viaRouter) {}

  /** Only in the main table does a gateway depend on the route to its subnet. */
  public void replace(IpRoute route) throws IOException {
    IpPrefix to = IpPrefix.parse(route.destination());
    boolean direct = route.type() == IpRoute.UNICAST && route.gateway() == null;
    byte scope = route.type() == IpRoute.LOCAL ? SCOPE_HOST : direct ? SCOPE_LINK : 0;
    socket.change(
        NEW,
        NetlinkSocket.CREATE | NetlinkSocket.REPLACE,
        new byte[] {to.family(), (byte) to.length(), 0, 0, 0, BOOT, scope, (byte) route.type()},
        NetlinkAttributes.ints(
            route.gateway() != null && route.table() != IpRule.MAIN ? ON_LINK : 0),
        attribute(TABLE, route.table()),
        attribute(METRIC, route.metric()),
        attribute(DESTINATION, to.bytes()),
        route.type() == IpRoute.THROW
            ? new byte[0]
            : attribute(DEVICE, new LinkMessages(socket).index(route.device())),
        address(GATEWAY, route.gateway()),
        address(SOURCE, route.source()));
  }

  public void delete(Found route) throws IOException {
    IpPrefix to = route.destination();
    socket.change(
        DELETE,
        0,
        new byte[] {to.family(), (byte) to.length(), 0, 0, 0, 0, ANY_SCOPE, 0, 0, 0, 0, 0},
        attribute(TABLE, route.table()),
        attribute(METRIC, route.metric()),
        attribute(DESTINATION, to.bytes()));
  }

  private static byte[] address(int type, @Nullable String address) {
    return address == null ? new byte[0] : attribute(type, IpPrefix.parse(address).bytes());
  }

  /**
   * The routes of all tables.
   *
   * @param family AF_INET or AF_INET6
   */
  public List<Found> list(int family) throws IOException {
    List<Found> routes = new ArrayList<>();
    socket.list(
        GET,
        message -> {
          // A kernel without IPv6 responds with the IPv4 routes.
          if (message.get(0) == family) {
            NetlinkAttributes all = NetlinkAttributes.after(SIZE, message);
            IpPrefix to = IpPrefix.read(family, all.bytes(DESTINATION), message.get(1) & 0xff);
            boolean onLink = message.get(6) == SCOPE_LINK || message.get(6) == SCOPE_HOST;
            routes.add(
                new Found(
                    to,
                    all.number(DEVICE, 0),
                    onLink,
                    all.number(TABLE, 0),
                    message.get(7),
                    all.number(METRIC, 0)));
          }
        },
        new byte[] {(byte) family, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0});
    return routes;
  }

  /** The devices of the IPv4 default routes of all tables; 0 for a route with none or several. */
  public List<Integer> defaultDevices() throws IOException {
    return list(Libc.AF_INET).stream()
        .filter(route -> route.destination().length() == 0)
        .map(Found::device)
        .toList();
  }

  /**
   * Whether a route leads to the address: by this device, or to the host itself for the device's
   * own address. Unlike {@link #list}, this is cheap on a router.
   *
   * @param address dotted IPv4
   * @param own whether the host must have the address
   */
  public boolean reaches(String address, int device, boolean own) throws IOException {
    try {
      ByteBuffer route = get(address, MATCHING_ROUTE, attribute(DEVICE, device));
      return route.get(7) == (own ? IpRoute.LOCAL : IpRoute.UNICAST);
    } catch (NetlinkSocket.Refusal _) {
      return false;
    }
  }

  /**
   * Looks an address up, as {@code ip route get} does; null if there is no route.
   *
   * @param from the packets' source address, by which rules may choose a table; null for any
   */
  public @Nullable NextHop nextHop(String address, @Nullable String from) {
    try {
      NetlinkAttributes all = NetlinkAttributes.after(SIZE, get(address, 0, address(FROM, from)));
      return new NextHop(all.number(DEVICE, 0), all.find(GATEWAY) != null || all.find(VIA) != null);
    } catch (IOException _) {
      return null;
    }
  }

  private ByteBuffer get(String address, int flags, byte[]... attributes) throws IOException {
    IpPrefix to = IpPrefix.parse(address);
    return socket.get(
        GET,
        new byte[] {to.family(), (byte) to.length(), 0, 0, 0, 0, 0, 0},
        NetlinkAttributes.ints(flags),
        attribute(DESTINATION, to.bytes()),
        NetlinkAttributes.join(attributes));
  }

  /** Adds a rule after the others of its priority, even if an equal one exists. */
  public void append(IpRule rule) throws IOException {
    change(NEW_RULE, NetlinkSocket.CREATE, rule);
  }

  public void add(IpRule rule) throws IOException {
    change(NEW_RULE, NetlinkSocket.CREATE | NetlinkSocket.EXCLUSIVE, rule);
  }

  public void delete(IpRule rule) throws IOException {
    change(DELETE_RULE, 0, rule);
  }

  private void change(int type, int flags, IpRule rule) throws IOException {
    IpPrefix from = rule.source();
    byte[] none = {};
    socket.change(
        type,
        flags,
        new byte[] {from.family(), 0, (byte) from.length(), 0, 0, 0, 0, TO_TABLE},
        NetlinkAttributes.ints(rule.inbound() ? INVERTED : 0),
        attribute(RULE_PRIORITY, rule.priority()),
        attribute(TABLE, rule.table()),
        from.length() == 0 ? none : attribute(RULE_SOURCE, from.bytes()),
        rule.inbound() ? attribute(RULE_INTERFACE, "lo") : none,
        rule.protocol() == 0
            ? none
            : NetlinkAttributes.byteAttribute(RULE_PROTOCOL, rule.protocol()),
        // A range of ports: first and last, 2 bytes each.
        rule.port() == 0 ? none : attribute(RULE_PORTS, (rule.port() << 16) | rule.port()),
        rule.mark() == 0 ? none : attribute(RULE_MARK, rule.mark()));
  }

  /** All rules, in the order in which they apply. One that leads to no table has the table 0. */
  public List<IpRule> rules(boolean ipv6) throws IOException {
    int family = ipv6 ? Libc.AF_INET6 : Libc.AF_INET;
    List<IpRule> rules = new ArrayList<>();
    socket.list(
        GET_RULE,
        message -> {
          if (message.get(0) == family) {
            rules.add(rule(message, NetlinkAttributes.after(SIZE, message)));
          }
        },
        new byte[] {(byte) family, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0});
    return rules;
  }

  private static IpRule rule(ByteBuffer message, NetlinkAttributes all) {
    byte[] protocol = all.bytes(RULE_PROTOCOL);
    return new IpRule(
        all.number(RULE_PRIORITY, 0),
        IpPrefix.read(message.get(0), all.bytes(RULE_SOURCE), message.get(2) & 0xff),
        (message.getInt(FLAGS) & INVERTED) != 0 && all.text(RULE_INTERFACE).equals("lo"),
        protocol.length == 0 ? 0 : protocol[0] & 0xff,
        all.number(RULE_PORTS, 0) & 0xffff,
        all.number(TABLE, 0),
        all.number(RULE_MARK, 0));
  }
}
