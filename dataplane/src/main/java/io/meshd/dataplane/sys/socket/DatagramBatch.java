package io.meshd.dataplane.sys.socket;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.ZeroPages;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/**
 * Receives datagrams and sends them on unchanged, many in one call. Two arrays of struct mmsghdr
 * share the data: one to receive, with memory for the sender and IPV6_PKTINFO (RFC 3542 section
 * 6.1), and one to send. Owned by one thread; received data is valid until the next {@link
 * #receive}.
 */
public final class DatagramBatch {
  public static final int CAPACITY = 16;

  private static final int LARGEST = 65_536;

  private static final int HEADER_SIZE = 64;
  private static final int NAME_LENGTH_OFFSET = 8;
  private static final int IOVECS_OFFSET = 16;
  private static final int IOVEC_COUNT_OFFSET = 24;
  private static final int CONTROL_OFFSET = 32;
  private static final int CONTROL_LENGTH_OFFSET = 40;
  private static final int RECEIVED_OFFSET = 56;

  /** struct sockaddr_in6: family, port, flow, address, scope. */
  static final int NAME_SIZE = 28;

  private static final int NAME_STRIDE = 32;
  private static final int NAME_PORT_OFFSET = 2;
  private static final int NAME_FLOW_OFFSET = 4;
  private static final int NAME_ADDRESS_OFFSET = 8;
  private static final int NAME_SCOPE_OFFSET = 24;

  private static final int CONTROL_STRIDE = 64;
  private static final int CONTROL_LEVEL_OFFSET = 8;
  private static final int CONTROL_TYPE_OFFSET = 12;
  private static final int CONTROL_ADDRESS_OFFSET = 16;
  private static final int CONTROL_INTERFACE_OFFSET = 32;
  private static final long PACKET_INFO_LENGTH = 36;
  private static final long PACKET_INFO_SPACE = 40;
  private static final int NAME_SIZE_4 = 16;
  private static final int NAME_ADDRESS_OFFSET_4 = 4;
  private static final long MAPPED = 0xFFFF_0000_0000L;
  private static final long PACKET_INFO_LENGTH_4 = 28;
  private static final long PACKET_INFO_SPACE_4 = 32;
  private static final int CONTROL_INTERFACE_OFFSET_4 = 16;
  private static final int CONTROL_ADDRESS_OFFSET_4 = 20;
  private static final int IPPROTO_IP = 0;
  private static final int IP_PKTINFO = 8;
  private static final int IPPROTO_IPV6 = 41;
  private static final int IPV6_PKTINFO = 50;

  private static final ValueLayout.OfShort PORT = JAVA_SHORT.withOrder(ByteOrder.BIG_ENDIAN);
  private static final ValueLayout.OfInt ADDRESS_4 = JAVA_INT.withOrder(ByteOrder.BIG_ENDIAN);
  private static final ValueLayout.OfLong HALF =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  private final MemorySegment data;
  private final MemorySegment names;
  private final MemorySegment controls;
  private final MemorySegment receiving;
  private final MemorySegment sending;
  private final MemorySegment destination;
  private final Iovecs receiveBuffers = new Iovecs(CAPACITY);
  private final Iovecs sendBuffers = new Iovecs(CAPACITY);

  public DatagramBatch() {
    Arena arena = Arena.ofAuto();
    data = ZeroPages.allocate((long) LARGEST * CAPACITY);
    names = arena.allocate((long) NAME_STRIDE * CAPACITY, 8);
    controls = arena.allocate((long) CONTROL_STRIDE * CAPACITY, 8);
    receiving = arena.allocate((long) HEADER_SIZE * CAPACITY, 8);
    sending = arena.allocate((long) HEADER_SIZE * CAPACITY, 8);
    destination = arena.allocate(NAME_STRIDE + CONTROL_STRIDE, 8);
    for (int i = 0; i < CAPACITY; i++) {
      long bytes = data.address() + (long) i * LARGEST;
      receiveBuffers.set(i, bytes, LARGEST);
      sendBuffers.set(i, bytes, 0);
      long at = (long) i * HEADER_SIZE;
      receiving.set(JAVA_LONG, at, names.address() + (long) i * NAME_STRIDE);
      receiving.set(JAVA_LONG, at + IOVECS_OFFSET, receiveBuffers.address(i));
      receiving.set(JAVA_LONG, at + IOVEC_COUNT_OFFSET, 1L);
      receiving.set(JAVA_LONG, at + CONTROL_OFFSET, controls.address() + (long) i * CONTROL_STRIDE);
      sending.set(JAVA_LONG, at + IOVECS_OFFSET, sendBuffers.address(i));
      sending.set(JAVA_LONG, at + IOVEC_COUNT_OFFSET, 1L);
    }
  }

