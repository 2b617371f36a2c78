package io.meshd.dataplane.sys.netlink;

import org.jspecify.annotations.Nullable;

/**
 * A route to add.
 *
 * @param destination a prefix; 0.0.0.0/0 or ::/0 for the default route
 * @param gateway null for a destination on the link
 * @param source source address of packets that start here, null for the kernel's choice
 * @param table number of the routing table, 254 for main
 * @param type {@link #UNICAST}, {@link #LOCAL} or {@link #THROW}
 * @param metric 0 for the kernel's default. Routes with different metrics do not replace each other
 */
public record IpRoute(
    String destination,
    String device,
    @Nullable String gateway,
    @Nullable String source,
    int table,
    int type,
    int metric) {
  public static final String ANY = "0.0.0.0/0";
  public static final String ANY_IPV6 = "::/0";

  public static final int UNICAST = 1;

  /** The namespace accepts the packets itself. */
  public static final int LOCAL = 2;

  /** The lookup continues with the next rule. */
  public static final int THROW = 9;

  /** A route in the main table to a destination on the link. */
  public static IpRoute to(String destination, String device) {
    return new IpRoute(destination, device, null, null, IpRule.MAIN, UNICAST, 0);
  }

  /** A route that exempts the destination from its table. */
  public static IpRoute except(String destination) {
    return new IpRoute(destination, "", null, null, IpRule.MAIN, THROW, 0);
  }

  public IpRoute via(String router) {
    return new IpRoute(destination, device, router, source, table, type, metric);
  }

  public IpRoute from(String address) {
    return new IpRoute(destination, device, gateway, address, table, type, metric);
  }

  public IpRoute in(int otherTable) {
    return new IpRoute(destination, device, gateway, source, otherTable, type, metric);
  }

  public IpRoute withMetric(int otherMetric) {
    return new IpRoute(destination, device, gateway, source, table, type, otherMetric);
  }

  public IpRoute toHere() {
    return new IpRoute(destination, device, gateway, source, table, LOCAL, metric);
  }

  /** The route in the words of ip-route(8). */
  @Override
  public String toString() {
    return (type == LOCAL ? "local " : type == THROW ? "throw " : "")
        + destination
        + (gateway == null ? "" : " via " + gateway)
        + (type == THROW ? "" : " dev " + device)
        + (source == null ? "" : " src " + source)
        + (table == IpRule.MAIN ? "" : " table " + table)
        + (metric == 0 ? "" : " metric " + metric);
  }
}
