package io.meshd.dataplane.wire;

import java.lang.foreign.MemorySegment;

/**
 * ICMPv6 (RFC 4443 section 2.1): the fields of all messages, errors and echoes, and neighbour
 * solicitations and advertisements (RFC 4861 sections 4.3 and 4.4), which differ in type and flags
 * only. In place of the flags an error has four bytes that depend on its type (a pointer, an MTU).
 * Behind them it quotes as much of the packet that caused it as fits.
 *
 * <pre>
 *  0                   1                   2                   3
 *  0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 * +---------------+---------------+-------------------------------+
 * |     Type      |     Code      |           Checksum            |
 * +-+-+-+---------+---------------+-------------------------------+
 * |R|S|O|                      Reserved                           |
 * +-+-+-+---------------------------------------------------------+
 * |                   Target address, 16 bytes                    |
 * +---------------+---------------+-------------------------------+
 * | Option: type  | Length, 8s    |  Link-layer address, 6 bytes  |
 * +---------------+---------------+                               |
 * |                                                               |
 * +---------------------------------------------------------------+
 * </pre>
 */
public final class Icmpv6Header {
  public static final int UNREACHABLE = 1;

  /** Names the MTU that would do, and quotes the packet (RFC 4443 section 3.2). */
  public static final int PACKET_TOO_BIG = 2;

  public static final int PARAMETER_PROBLEM = 4;

  /** The first type that is not an error. */
  public static final int INFORMATIONAL = 128;

  public static final int ECHO_REQUEST = 128;
  public static final int ECHO_REPLY = 129;
  public static final int LISTENER_QUERY = 130;
  public static final int ROUTER_SOLICITATION = 133;
  public static final int ROUTER_ADVERTISEMENT = 134;
  public static final int NEIGHBOR_SOLICITATION = 135;
  public static final int NEIGHBOR_ADVERTISEMENT = 136;
  public static final int REDIRECT = 137;
  public static final int LISTENER_REPORT_2 = 143;

  /** Code of {@link #UNREACHABLE}: no process listens on the port. */
  public static final int PORT = 4;

  /** Code of {@link #PARAMETER_PROBLEM}: an unknown next header. */
  public static final int NEXT_HEADER = 1;

  /** Bytes of an error before the packet that it quotes. */
  public static final int ERROR_LENGTH = 8;

  /** Bytes of a neighbour solicitation or advertisement without options. */
  public static final int NEIGHBOR_LENGTH = 24;

  /** Bytes of an option with an Ethernet address. */
  public static final int OPTION_LENGTH = 8;

  /** Flags of an advertisement. */
  public static final int SOLICITED = 0x40;

  public static final int OVERRIDE = 0x20;

  private static final int TYPE_OFFSET = 0;
  private static final int CODE_OFFSET = 1;
  public static final int CHECKSUM_OFFSET = 2;
  private static final int FLAGS_OFFSET = 4;
  private static final int MTU_OFFSET = 4;
  private static final int TARGET_OFFSET = 8;
  private static final int OPTION_OFFSET = 24;
  private static final int TARGET_LINK_LAYER_ADDRESS = 2;

  private Icmpv6Header() {}

  public static int type(MemorySegment m, long at) {
    return NetworkOrder.u8(m, at + TYPE_OFFSET);
  }

  public static int code(MemorySegment m, long at) {
    return NetworkOrder.u8(m, at + CODE_OFFSET);
  }

  /** Whether the type is an error, which quotes a packet (RFC 4443 section 2.1). */
  public static boolean isError(int type) {
    return type < INFORMATIONAL;
  }

  /** Writes an error's header without its checksum. */
  public static void error(MemorySegment m, long at, int type, int code, int pointer) {
    NetworkOrder.put8(m, at + TYPE_OFFSET, type);
    NetworkOrder.put8(m, at + CODE_OFFSET, code);
    NetworkOrder.put32(m, at + FLAGS_OFFSET, pointer);
  }

  /** Changes an echo request into its reply, and updates the checksum. */
  public static void toEchoReply(MemorySegment m, long at) {
    NetworkOrder.put8(m, at + TYPE_OFFSET, ECHO_REPLY);
    InternetChecksum.replace(m, at + CHECKSUM_OFFSET, ECHO_REQUEST << 8, ECHO_REPLY << 8);
  }

  /** First half of the target address of a neighbour solicitation or advertisement. */
  public static long targetHigh(MemorySegment m, long at) {
    return NetworkOrder.i64(m, at + TARGET_OFFSET);
  }

  public static long targetLow(MemorySegment m, long at) {
    return NetworkOrder.i64(m, at + TARGET_OFFSET + 8);
  }

  /**
   * Changes a solicitation into the advertisement of its target, with the link-layer address as its
   * only option. Call {@link #updateChecksum} afterwards.
   *
   * @param flags {@link #SOLICITED} and {@link #OVERRIDE}
   */
  public static void advertise(MemorySegment m, long at, int flags, long mac) {
    NetworkOrder.put8(m, at + TYPE_OFFSET, NEIGHBOR_ADVERTISEMENT);
    NetworkOrder.put32(m, at + FLAGS_OFFSET, flags << 24);
    NetworkOrder.put8(m, at + OPTION_OFFSET, TARGET_LINK_LAYER_ADDRESS);
    NetworkOrder.put8(m, at + OPTION_OFFSET + 1, OPTION_LENGTH / 8);
    NetworkOrder.put48(m, at + OPTION_OFFSET + 2, mac);
  }

  /** Writes the header of a {@link #PACKET_TOO_BIG} without its checksum. */
  public static void tooBig(MemorySegment m, long at, int mtu) {
    NetworkOrder.put8(m, at + TYPE_OFFSET, PACKET_TOO_BIG);
    NetworkOrder.put8(m, at + CODE_OFFSET, 0);
    NetworkOrder.put32(m, at + MTU_OFFSET, mtu);
  }

  /**
   * @param ip where the IPv6 header begins
   * @param length bytes of the message
   */
  public static boolean checksumVerifies(MemorySegment m, long ip, long at, int length) {
    return InternetChecksum.verifies(InternetChecksum.add(pseudo(m, ip, length), m, at, length));
  }

  /** Computes the checksum and writes it; parameters as for {@link #checksumVerifies}. */
  public static void updateChecksum(MemorySegment m, long ip, long at, int length) {
    NetworkOrder.put16(m, at + CHECKSUM_OFFSET, 0);
    InternetChecksum.store(
        m, at + CHECKSUM_OFFSET, InternetChecksum.add(pseudo(m, ip, length), m, at, length));
  }

  private static long pseudo(MemorySegment m, long ip, int length) {
    return InternetChecksum.ofPseudoHeader6(m, ip, Ipv6Header.PROTOCOL_ICMPV6, length);
  }
}