  /**
   * @return number of datagrams received, or {@code -errno}: EAGAIN if none is waiting
   */
  public int receive(int fd) {
    for (int i = 0; i < CAPACITY; i++) {
      long at = (long) i * HEADER_SIZE;
      receiving.set(JAVA_INT, at + NAME_LENGTH_OFFSET, NAME_SIZE);
      receiving.set(JAVA_LONG, at + CONTROL_LENGTH_OFFSET, (long) CONTROL_STRIDE);
    }
    int count = Libc.recvmmsg(fd, receiving.address(), CAPACITY, 0);
    for (int i = 0; i < count; i++) {
      sendBuffers.set(
          i,
          sendBuffers.base(i),
          receiving.get(JAVA_INT, (long) i * HEADER_SIZE + RECEIVED_OFFSET));
    }
    return count;
  }

  /** Adds up the lengths of the datagrams {@code from} up to, but without, {@code to}. */
  public long bytes(int from, int to) {
    long bytes = 0;
    for (int i = from; i < to; i++) {
      bytes += receiving.get(JAVA_INT, (long) i * HEADER_SIZE + RECEIVED_OFFSET);
    }
    return bytes;
  }

  /** Reads who sent a datagram to a {@link DualUdpSocket}, and to which local address. */
  public void peer(int index, DatagramPeer into) {
    long name = (long) index * NAME_STRIDE;
    into.ipv4Socket = names.get(JAVA_SHORT, name) == Libc.AF_INET;
    if (into.ipv4Socket) {
      peer4(index, into);
      return;
    }
    into.remoteHigh = names.get(HALF, name + NAME_ADDRESS_OFFSET);
    into.remoteLow = names.get(HALF, name + NAME_ADDRESS_OFFSET + 8);
    into.remotePort = names.get(PORT, name + NAME_PORT_OFFSET) & 0xFFFF;
    into.scope = names.get(JAVA_INT, name + NAME_SCOPE_OFFSET);
    long control = (long) index * CONTROL_STRIDE;
    long length = receiving.get(JAVA_LONG, (long) index * HEADER_SIZE + CONTROL_LENGTH_OFFSET);
    boolean hasPacketInfo =
        length >= PACKET_INFO_LENGTH
            && controls.get(JAVA_INT, control + CONTROL_LEVEL_OFFSET) == IPPROTO_IPV6
            && controls.get(JAVA_INT, control + CONTROL_TYPE_OFFSET) == IPV6_PKTINFO;
    into.localHigh = hasPacketInfo ? controls.get(HALF, control + CONTROL_ADDRESS_OFFSET) : 0;
    into.localLow = hasPacketInfo ? controls.get(HALF, control + CONTROL_ADDRESS_OFFSET + 8) : 0;
  }

  /** Reads struct sockaddr_in and struct in_pktinfo (ip(7)). */
  private void peer4(int index, DatagramPeer into) {
    long name = (long) index * NAME_STRIDE;
    into.remoteHigh = 0;
    into.remoteLow = MAPPED | (names.get(ADDRESS_4, name + NAME_ADDRESS_OFFSET_4) & 0xFFFF_FFFFL);
    into.remotePort = names.get(PORT, name + NAME_PORT_OFFSET) & 0xFFFF;
    into.scope = 0;
    long control = (long) index * CONTROL_STRIDE;
    into.localHigh = 0;
    into.localLow =
        MAPPED | (controls.get(ADDRESS_4, control + CONTROL_ADDRESS_OFFSET_4) & 0xFFFF_FFFFL);
  }

