package io.meshd.dataplane.sys.netlink;

import org.jspecify.annotations.Nullable;

/**
 * A route to add.
 *
 * @param destination a prefix; 0.0.0.0/0 or ::/0 for the default route
 * @param gateway null for a destination on the link
 * @param source source address of packets that start here, null for the kernel's choice
 * @param table number of the routing table, 254 for main
 * @param local whether the namespace accepts the packets itself
 */
public record IpRoute(
    String destination,
    String device,
    @Nullable String gateway,
    @Nullable String source,
    int table,
    boolean local) {
  public static final String ANY = "0.0.0.0/0";
  public static final String ANY_IPV6 = "::/0";

  private static final int MAIN = 254;

  /** A route in the main table to a destination on the link. */
  public static IpRoute to(String destination, String device) {
    return new IpRoute(destination, device, null, null, MAIN, false);
  }

  public IpRoute via(String router) {
    return new IpRoute(destination, device, router, source, table, local);
  }

  public IpRoute from(String address) {
    return new IpRoute(destination, device, gateway, address, table, local);
  }

  public IpRoute in(int otherTable) {
    return new IpRoute(destination, device, gateway, source, otherTable, local);
  }

  public IpRoute toHere() {
    return new IpRoute(destination, device, gateway, source, table, true);
  }

  /** The route in the words of ip-route(8). */
  @Override
  public String toString() {
    return (local ? "local " : "")
        + destination
        + (gateway == null ? "" : " via " + gateway)
        + " dev "
        + device
        + (source == null ? "" : " src " + source)
        + (table == MAIN ? "" : " table " + table);
  }
}
