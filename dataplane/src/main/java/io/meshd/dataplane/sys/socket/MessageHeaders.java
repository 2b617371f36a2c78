package io.meshd.dataplane.sys.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/**
 * An array of struct mmsghdr. Each has a struct sockaddr_in or sockaddr_in6, and memory for two
 * control messages: the segment size ({@code UDP_SEGMENT} when sent, {@code UDP_GRO} when received,
 * udp(7)), and the IP header's ECN field, as type of service (ip(7)) or traffic class (ipv6(7)).
 */
public final class MessageHeaders {
  private static final int SIZE = 64;
  private static final int NAME_OFFSET = 0;
  private static final int NAME_LENGTH_OFFSET = 8;
  private static final int IOVECS_OFFSET = 16;
  private static final int IOVEC_COUNT_OFFSET = 24;
  private static final int CONTROL_OFFSET = 32;
  private static final int CONTROL_LENGTH_OFFSET = 40;
  private static final int RECEIVED_OFFSET = 56;

  /** Bytes of a control message: none here has more than 8 bytes of data. */
  private static final int CONTROL_MESSAGE = 24;

  private static final int CONTROL_SIZE = 2 * CONTROL_MESSAGE;
  private static final int CONTROL_LEVEL_OFFSET = 8;
  private static final int CONTROL_TYPE_OFFSET = 12;
  private static final int CONTROL_DATA_OFFSET = 16;
  private static final int SOL_UDP = 17;
  private static final int UDP_SEGMENT = 103;
  private static final int UDP_GRO = 104;
  private static final int IPPROTO_IP = 0;
  private static final int IP_TOS = 1;
  private static final int IPPROTO_IPV6 = 41;
  private static final int IPV6_TCLASS = 67;
  private static final int ECN = 3;

  private final boolean ipv6;
  private final int nameSize;
  private final MemorySegment headers;
  private final MemorySegment names;
  private final MemorySegment controls;

  public MessageHeaders(int capacity, boolean ipv6) {
    this.ipv6 = ipv6;
    nameSize = ipv6 ? SocketAddress6.SIZE : SocketAddress4.SIZE;
    Arena arena = Arena.ofAuto();
    headers = arena.allocate((long) SIZE * capacity, 8);
    names = arena.allocate((long) nameSize * capacity, 8);
    controls = arena.allocate((long) CONTROL_SIZE * capacity, 8);
    for (int i = 0; i < capacity; i++) {
      headers.set(JAVA_LONG, at(i) + NAME_OFFSET, names.address() + (long) i * nameSize);
      headers.set(JAVA_INT, at(i) + NAME_LENGTH_OFFSET, nameSize);
      headers.set(JAVA_LONG, at(i) + CONTROL_OFFSET, controls.address() + (long) i * CONTROL_SIZE);
    }
  }

  /** Address of a header; the next ones follow it. */
  public long address(int index) {
    return headers.address() + at(index);
  }

  public void data(int index, long iovecs, int count) {
    headers.set(JAVA_LONG, at(index) + IOVECS_OFFSET, iovecs);
    headers.set(JAVA_LONG, at(index) + IOVEC_COUNT_OFFSET, count);
  }

  /** Sets the IPv4 destination of a message. */
  public void destination(int index, int address, int port) {
    SocketAddress4.write(names, (long) index * SocketAddress4.SIZE, address, port);
  }

  /** Sets the IPv6 destination of a message, first byte highest. */
  public void destination(int index, long high, long low, int port) {
    SocketAddress6.write(names, (long) index * SocketAddress6.SIZE, high, low, port);
  }

  /** Copies the destination of another message of the same address family. */
  public void destination(int index, MessageHeaders from, int message) {
    MemorySegment.copy(
        from.names, (long) message * nameSize, names, (long) index * nameSize, nameSize);
  }

  /** Has the kernel cut the message into datagrams of this size; 0 sends it as one datagram. */
  public void segmentSize(int index, int bytes) {
    if (bytes == 0) {
      headers.set(JAVA_LONG, at(index) + CONTROL_LENGTH_OFFSET, 0L);
      return;
    }
    long control = (long) index * CONTROL_SIZE;
    controls.set(JAVA_LONG, control, CONTROL_DATA_OFFSET + Short.BYTES);
    controls.set(JAVA_INT, control + CONTROL_LEVEL_OFFSET, SOL_UDP);
    controls.set(JAVA_INT, control + CONTROL_TYPE_OFFSET, UDP_SEGMENT);
    controls.set(JAVA_SHORT, control + CONTROL_DATA_OFFSET, (short) bytes);
    headers.set(JAVA_LONG, at(index) + CONTROL_LENGTH_OFFSET, CONTROL_MESSAGE);
  }

