package io.meshd.dataplane;

import org.jspecify.annotations.Nullable;

/**
 * A frame that a loop dropped or that a watch recorded, in readable form.
 *
 * @param nanos time by {@link System#nanoTime}; stays the same each time the frame is reported
 * @param unixMicros the same time by the wall clock, converted when the frame is reported
 * @param count for a dropped frame: frames with its reason since the previous record, this one
 *     included; for a policy's drop: all frames of its sender to its port; for a watched frame:
 *     frames that the watch matched on this loop
 * @param vni 0 if the network is unknown
 * @param from where the frame came from
 * @param to where it went; nowhere if it was dropped
 * @param length in bytes, from the Ethernet header on
 * @param packet headers on arrival; null if the frame could not be read
 * @param became headers on departure; null if it was dropped
 * @param dropped label of the drop reason; null if it was forwarded
 * @param meaning the drop reason as a sentence; null if it was forwarded
 * @param policy null unless a policy denied or audited it, and still protects the group
 */
public record SeenFrame(
    long nanos,
    long unixMicros,
    long count,
    int vni,
    Place from,
    Place to,
    int length,
    @Nullable Packet packet,
    @Nullable Packet became,
    @Nullable String dropped,
    @Nullable String meaning,
    @Nullable PolicyVerdict policy) {

  /**
   * A port of this node, another node, both, or nowhere.
   *
   * @param port name of the port in {@link Dataplane#attachTap}
   * @param vtep the other node; also null for an IPv6 address that is not in the tables
   */
  public record Place(@Nullable String port, @Nullable IpAddress vtep) {}

  /**
   * The headers of a frame as text.
   *
   * @param protocol tcp, udp, icmp, icmpv6 or arp; for others the protocol number as text
   * @param source an IPv4, IPv6 or MAC address
   * @param sourcePort 0 if the protocol has no ports
   * @param detail TCP flags, or the kind of ICMP or ARP message; otherwise empty
   */
  public record Packet(
      String protocol,
      String source,
      int sourcePort,
      String destination,
      int destinationPort,
      String detail) {}
}