  /**
   * Sends received datagrams over a connected socket.
   *
   * @param from first index
   * @param to index after the last
   * @return number of datagrams sent, or {@code -errno} if the first one failed
   */
  public int send(int fd, int from, int to) {
    for (int i = from; i < to; i++) {
      long at = (long) i * HEADER_SIZE;
      sending.set(JAVA_LONG, at, 0L);
      sending.set(JAVA_INT, at + NAME_LENGTH_OFFSET, 0);
      sending.set(JAVA_LONG, at + CONTROL_LENGTH_OFFSET, 0L);
    }
    return Libc.sendmmsg(fd, sending.address() + (long) from * HEADER_SIZE, to - from, 0);
  }

  /** Sends received datagrams to a client of a {@link DualUdpSocket}, from the address it used. */
  public int send(int fd, int from, int to, DatagramPeer peer) {
    if (peer.ipv4Socket) {
      writeDestination4(peer);
      return send(fd, from, to, NAME_SIZE_4, PACKET_INFO_SPACE_4);
    }
    writeName(destination, 0, peer.remoteHigh, peer.remoteLow, peer.remotePort, peer.scope);
    boolean hasLocalAddress = peer.localHigh != 0 || peer.localLow != 0;
    long control = NAME_STRIDE;
    destination.set(JAVA_LONG, control, PACKET_INFO_LENGTH);
    destination.set(JAVA_INT, control + CONTROL_LEVEL_OFFSET, IPPROTO_IPV6);
    destination.set(JAVA_INT, control + CONTROL_TYPE_OFFSET, IPV6_PKTINFO);
    destination.set(HALF, control + CONTROL_ADDRESS_OFFSET, peer.localHigh);
    destination.set(HALF, control + CONTROL_ADDRESS_OFFSET + 8, peer.localLow);
    // Routing chooses the interface; only a link-local address needs it named.
    destination.set(JAVA_INT, control + CONTROL_INTERFACE_OFFSET, peer.scope);
    return send(fd, from, to, NAME_SIZE, hasLocalAddress ? PACKET_INFO_SPACE : 0);
  }

  private void writeDestination4(DatagramPeer peer) {
    destination.set(JAVA_SHORT, 0, (short) Libc.AF_INET);
    destination.set(PORT, NAME_PORT_OFFSET, (short) peer.remotePort);
    destination.set(ADDRESS_4, NAME_ADDRESS_OFFSET_4, (int) peer.remoteLow);
    long control = NAME_STRIDE;
    destination.set(JAVA_LONG, control, PACKET_INFO_LENGTH_4);
    destination.set(JAVA_INT, control + CONTROL_LEVEL_OFFSET, IPPROTO_IP);
    destination.set(JAVA_INT, control + CONTROL_TYPE_OFFSET, IP_PKTINFO);
    destination.set(JAVA_INT, control + CONTROL_INTERFACE_OFFSET_4, 0); // as routing chooses
    destination.set(ADDRESS_4, control + CONTROL_ADDRESS_OFFSET_4, (int) peer.localLow);
  }

  /** Sends to the address at the start of {@code destination}, with the control data behind it. */
  private int send(int fd, int from, int to, int nameLength, long controlLength) {
    for (int i = from; i < to; i++) {
      long at = (long) i * HEADER_SIZE;
      sending.set(JAVA_LONG, at, destination.address());
      sending.set(JAVA_INT, at + NAME_LENGTH_OFFSET, nameLength);
      sending.set(JAVA_LONG, at + CONTROL_OFFSET, destination.address() + NAME_STRIDE);
      sending.set(JAVA_LONG, at + CONTROL_LENGTH_OFFSET, controlLength);
    }
    return Libc.sendmmsg(fd, sending.address() + (long) from * HEADER_SIZE, to - from, 0);
  }

  static void writeName(MemorySegment names, long at, long high, long low, int port, int scope) {
    names.set(JAVA_SHORT, at, (short) Libc.AF_INET6);
    names.set(PORT, at + NAME_PORT_OFFSET, (short) port);
    names.set(JAVA_INT, at + NAME_FLOW_OFFSET, 0);
    names.set(HALF, at + NAME_ADDRESS_OFFSET, high);
    names.set(HALF, at + NAME_ADDRESS_OFFSET + 8, low);
    names.set(JAVA_INT, at + NAME_SCOPE_OFFSET, scope);
  }
}