  /** Sends the message with this ECN field; to be called after {@link #segmentSize}. */
  public void ecn(int index, int ecn) {
    long length = headers.get(JAVA_LONG, at(index) + CONTROL_LENGTH_OFFSET);
    long control = (long) index * CONTROL_SIZE + length;
    controls.set(JAVA_LONG, control, CONTROL_DATA_OFFSET + Integer.BYTES);
    controls.set(JAVA_INT, control + CONTROL_LEVEL_OFFSET, ipv6 ? IPPROTO_IPV6 : IPPROTO_IP);
    controls.set(JAVA_INT, control + CONTROL_TYPE_OFFSET, ipv6 ? IPV6_TCLASS : IP_TOS);
    controls.set(JAVA_INT, control + CONTROL_DATA_OFFSET, ecn);
    headers.set(JAVA_LONG, at(index) + CONTROL_LENGTH_OFFSET, length + CONTROL_MESSAGE);
  }

  /** Resets the lengths that the kernel overwrote when it last used the header. */
  public void prepareToReceive(int index) {
    headers.set(JAVA_INT, at(index) + NAME_LENGTH_OFFSET, nameSize);
    headers.set(JAVA_LONG, at(index) + CONTROL_LENGTH_OFFSET, CONTROL_SIZE);
  }

  /** Bytes received. */
  public int received(int index) {
    return headers.get(JAVA_INT, at(index) + RECEIVED_OFFSET);
  }

  /** Size of the datagrams that the kernel joined; the whole length if it joined none. */
  public int receivedSegmentSize(int index) {
    long control = received(index, SOL_UDP, UDP_GRO);
    int size = control < 0 ? 0 : controls.get(JAVA_INT, control + CONTROL_DATA_OFFSET);
    return size > 0 ? size : received(index);
  }

  /** The message's ECN field; 0 if the socket does not {@link UdpSocket#reportEcn report} it. */
  public int receivedEcn(int index) {
    if (ipv6) {
      long control = received(index, IPPROTO_IPV6, IPV6_TCLASS);
      return control < 0 ? 0 : controls.get(JAVA_INT, control + CONTROL_DATA_OFFSET) & ECN;
    }
    long control = received(index, IPPROTO_IP, IP_TOS);
    return control < 0 ? 0 : controls.get(JAVA_BYTE, control + CONTROL_DATA_OFFSET) & ECN;
  }

  /** Where a received control message begins; -1 if there is none of this type. */
  private long received(int index, int level, int type) {
    long first = (long) index * CONTROL_SIZE;
    long end = first + headers.get(JAVA_LONG, at(index) + CONTROL_LENGTH_OFFSET);
    for (long at = first; at + CONTROL_MESSAGE <= end; at += CONTROL_MESSAGE) {
      if (controls.get(JAVA_INT, at + CONTROL_LEVEL_OFFSET) == level
          && controls.get(JAVA_INT, at + CONTROL_TYPE_OFFSET) == type) {
        return at;
      }
    }
    return -1;
  }

  /** The sender's IPv4 address, first byte highest. */
  public int source(int index) {
    return SocketAddress4.address(names, (long) index * SocketAddress4.SIZE);
  }

  /** First half of the sender's IPv6 address, first byte highest. */
  public long sourceHigh(int index) {
    return SocketAddress6.high(names, (long) index * SocketAddress6.SIZE);
  }

  /** Second half of the sender's IPv6 address. */
  public long sourceLow(int index) {
    return SocketAddress6.low(names, (long) index * SocketAddress6.SIZE);
  }

  private static long at(int index) {
    return (long) index * SIZE;
  }

  /** struct sockaddr_in: family, port and address, the latter two in network order. */
  static final class SocketAddress4 {
    static final int SIZE = 16;
    private static final ValueLayout.OfShort PORT =
        ValueLayout.JAVA_SHORT.withOrder(ByteOrder.BIG_ENDIAN);
    private static final ValueLayout.OfInt ADDRESS =
        ValueLayout.JAVA_INT.withOrder(ByteOrder.BIG_ENDIAN);

    private SocketAddress4() {}

    static void write(MemorySegment m, long at, int address, int port) {
      m.set(JAVA_SHORT, at, (short) Libc.AF_INET);
      m.set(PORT, at + 2, (short) port);
      m.set(ADDRESS, at + 4, address);
    }

    static int address(MemorySegment m, long at) {
      return m.get(ADDRESS, at + 4);
    }
  }

  /** struct sockaddr_in6: family, port, flow label, address and scope; rounded up to 8 bytes. */
  static final class SocketAddress6 {
    static final int SIZE = 32;
    private static final ValueLayout.OfLong HALF =
        ValueLayout.JAVA_LONG.withOrder(ByteOrder.BIG_ENDIAN);

    private SocketAddress6() {}

    static void write(MemorySegment m, long at, long high, long low, int port) {
      m.set(JAVA_SHORT, at, (short) Libc.AF_INET6);
      m.set(SocketAddress4.PORT, at + 2, (short) port);
      m.set(JAVA_INT, at + 4, 0);
      m.set(HALF, at + 8, high);
      m.set(HALF, at + 16, low);
      m.set(JAVA_INT, at + 24, 0);
    }

    static long high(MemorySegment m, long at) {
      return m.get(HALF, at + 8);
    }

    static long low(MemorySegment m, long at) {
      return m.get(HALF, at + 16);
    }
  }
}
