package io.meshd.dataplane.switching;

import io.meshd.dataplane.lb.QuotedPacket;
import io.meshd.dataplane.wire.ArpPacket;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.Ipv6Header;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** Checks that a frame's source addresses belong to its sender. */
final class SourceCheck {
  private SourceCheck() {}

  /** Whether this port may send IPv6. */
  static boolean mayUseIpv6(NetworkTable.Source source) {
    SwitchEntry entry = source.entry();
    return entry.isNodePort() ? source.network().hasIpv6 : entry.hasIpv6();
  }

  /** The entry with the frame's source IP, if it belongs to that port; otherwise null. */
  static @Nullable SwitchEntry onPort(NetworkTable.Source source, FrameView frame) {
    return frame.isIpv6() ? byIpv6(source, frame) : byIpv4(source, frame);
  }

  private static @Nullable SwitchEntry byIpv4(NetworkTable.Source source, FrameView frame) {
    MemorySegment memory = frame.memory();
    SwitchEntry entry = source.entry();
    long network = frame.network();
    int ip =
        frame.isArp() ? ArpPacket.senderIp(memory, network) : Ipv4Header.source(memory, network);
    if (frame.isArp() && ArpPacket.senderMac(memory, network) != entry.mac()) {
      return null;
    }
    if (ip == entry.ip()) {
      return entry;
    }
    return entry.isNodePort() ? localNode(source.network().byIp(ip)) : null;
  }

  /**
   * Two sources without an entry of their own are allowed in neighbour discovery. An endpoint
   * without an address may ask whether somebody has it (RFC 4862 section 5.4). A node port that
   * sends with a client's address looks for neighbours from its device's link-local address.
   */
  private static @Nullable SwitchEntry byIpv6(NetworkTable.Source source, FrameView frame) {
    SwitchEntry entry = source.entry();
    long high = Ipv6Header.sourceHigh(frame.memory(), frame.network());
    long low = Ipv6Header.sourceLow(frame.memory(), frame.network());
    boolean unspecified = (high | low) == 0;
    boolean device = high == LinkLocal.PREFIX && low == LinkLocal.of(entry.mac());
    if (entry.ownsIpv6(high, low)
        || ((unspecified || (device && entry.isNodePort())) && NeighborDiscovery.concerns(frame))) {
      return entry;
    }
    return entry.isNodePort() ? localNode(source.network().byIpv6(high, low)) : null;
  }

  private static @Nullable SwitchEntry localNode(@Nullable SwitchEntry entry) {
    return entry != null && entry.isNodePort() && entry.isLocal() ? entry : null;
  }

  /**
   * Why the network accepts no frame from this VTEP; null if it does.
   *
   * @param sealed whether the frame came encrypted
   */
  static @Nullable DropReason outerRefusal(NetworkTable network, int vtep, boolean sealed) {
    if (!network.vteps.contains(vtep)) {
      return DropReason.UNKNOWN_VTEP;
    }
    if (network.encrypted == sealed) {
      return null;
    }
    return sealed ? DropReason.SEALED_ON_PLAIN : DropReason.NOT_SEALED;
  }

  /** The entry with this MAC, if it is behind that VTEP; otherwise null. */
  static @Nullable SwitchEntry behindVtep(NetworkTable network, int vtep, long mac) {
    SwitchEntry entry = network.byMac(mac);
    return entry != null && entry.vtep() == vtep ? entry : null;
  }

  /** Whether an IP packet's source address is one of the sender's own. */
  static boolean isOwn(SwitchEntry sender, FrameView frame) {
    MemorySegment memory = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? sender.ownsIpv6(Ipv6Header.sourceHigh(memory, ip), Ipv6Header.sourceLow(memory, ip))
        : Ipv4Header.source(memory, ip) == sender.ip();
  }

  /**
   * Whether the sender routes for the frame's source address. That includes its ARP requests, which
   * have the address of another of its interfaces if it sends from there.
   */
  static boolean isRouted(NetworkTable network, SwitchEntry sender, FrameView frame) {
    MemorySegment memory = frame.memory();
    long at = frame.network();
    if (frame.isArp()) {
      return ArpPacket.senderMac(memory, at) == sender.mac()
          && network.routes(sender, ArpPacket.senderIp(memory, at));
    }
    return frame.isIpv6()
        ? network.routes(
            sender, Ipv6Header.sourceHigh(memory, at), Ipv6Header.sourceLow(memory, at))
        : network.routes(sender, Ipv4Header.source(memory, at));
  }

  /** Whether an ICMP error quotes a packet to its sender, or to a subnet behind it. */
  static boolean mayReportOn(
      NetworkTable network, SwitchEntry sender, FrameView frame, QuotedPacket quoted) {
    if (!frame.isIpv6()) {
      return quoted.destination() == sender.ip() || network.routes(sender, quoted.destination());
    }
    long high = quoted.destinationHigh();
    long low = quoted.destinationLow();
    return sender.ownsIpv6(high, low) || network.routes(sender, high, low);
  }
}
