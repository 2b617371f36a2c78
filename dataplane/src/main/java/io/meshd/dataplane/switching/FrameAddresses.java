package io.meshd.dataplane.switching;

import io.meshd.dataplane.lb.AddressRewriter;
import io.meshd.dataplane.lb.QuotedPacket;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.IcmpHeader;
import io.meshd.dataplane.wire.Icmpv6Header;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.Ipv6Header;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a frame's addresses for balancing, the same way for IPv4 and IPv6. An endpoint
 * is known by its IPv4 address even in IPv6 frames; flows over IPv6 differ by protocol number.
 */
final class FrameAddresses {
  /** Result for an address that is not on the network. */
  private static final int UNKNOWN = 0;

  /** Added to the protocol number of a flow over IPv6; no protocol balanced here has this bit. */
  private static final int IPV6 = 0x80;

  private static final long VIRTUAL_MAC = 0x0242L;

  private FrameAddresses() {}

  static int source(NetworkTable network, FrameView frame) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? ipOf(network, Ipv6Header.sourceHigh(m, ip), Ipv6Header.sourceLow(m, ip))
        : Ipv4Header.source(m, ip);
  }

  static int destination(NetworkTable network, FrameView frame) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? ipOf(network, Ipv6Header.destinationHigh(m, ip), Ipv6Header.destinationLow(m, ip))
        : Ipv4Header.destination(m, ip);
  }

  static int source(NetworkTable network, FrameView frame, QuotedPacket quoted) {
    return frame.isIpv6()
        ? ipOf(network, quoted.sourceHigh(), quoted.sourceLow())
        : quoted.source();
  }

  static int destination(NetworkTable network, FrameView frame, QuotedPacket quoted) {
    return frame.isIpv6()
        ? ipOf(network, quoted.destinationHigh(), quoted.destinationLow())
        : quoted.destination();
  }

  /** The entry with the frame's source address; null if it is not on the network. */
  static @Nullable SwitchEntry sender(NetworkTable network, FrameView frame) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? network.byIpv6(Ipv6Header.sourceHigh(m, ip), Ipv6Header.sourceLow(m, ip))
        : network.byIp(Ipv4Header.source(m, ip));
  }

  /** The entry with the frame's destination address; null if it is not on the network. */
  static @Nullable SwitchEntry receiver(NetworkTable network, FrameView frame) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? network.byIpv6(Ipv6Header.destinationHigh(m, ip), Ipv6Header.destinationLow(m, ip))
        : network.byIp(Ipv4Header.destination(m, ip));
  }

  /** Whether the quoted packet went the opposite way between the frame's two addresses. */
  static boolean quotesOppositeWay(FrameView frame, QuotedPacket quoted) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? quoted.sourceHigh() == Ipv6Header.destinationHigh(m, ip)
            && quoted.sourceLow() == Ipv6Header.destinationLow(m, ip)
            && quoted.destinationHigh() == Ipv6Header.sourceHigh(m, ip)
            && quoted.destinationLow() == Ipv6Header.sourceLow(m, ip)
        : quoted.source() == Ipv4Header.destination(m, ip)
            && quoted.destination() == Ipv4Header.source(m, ip);
  }

  private static int ipOf(NetworkTable network, long high, long low) {
    SwitchEntry entry = network.byIpv6(high, low);
    return entry == null ? standIn(high, low) : entry.ip();
  }

  /** An IPv6 address behind a router has no IPv4 address; its hash in 240.0.0.0/4 stands in. */
  private static int standIn(long high, long low) {
    long hash = (high * 0x9e3779b97f4a7c15L + low) * 0x9e3779b97f4a7c15L;
    return 0xf000_0000 | (int) (hash >>> 36);
  }

  /** The address by which flows know the frame's source: the sender, or a client behind it. */
  static int client(SwitchEntry sender, FrameView frame) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    if (!frame.isIpv6()) {
      return Ipv4Header.source(m, ip);
    }
    return isFromMainAddress(sender, frame)
        ? sender.ip()
        : standIn(Ipv6Header.sourceHigh(m, ip), Ipv6Header.sourceLow(m, ip));
  }

  /**
   * The virtual IP that a frame is for, if no table has it any more. An IPv6 frame's is derived
   * from the destination MAC, which is made of the IPv4 address.
   */
  static int formerDestination(FrameView frame) {
    if (!frame.isIpv6()) {
      return Ipv4Header.destination(frame.memory(), frame.network());
    }
    long mac = EthernetHeader.destination(frame.memory(), frame.at());
    return mac >>> 32 == VIRTUAL_MAC ? (int) mac : UNKNOWN;
  }

  /** Whether the frame comes from the sender's main address, not a link-local or routed one. */
  static boolean isFromMainAddress(SwitchEntry sender, FrameView frame) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? Ipv6Header.sourceHigh(m, ip) == sender.ipv6High()
            && Ipv6Header.sourceLow(m, ip) == sender.ipv6Low()
        : Ipv4Header.source(m, ip) == sender.ip();
  }

  /** The frame's protocol number as flows have it. */
  static int protocol(FrameView frame) {
    return protocol(frame, frame.protocol());
  }

  /** The protocol number of a quoted packet as flows have it. */
  static int protocol(FrameView frame, int protocol) {
    return frame.isIpv6() ? protocol | IPV6 : protocol;
  }

  static boolean isIcmp(FrameView frame) {
    return frame.protocol()
        == (frame.isIpv6() ? Ipv6Header.PROTOCOL_ICMPV6 : Ipv4Header.PROTOCOL_ICMP);
  }

  /** Whether an ICMP frame is an echo request. */
  static boolean isEchoRequest(FrameView frame) {
    return icmpType(frame)
        == (frame.isIpv6() ? Icmpv6Header.ECHO_REQUEST : IcmpHeader.ECHO_REQUEST);
  }

  /** Whether an ICMP frame is an echo reply. */
  static boolean isEchoReply(FrameView frame) {
    return icmpType(frame) == (frame.isIpv6() ? Icmpv6Header.ECHO_REPLY : IcmpHeader.ECHO_REPLY);
  }

  /** Whether an ICMP frame is an error. */
  static boolean isError(FrameView frame) {
    int type = icmpType(frame);
    return frame.isIpv6() ? Icmpv6Header.isError(type) : IcmpHeader.isError(type);
  }

  /** Whether an ICMP frame reports an unreachable destination, not a packet too big. */
  static boolean isRefusal(FrameView frame) {
    if (frame.isIpv6()) {
      return icmpType(frame) == Icmpv6Header.UNREACHABLE;
    }
    return icmpType(frame) == IcmpHeader.UNREACHABLE
        && IcmpHeader.code(frame.memory(), frame.transport()) != IcmpHeader.TOO_BIG;
  }

  private static int icmpType(FrameView frame) {
    return IcmpHeader.type(frame.memory(), frame.transport()); // at the same offset in ICMPv6
  }

  /** Whether the entry has an address of the frame's family. */
  static boolean supportsFamily(SwitchEntry entry, FrameView frame) {
    return !frame.isIpv6() || entry.hasIpv6();
  }

  /** Replaces the frame's source MAC and IP by the entry's. */
  static void source(FrameView frame, boolean partial, SwitchEntry entry) {
    if (frame.isIpv6()) {
      AddressRewriter.source(frame, partial, entry.mac(), entry.ipv6High(), entry.ipv6Low());
    } else {
      AddressRewriter.source(frame, partial, entry.mac(), entry.ip());
    }
  }

  /** Replaces the frame's destination MAC and IP by the entry's. */
  static void destination(FrameView frame, boolean partial, SwitchEntry entry) {
    if (frame.isIpv6()) {
      AddressRewriter.destination(frame, partial, entry.mac(), entry.ipv6High(), entry.ipv6Low());
    } else {
      AddressRewriter.destination(frame, partial, entry.mac(), entry.ip());
    }
  }

  /** Changes the quoted packet's source to the entry's address. */
  static void quotedSource(FrameView frame, QuotedPacket quoted, SwitchEntry entry) {
    if (frame.isIpv6()) {
      quoted.source(entry.ipv6High(), entry.ipv6Low());
    } else {
      quoted.readdress(entry.ip(), quoted.destination());
    }
  }

  /** Changes the quoted packet's destination to the entry's address. */
  static void quotedDestination(FrameView frame, QuotedPacket quoted, SwitchEntry entry) {
    if (frame.isIpv6()) {
      quoted.destination(entry.ipv6High(), entry.ipv6Low());
    } else {
      quoted.readdress(quoted.source(), entry.ip());
    }
  }
}
