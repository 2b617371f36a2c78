package io.meshd.dataplane.sys.socket;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Reads the error queue of a UDP socket with IP_RECVERR or IPV6_RECVERR (ip(7), ipv6(7)): what
 * ICMP, or this node's own interface, reported about datagrams sent. Each {@link #next} replaces
 * the error that the other methods describe. Not thread-safe.
 */
public final class ErrorQueue {
  private static final int MSG_ERRQUEUE = 0x2000;
  private static final int IPPROTO_IP = 0;
  private static final int IP_RECVERR = 11;
  private static final int IPPROTO_IPV6 = 41;
  private static final int IPV6_RECVERR = 25;

  private static final int NAME = 64;
  private static final int IOVEC = 96;
  private static final int CONTROL = 112;
  private static final int CONTROL_SIZE = 128;
  private static final int DATA = 240;
  private static final int DATA_SIZE = 32;

  // Offsets in struct msghdr, then in the control message's cmsghdr and sock_extended_err.
  private static final int NAME_LENGTH_OFFSET = 8;
  private static final int IOVECS_OFFSET = 16;
  private static final int IOVEC_COUNT_OFFSET = 24;
  private static final int CONTROL_OFFSET = 32;
  private static final int CONTROL_LENGTH_OFFSET = 40;
  private static final int LEVEL = CONTROL + 8;
  private static final int TYPE = CONTROL + 12;
  private static final int ERRNO = CONTROL + 16;
  private static final int INFO = CONTROL + 24;

  private final int fd;
  private final boolean ipv6;
  private final MemorySegment m = Arena.ofAuto().allocate(DATA + DATA_SIZE, 8);

  /**
   * @param socket one that queues its errors ({@link UdpSocket#probing})
   */
  public ErrorQueue(UdpSocket socket) {
    fd = socket.fd();
    ipv6 = socket.ipv6();
    m.set(JAVA_LONG, 0, m.address() + NAME);
    m.set(JAVA_LONG, IOVEC, m.address() + DATA);
    m.set(JAVA_LONG, IOVEC + 8, DATA_SIZE);
    m.set(JAVA_LONG, IOVECS_OFFSET, m.address() + IOVEC);
    m.set(JAVA_LONG, IOVEC_COUNT_OFFSET, 1);
    m.set(JAVA_LONG, CONTROL_OFFSET, m.address() + CONTROL);
  }

  /** Takes the next error from the queue; false if the queue is empty. */
  public boolean next() {
    m.set(JAVA_INT, NAME_LENGTH_OFFSET, MessageHeaders.SocketAddress6.SIZE);
    m.set(JAVA_LONG, CONTROL_LENGTH_OFFSET, CONTROL_SIZE);
    m.set(JAVA_INT, LEVEL, -1);
    return Libc.recvmmsg(fd, m.address(), 1, MSG_ERRQUEUE) > 0;
  }

  /** Whether the error says that a datagram was larger than an MTU. */
  public boolean isTooBig() {
    return m.get(JAVA_INT, LEVEL) == (ipv6 ? IPPROTO_IPV6 : IPPROTO_IP)
        && m.get(JAVA_INT, TYPE) == (ipv6 ? IPV6_RECVERR : IP_RECVERR)
        && m.get(JAVA_INT, ERRNO) == Errno.EMSGSIZE;
  }

  /** The MTU that the datagram exceeded, in bytes of IP packet; 0 if unknown. */
  public int mtu() {
    return m.get(JAVA_INT, INFO);
  }

  /** The datagram's IPv4 destination, first byte highest. */
  public int destination() {
    return MessageHeaders.SocketAddress4.address(m, NAME);
  }

  /** First half of the datagram's IPv6 destination. */
  public long destinationHigh() {
    return MessageHeaders.SocketAddress6.high(m, NAME);
  }

  /** Second half of the datagram's IPv6 destination. */
  public long destinationLow() {
    return MessageHeaders.SocketAddress6.low(m, NAME);
  }
}
