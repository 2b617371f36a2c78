package io.meshd.daemon.network.floating;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The Ethernet frames that ask for an address and announce it: ARP (RFC 5227 section 2) for IPv4,
 * neighbor discovery (RFC 4861 sections 4.3, 4.4 and 7.2.6) for IPv6. A third kind has a message of
 * {@link Candidates}.
 */
final class NeighborFrames {
  /** Local Experimental EtherType 1 of IEEE 802. The {@link #suffix} follows, then ASCII text. */
  static final short MESSAGE = (short) 0x88b5;

  /** The offset of the first byte after the EtherType. */
  static final int PAYLOAD = 14;

  private static final String BROADCAST = "ff:ff:ff:ff:ff:ff";
  private static final HexFormat MAC = HexFormat.ofDelimiter(":");
  private static final short ARP = 0x0806;
  private static final short IPV6 = (short) 0x86dd;
  private static final byte ICMPV6 = 58;
  private static final byte SOLICITATION = (byte) 135;
  private static final byte ADVERTISEMENT = (byte) 136;
  private static final int OVERRIDE = 0x2000_0000;

  // Offsets in a frame.
  private static final int SOURCE_MAC = 6;
  private static final int ARP_SENDER = 28;
  private static final int NEXT_HEADER = 20;
  private static final int IPV6_SOURCE = 22;
  private static final int ICMP = 54;
  private static final int TARGET = 62;

  /** Bytes of a solicitation or an advertisement with a link-layer address option. */
  private static final int ICMP_BYTES = 32;

  private final byte[] address;
  private final byte[] own;
  private final byte[] mac;

  /** {@code own}, {@code mac}: this node's addresses on the link. */
  NeighborFrames(String address, String own, String mac) {
    this.address = InetAddress.ofLiteral(address).getAddress();
    this.own = InetAddress.ofLiteral(own).getAddress();
    this.mac = MAC.parseHex(mac);
  }

  private boolean ipv4() {
    return address.length == 4;
  }

  short etherType() {
    return ipv4() ? ARP : IPV6;
  }

  /** The offset of the last four bytes of the address in a frame that claims it. */
  int suffixOffset() {
    return ipv4() ? ARP_SENDER : TARGET + 12;
  }

  int suffix() {
    return ByteBuffer.wrap(address).getInt(address.length - 4);
  }

  /** Asks who has the address. */
  byte[] probe() {
    if (ipv4()) {
      return arp(new byte[4]);
    }
    byte[] solicitedNode = InetAddress.ofLiteral("ff02::1:ff00:0").getAddress();
    System.arraycopy(address, 13, solicitedNode, 13, 3);
    return discovery(SOLICITATION, 0, own, solicitedNode);
  }

  /** Asks one machine whether it still has the address (RFC 1122 2.3.2.1, RFC 4861 7.3.1). */
  byte[] poll(String holder) {
    byte[] frame = ipv4() ? arp(own) : discovery(SOLICITATION, 0, own, address);
    return ByteBuffer.wrap(frame).put(MAC.parseHex(holder)).array();
  }

  byte[] message(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
    ByteBuffer frame = ByteBuffer.allocate(PAYLOAD + Integer.BYTES + bytes.length);
    frame.put(MAC.parseHex(BROADCAST)).put(mac).putShort(MESSAGE);
    return frame.putInt(suffix()).put(bytes).array();
  }

  /** The text of a {@link #message}, without Ethernet's padding. */
  static String text(byte[] frame) {
    int from = PAYLOAD + Integer.BYTES;
    return new String(frame, from, frame.length - from, StandardCharsets.US_ASCII).trim();
  }

  /** Makes the neighbors send the address's packets to this node. */
  byte[] announcement() {
    return ipv4()
        ? arp(address)
        : discovery(
            ADVERTISEMENT, OVERRIDE, address, InetAddress.ofLiteral("ff02::1").getAddress());
  }

  /** The sender's MAC if the frame says that the sender has the address, else null. */
  @Nullable String claimant(byte[] frame) {
    int from = ipv4() ? ARP_SENDER : TARGET;
    int to = from + address.length;
    boolean claims =
        frame.length >= to
            && Arrays.equals(frame, from, to, address, 0, address.length)
            && (ipv4() || (frame[NEXT_HEADER] == ICMPV6 && frame[ICMP] == ADVERTISEMENT));
    return claims ? MAC.formatHex(frame, SOURCE_MAC, SOURCE_MAC + mac.length) : null;
  }

  private byte[] arp(byte[] sender) {
    ByteBuffer frame = ByteBuffer.allocate(42);
    frame.put(MAC.parseHex(BROADCAST)).put(mac).putShort(ARP);
    frame.putInt(0x0001_0800).putInt(0x0604_0001); // Ethernet, IPv4, their lengths, request
    return frame.put(mac).put(sender).put(new byte[6]).put(address).array();
  }

  private byte[] discovery(byte type, int flags, byte[] source, byte[] group) {
    ByteBuffer frame = ByteBuffer.allocate(ICMP + ICMP_BYTES);
    frame.putShort((short) 0x3333).put(group, 12, 4).put(mac).putShort(IPV6);
    frame.putInt(0x6000_0000).putShort((short) ICMP_BYTES).put(ICMPV6).put((byte) 255);
    frame.put(source).put(group);
    frame.put(type).put(new byte[3]).putInt(flags).put(address);
    frame.put((byte) (type == SOLICITATION ? 1 : 2)).put((byte) 1).put(mac);
    int sum = ICMP_BYTES + ICMPV6; // the pseudo-header without its addresses
    for (int at = IPV6_SOURCE; at < frame.capacity(); at += 2) {
      sum += frame.getChar(at);
      sum = (sum & 0xffff) + (sum >>> 16);
    }
    return frame.putShort(ICMP + 2, (short) ~sum).array();
  }
}
