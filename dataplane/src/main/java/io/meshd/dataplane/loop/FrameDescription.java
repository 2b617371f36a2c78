package io.meshd.dataplane.loop;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.PolicyVerdict;
import io.meshd.dataplane.SeenFrame;
import io.meshd.dataplane.SeenFrame.Packet;
import io.meshd.dataplane.capture.FrameRecord;
import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.PolicyState;
import io.meshd.dataplane.wire.ArpPacket;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.Ipv6Header;
import io.meshd.dataplane.wire.TcpHeader;
import io.meshd.dataplane.wire.UdpHeader;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Describes a recorded frame in words; for a malformed one, those headers that can be read. */
final class FrameDescription {
  private static final int FRAGMENT_OFFSET_BITS = 0x1fff;
  private static final String[] FLAGS = {"FIN", "SYN", "RST", "PSH", "ACK"};

  private FrameDescription() {}

  /**
   * @param ports the port that a TAP's number belongs to, null for none
   * @param vteps the address of a key of the tables, null for none
   */
  static SeenFrame of(
      FrameRecord seen,
      IntFunction<@Nullable String> ports,
      IntFunction<@Nullable IpAddress> vteps,
      PolicyState policies) {
    long nowMicros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    boolean forwarded = seen.reason() == FrameRecord.FORWARDED;
    boolean audited = seen.reason() == LoopCounters.AUDITED;
    DropReason reason = forwarded || audited ? null : LoopCounters.reason(seen.reason());
    String label = reason == null ? null : reason.label();
    String meaning = reason == null ? null : reason.meaning();
    PolicyVerdict verdict = null;
    if (audited) {
      label = PolicyVerdict.AUDIT_LABEL;
      meaning = "no rule allows it, but it was delivered because the policy is in audit mode";
      verdict = policies.verdict(PolicyVerdict.Outcome.AUDITED, seen.policyGroup());
    } else if (reason == DropReason.POLICY_DENIED) {
      verdict = policies.verdict(PolicyVerdict.Outcome.DENIED, seen.policyGroup());
    }
    Packet after = packet(seen.after());
    return new SeenFrame(
        seen.nanos(),
        nowMicros - (System.nanoTime() - seen.nanos()) / 1000,
        seen.count(),
        seen.vni(),
        new SeenFrame.Place(port(seen.slot(), ports), vteps.apply(seen.vtep())),
        new SeenFrame.Place(port(seen.toSlot(), ports), vteps.apply(seen.toVtep())),
        seen.length(),
        packet(seen.before()),
        after == null || seen.newSource() == 0 ? after : withSource(after, seen.newSource()),
        label,
        meaning,
        verdict);
  }

  private static @Nullable String port(int slot, IntFunction<@Nullable String> ports) {
    return slot == FrameRecord.NOWHERE ? null : ports.apply(slot);
  }

  private static Packet withSource(Packet seen, int source) {
    return new Packet(
        seen.protocol(),
        new Ipv4Address(source).toString(),
        seen.sourcePort(),
        seen.destination(),
        seen.destinationPort(),
        seen.detail());
  }

  private static @Nullable Packet packet(MemorySegment m) {
    if (m.byteSize() < EthernetHeader.LENGTH) {
      return null;
    }
    int type = EthernetHeader.etherType(m, 0);
    long room = m.byteSize() - EthernetHeader.LENGTH;
    if (type == EthernetHeader.ETHERTYPE_IPV4 && room >= Ipv4Header.MIN_LENGTH) {
      return ipv4(m);
    }
    if (type == EthernetHeader.ETHERTYPE_IPV6 && room >= Ipv6Header.LENGTH) {
      return ipv6(m);
    }
    if (type == EthernetHeader.ETHERTYPE_ARP && room >= ArpPacket.LENGTH) {
      long arp = EthernetHeader.LENGTH;
      return new Packet(
          "arp",
          address(ArpPacket.senderIp(m, arp)),
          0,
          address(ArpPacket.targetIp(m, arp)),
          0,
          ArpPacket.operation(m, arp) == ArpPacket.REQUEST ? "request" : "reply");
    }
    return new Packet(
        String.format(Locale.ROOT, "ethertype 0x%04x", type),
        new MacAddress(EthernetHeader.source(m, 0)).toString(),
        0,
        new MacAddress(EthernetHeader.destination(m, 0)).toString(),
        0,
        "");
  }

