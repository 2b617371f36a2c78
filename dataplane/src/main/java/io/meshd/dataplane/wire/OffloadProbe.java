package io.meshd.dataplane.wire;

import java.lang.foreign.MemorySegment;

/**
 * TCP frames with known content, which show whether the offloads between two nodes segment and
 * checksum packets correctly: the eBPF fast path's, and batches of datagrams. They have a VNI that
 * no network gets, a nonce as their ports, and data that follows from the sequence number, so that
 * each segment can be checked by itself. A {@link PathProbe} then asks how many bytes were intact.
 */
public final class OffloadProbe {
  public static final int VNI = 1;
  public static final long SOURCE_MAC = 0x026d_0000_0000L;

  /** 192.0.2.1, reserved for documentation (RFC 5737). */
  public static final int SOURCE_IP = 0xc000_0201;

  public static final int TCP_OFFSET = EthernetHeader.LENGTH + Ipv4Header.MIN_LENGTH;
  public static final int HEADERS = TCP_OFFSET + TcpHeader.MIN_LENGTH;

  private static final int TTL = 64;

  /** The byte of the VXLAN header that is 1 in {@link #writeDatagram}. */
  private static final int RESERVED_OFFSET = 3;

  private OffloadProbe() {}

  /** The destination of probes to a node with this IPv4 address. */
  public static long destinationMac(int vtep) {
    return 0x066d_0000_0000L | Integer.toUnsignedLong(vtep);
  }

  /** Writes a frame with a partial checksum and {@code bytes} of data from {@code sequence} on. */
  public static void write(MemorySegment m, long at, int vtep, int nonce, int sequence, int bytes) {
    m.asSlice(at, HEADERS).fill((byte) 0);
    EthernetHeader.destination(m, at, destinationMac(vtep));
    EthernetHeader.source(m, at, SOURCE_MAC);
    EthernetHeader.etherType(m, at, EthernetHeader.ETHERTYPE_IPV4);
    long ip = at + EthernetHeader.LENGTH;
    int length = TcpHeader.MIN_LENGTH + bytes;
    Ipv4Header.initialize(m, ip, Ipv4Header.MIN_LENGTH);
    Ipv4Header.totalLength(m, ip, Ipv4Header.MIN_LENGTH + length);
    Ipv4Header.fragment(m, ip, Ipv4Header.DONT_FRAGMENT);
    Ipv4Header.timeToLive(m, ip, TTL);
    Ipv4Header.protocol(m, ip, Ipv4Header.PROTOCOL_TCP);
    Ipv4Header.source(m, ip, SOURCE_IP);
    Ipv4Header.destination(m, ip, SOURCE_IP + 1);
    Ipv4Header.updateChecksum(m, ip, Ipv4Header.MIN_LENGTH);
    long tcp = at + TCP_OFFSET;
    NetworkOrder.put32(m, tcp, nonce);
    TcpHeader.sequence(m, tcp, sequence);
    TcpHeader.headerLength(m, tcp, TcpHeader.MIN_LENGTH);
    TcpHeader.flags(m, tcp, TcpHeader.ACK | TcpHeader.PSH);
    TcpHeader.storePartialChecksum(
        m, tcp, InternetChecksum.ofPseudoHeader(m, ip, Ipv4Header.PROTOCOL_TCP, length));
    for (int i = 0; i < bytes; i++) {
      NetworkOrder.put8(m, at + HEADERS + i, data(sequence + i));
    }
  }

  /**
   * Writes a VXLAN datagram with a complete checksum, for a socket, and returns its length. It has
   * a reserved bit, so that the receiver's fast path passes it on unchanged: that program changes
   * other probes in a way that suits only partial checksums.
   */
  public static int writeDatagram(MemorySegment m, long at, int nonce, int sequence, int bytes) {
    VxlanHeader.initialize(m, at, VNI);
    NetworkOrder.put8(m, at + RESERVED_OFFSET, 1);
    long frame = at + VxlanHeader.LENGTH;
    write(m, frame, 0, nonce, sequence, bytes);
    long tcp = frame + TCP_OFFSET;
    TcpHeader.storeChecksum(m, tcp, InternetChecksum.add(0, m, tcp, TcpHeader.MIN_LENGTH + bytes));
    return VxlanHeader.LENGTH + HEADERS + bytes;
  }

  private static int data(int sequence) {
    return (sequence * 0x9e37_79b1) >>> 24;
  }

  /** The bytes of data in a segment that a task would accept; 0 for any other frame. */
  public static int intactBytes(FrameView frame) {
    if (!frame.hasTcpHeader() || frame.isIpv6() || frame.headersLength() != HEADERS) {
      return 0;
    }
    MemorySegment m = frame.memory();
    int length = frame.ipLength() - Ipv4Header.MIN_LENGTH;
    long pseudo =
        InternetChecksum.ofPseudoHeader(m, frame.network(), Ipv4Header.PROTOCOL_TCP, length);
    if (!frame.hasPartialChecksum()
        && !InternetChecksum.verifies(InternetChecksum.add(pseudo, m, frame.transport(), length))) {
      return 0;
    }
    int sequence = TcpHeader.sequence(m, frame.transport());
    int bytes = length - TcpHeader.MIN_LENGTH;
    for (int i = 0; i < bytes; i++) {
      if (NetworkOrder.u8(m, frame.at() + HEADERS + i) != data(sequence + i)) {
        return 0;
      }
    }
    return bytes;
  }
}
