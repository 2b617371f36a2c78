package io.meshd.dataplane.sys.netlink;

/**
 * A rule that chooses the routing table for packets (ip-rule(8)).
 *
 * @param source a prefix; 0.0.0.0/0 or ::/0 for any
 * @param inbound matches only packets that come in from outside, not those that start here
 * @param protocol number of the IP protocol, 0 for all
 * @param port the source port, 0 for all
 * @param mark the packet's firewall mark, 0 for all
 */
public record IpRule(
    int priority, IpPrefix source, boolean inbound, int protocol, int port, int table, int mark) {
  public static final int MAIN = 254;

  /** Sends packets that come in from outside to the table. */
  public static IpRule forInbound(int priority, String source, int table) {
    return new IpRule(priority, IpPrefix.parse(source), true, 0, 0, table, 0);
  }

  /** Sends a server's packets to the table; {@code port} 0 for all ports of the protocol. */
  public static IpRule forServer(int priority, IpPrefix source, int protocol, int port, int table) {
    return new IpRule(priority, source, false, protocol, port, table, 0);
  }

  /** Sends packets with a firewall mark to the table. */
  public static IpRule forMark(int priority, IpPrefix source, int mark, int table) {
    return new IpRule(priority, source, false, 0, 0, table, mark);
  }

  @Override
  public String toString() {
    return "priority "
        + priority
        + (inbound ? " not" : "")
        + " from "
        + (source.length() == 0 ? "all" : source)
        + (inbound ? " iif lo" : "")
        + (protocol == 0 ? "" : " ipproto " + protocol)
        + (port == 0 ? "" : " sport " + port)
        + (mark == 0 ? "" : " fwmark " + mark)
        + " lookup "
        + table;
  }
}