  private static String address(int bits) {
    return new Ipv4Address(bits).toString();
  }

  private static Packet ipv4(MemorySegment m) {
    long ip = EthernetHeader.LENGTH;
    boolean first = (Ipv4Header.fragment(m, ip) & FRAGMENT_OFFSET_BITS) == 0;
    return transport(
        m,
        ip + Ipv4Header.headerLength(m, ip),
        first,
        Ipv4Header.protocol(m, ip),
        address(Ipv4Header.source(m, ip)),
        address(Ipv4Header.destination(m, ip)));
  }

  private static Packet ipv6(MemorySegment m) {
    long ip = EthernetHeader.LENGTH;
    return transport(
        m,
        ip + Ipv6Header.LENGTH,
        true,
        Ipv6Header.nextHeader(m, ip),
        new Ipv6Address(Ipv6Header.sourceHigh(m, ip), Ipv6Header.sourceLow(m, ip)).toString(),
        new Ipv6Address(Ipv6Header.destinationHigh(m, ip), Ipv6Header.destinationLow(m, ip))
            .toString());
  }

  private static Packet transport(
      MemorySegment m, long at, boolean first, int protocol, String source, String destination) {
    boolean tcp = protocol == Ipv4Header.PROTOCOL_TCP;
    boolean udp = protocol == Ipv4Header.PROTOCOL_UDP;
    String name =
        switch (protocol) {
          case Ipv4Header.PROTOCOL_TCP -> "tcp";
          case Ipv4Header.PROTOCOL_UDP -> "udp";
          case Ipv4Header.PROTOCOL_ICMP -> "icmp";
          case Ipv6Header.PROTOCOL_ICMPV6 -> "icmpv6";
          default -> "protocol " + protocol;
        };
    int least = tcp ? TcpHeader.MIN_LENGTH : UdpHeader.LENGTH;
    if (!first || at + least > m.byteSize()) {
      return new Packet(name, source, 0, destination, 0, first ? "" : "later fragment");
    }
    if (!tcp && !udp) {
      int type = m.get(ValueLayout.JAVA_BYTE, at) & 0xff;
      boolean icmp = name.startsWith("icmp");
      return new Packet(name, source, 0, destination, 0, icmp ? icmp(protocol, type) : "");
    }
    return new Packet(
        name,
        source,
        TcpHeader.sourcePort(m, at), // UDP has its ports in the same place
        destination,
        TcpHeader.destinationPort(m, at),
        tcp ? flags(TcpHeader.flags(m, at)) : "");
  }

  private static String icmp(int protocol, int type) {
    boolean six = protocol == Ipv6Header.PROTOCOL_ICMPV6;
    return switch (type) {
      case 0 -> six ? "type 0" : "echo reply";
      case 1 -> six ? "unreachable" : "type 1";
      case 2 -> six ? "too big" : "type 2";
      case 3 -> six ? "time exceeded" : "unreachable";
      case 8 -> six ? "type 8" : "echo request";
      case 11 -> six ? "type 11" : "time exceeded";
      case 128 -> six ? "echo request" : "type 128";
      case 129 -> six ? "echo reply" : "type 129";
      default -> "type " + type;
    };
  }

  private static String flags(int flags) {
    StringJoiner words = new StringJoiner(" ");
    for (int i = 0; i < FLAGS.length; i++) {
      if ((flags & 1 << i) != 0) {
        words.add(FLAGS[i]);
      }
    }
    return words.toString();
  }
}
