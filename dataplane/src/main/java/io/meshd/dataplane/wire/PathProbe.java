package io.meshd.dataplane.wire;

import java.lang.foreign.MemorySegment;

/**
 * Finds out what a path between two VTEPs carries (RFC 8899). The question is a datagram of the
 * size to be tested, sent with DF to VXLAN's port; the short answer repeats size and nonce. VXLAN's
 * I flag is not set, so that a VTEP that does not know probes drops them (RFC 7348 section 5); the
 * second word tells them from other datagrams without the flag.
 *
 * <pre>
 *  0                   1                   2                   3
 *  0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 * +---------------+---------------+-------------------------------+
 * |       0       | Kind: 1 to 4  |    Size of the IP packet      |
 * +---------------+---------------+-------------------------------+
 * |                     0x6d705031, "mpP1"                        |
 * +---------------------------------------------------------------+
 * |                        Nonce, 8 bytes                         |
 * |                                                               |
 * +---------------------------------------------------------------+
 * |Flags, optional|  In a question: zeros up to the tested size   |
 * </pre>
 *
 * <p>The flag 0x01 says that the sender accepts padded frames. An answer that has the byte of flags
 * says that its sender checks {@link OffloadProbe}s. An offload question has the nonce of such a
 * probe; the size in its answer is the number of intact bytes.
 *
 * <p>A port probe is a question with the flag 0x02, and one more byte that selects the source port
 * of its answer. The flag 0x04 asks its receiver to probe its own ports too.
 */
public final class PathProbe {
  public static final int LENGTH = 16;
  public static final int PORT_PROBE_LENGTH = LENGTH + 2;
  public static final int QUESTION = 1;
  public static final int ANSWER = 2;
  public static final int OFFLOAD_QUESTION = 3;
  public static final int OFFLOAD_ANSWER = 4;

  private static final int KIND_OFFSET = 1;
  private static final int SIZE_OFFSET = 2;
  private static final int MARK_OFFSET = 4;
  private static final int NONCE_OFFSET = 8;
  private static final int FLAGS_OFFSET = LENGTH;
  private static final int ACCEPTS_PADDING = 0x01;
  private static final int PORT_PROBE = 0x02;
  private static final int INVITES = 0x04;
  private static final int ANSWER_PORT_OFFSET = FLAGS_OFFSET + 1;
  private static final int MARK = 0x6d705031;

  private PathProbe() {}

  /** Whether a datagram is a path probe. */
  public static boolean is(MemorySegment m, long at, int length) {
    return length >= LENGTH
        && NetworkOrder.u8(m, at) == 0
        && NetworkOrder.i32(m, at + MARK_OFFSET) == MARK;
  }

  /**
   * @param size bytes of the IP packet, below 2^16
   */
  public static void write(MemorySegment m, long at, int kind, int size, long nonce) {
    NetworkOrder.put8(m, at, 0);
    NetworkOrder.put8(m, at + KIND_OFFSET, kind);
    NetworkOrder.put16(m, at + SIZE_OFFSET, size);
    NetworkOrder.put32(m, at + MARK_OFFSET, MARK);
    NetworkOrder.put64(m, at + NONCE_OFFSET, nonce);
  }

  public static void writeFlags(MemorySegment m, long at, boolean acceptsPadding) {
    NetworkOrder.put8(m, at + FLAGS_OFFSET, acceptsPadding ? ACCEPTS_PADDING : 0);
  }

  /** Makes a question a port probe, after {@link #writeFlags}. */
  public static void writePortProbe(MemorySegment m, long at, int answerPort, boolean invites) {
    int flags = NetworkOrder.u8(m, at + FLAGS_OFFSET) | PORT_PROBE | (invites ? INVITES : 0);
    NetworkOrder.put8(m, at + FLAGS_OFFSET, flags);
    NetworkOrder.put8(m, at + ANSWER_PORT_OFFSET, answerPort);
  }

  public static boolean isPortProbe(MemorySegment m, long at, int length) {
    return length == PORT_PROBE_LENGTH
        && kind(m, at) == QUESTION
        && (NetworkOrder.u8(m, at + FLAGS_OFFSET) & PORT_PROBE) != 0;
  }

  /** Only for a port probe. */
  public static int answerPort(MemorySegment m, long at) {
    return NetworkOrder.u8(m, at + ANSWER_PORT_OFFSET);
  }

  /** Only for a port probe. */
  public static boolean invites(MemorySegment m, long at) {
    return (NetworkOrder.u8(m, at + FLAGS_OFFSET) & INVITES) != 0;
  }

  /** Only for a probe that is longer than {@link #LENGTH}. */
  public static boolean acceptsPadding(MemorySegment m, long at) {
    return (NetworkOrder.u8(m, at + FLAGS_OFFSET) & ACCEPTS_PADDING) != 0;
  }

  public static int kind(MemorySegment m, long at) {
    return NetworkOrder.u8(m, at + KIND_OFFSET);
  }

  public static int size(MemorySegment m, long at) {
    return NetworkOrder.u16(m, at + SIZE_OFFSET);
  }

  public static long nonce(MemorySegment m, long at) {
    return NetworkOrder.i64(m, at + NONCE_OFFSET);
  }
}
