package io.meshd.dataplane.sys.socket;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A non-blocking UDP socket for IPv4 and IPv6 clients, in the network namespace of the thread that
 * opened it. It reports the local address that a datagram was sent to (IPV6_RECVPKTINFO, ipv6(7)),
 * so that the answer can leave from that address. On a kernel without IPv6 it is an IPv4 socket
 * with IP_PKTINFO (ip(7)).
 *
 * <p>A deaf socket keeps its port reserved but receives nothing: it is bound to an interface number
 * that no interface can have, so the kernel answers every sender with port unreachable.
 */
public final class DualUdpSocket implements AutoCloseable {
  private static final int IPPROTO_IPV6 = 41;
  private static final int IPV6_V6ONLY = 26;
  private static final int IPV6_RECVPKTINFO = 49;
  private static final int IPV6_MTU_DISCOVER = 23;
  private static final int IPPROTO_IP = 0;
  private static final int IP_PKTINFO = 8;
  private static final int IP_MTU_DISCOVER = 10;
  private static final int IP_FREEBIND = 15;
  private static final int PMTUDISC_DONT = 0;
  private static final int SOL_SOCKET = 1;
  private static final int SO_BINDTOIFINDEX = 62;
  private static final int NO_INTERFACE = Integer.MAX_VALUE;

  private final int fd;

  /** Takes over a socket that {@link #bind} made, possibly in the previous process. */
  public DualUdpSocket(int fd) {
    this.fd = fd;
  }

  /**
   * Opens a socket, which is deaf at first.
   *
   * @param address 4 or 16 bytes; null for every address
   * @throws IOException if another socket has the port, or this machine does not have the address
   */
  public static DualUdpSocket bind(byte @Nullable [] address, int port) throws IOException {
    return bind(address, port, false);
  }

  /** {@code free}: also binds an address that this machine does not have (IP_FREEBIND, ip(7)). */
  public static DualUdpSocket bind(byte @Nullable [] address, int port, boolean free)
      throws IOException {
    int fd =
        Libc.socket(Libc.AF_INET6, Libc.SOCK_DGRAM | Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC, 0);
    if (fd == -Errno.EAFNOSUPPORT && (address == null || address.length == 4)) {
      return bindIpv4(address == null ? new byte[4] : address, port, free);
    }
    Errno.check(fd, "cannot create a UDP socket");
    DualUdpSocket socket = new DualUdpSocket(fd);
    try (Arena arena = Arena.ofConfined()) {
      Errno.check(
          Libc.setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0),
          "cannot enable IPv4 on an IPv6 UDP socket");
      Errno.check(
          Libc.setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1), "cannot enable IPV6_RECVPKTINFO");
      // Without DF: a datagram that came in fragments may have to leave in fragments.
      Libc.setsockopt(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, PMTUDISC_DONT);
      Libc.setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, PMTUDISC_DONT);
      Libc.setsockopt(fd, IPPROTO_IP, IP_FREEBIND, free ? 1 : 0);
      MemorySegment name = arena.allocate(DatagramBatch.NAME_SIZE, 8);
      DatagramBatch.writeName(name, 0, high(address), low(address), port, 0);
      Errno.check(Libc.bind(fd, name, DatagramBatch.NAME_SIZE), "cannot bind");
      socket.deaf(true);
      return socket;
    } catch (IOException e) {
      Libc.close(fd);
      throw e;
    }
  }

  /** Like {@link #bind}, for a kernel without IPv6. */
  static DualUdpSocket bindIpv4(byte[] address, int port, boolean free) throws IOException {
    int fd = UdpSocket.open(Libc.AF_INET);
    DualUdpSocket socket = new DualUdpSocket(fd);
    try {
      Errno.check(Libc.setsockopt(fd, IPPROTO_IP, IP_PKTINFO, 1), "cannot enable IP_PKTINFO");
      Libc.setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, PMTUDISC_DONT);
      Libc.setsockopt(fd, IPPROTO_IP, IP_FREEBIND, free ? 1 : 0);
      SocketAddress name = new SocketAddress(InetAddress.getByAddress(address), port);
      Errno.check(Libc.bind(fd, name.address(), name.length()), "cannot bind");
      socket.deaf(true);
      return socket;
    } catch (IOException e) {
      Libc.close(fd);
      throw e;
    }
  }

  private static long high(byte @Nullable [] address) {
    return address == null || address.length == 4 ? 0 : bits(address, 0, 8);
  }

  private static long low(byte @Nullable [] address) {
    if (address == null) {
      return 0;
    }
    return address.length == 4 ? 0xFFFF_0000_0000L | bits(address, 0, 4) : bits(address, 8, 8);
  }

  private static long bits(byte[] address, int from, int count) {
    long value = 0;
    for (int i = from; i < from + count; i++) {
      value = value << 8 | (address[i] & 0xFF);
    }
    return value;
  }

  public int fd() {
    return fd;
  }

  /** Stops or starts receiving; the port stays reserved. Needs CAP_NET_RAW. */
  public void deaf(boolean deaf) throws IOException {
    Errno.check(
        Libc.setsockopt(fd, SOL_SOCKET, SO_BINDTOIFINDEX, deaf ? NO_INTERFACE : 0),
        deaf ? "cannot stop receiving" : "cannot start receiving");
  }

  /** As {@link UdpSocket#receiveBuffer}. */
  public void receiveBuffer(int bytes) {
    SocketBuffers.RECEIVE.set(fd, bytes);
  }

  @Override
  public void close() {
    Libc.close(fd);
  }
}
