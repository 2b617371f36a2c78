package io.meshd.dataplane.sys.socket;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteOrder;

/**
 * A non-blocking UDP socket of one family in the network namespace of the thread that opened it.
 * Its descriptor is for {@link Libc#sendmmsg}, {@link Libc#recvmmsg} and epoll.
 */
public final class UdpSocket implements AutoCloseable {
  private static final int SOL_SOCKET = 1;
  private static final int SO_REUSEPORT = 15;
  private static final int SO_ATTACH_REUSEPORT_CBPF = 51;
  private static final int IPPROTO_IP = 0;
  private static final int IP_MTU_DISCOVER = 10;
  private static final int IP_RECVERR = 11;
  private static final int IP_RECVTOS = 13;
  private static final int IP_TRANSPARENT = 19;
  private static final int IP_PMTUDISC_PROBE = 3;
  private static final int IP_PMTUDISC_OMIT = 5;
  private static final int IPPROTO_IPV6 = 41;
  private static final int IPV6_MTU_DISCOVER = 23;
  private static final int IPV6_RECVERR = 25;
  private static final int IPV6_RECVTCLASS = 66;
  private static final int IPV6_PMTUDISC_DONT = 0;
  private static final int IPV6_PMTUDISC_PROBE = 3;
  private static final int SOL_UDP = 17;
  private static final int UDP_NO_CHECK6_RX = 102;
  private static final int UDP_GRO = 104;

  /** More than the address of either family takes; the port is in bytes 2 and 3. */
  private static final int NAME_BYTES = 32;

  private final int fd;
  private final boolean ipv6;

  private UdpSocket(int fd, boolean ipv6) {
    this.fd = fd;
    this.ipv6 = ipv6;
  }

  /**
   * @param address local address, whose family the socket gets
   * @param port 0 for any free one
   * @param what name of the socket in error texts: "10.0.0.1:4789/udp"
   */
  public static UdpSocket bind(InetAddress address, int port, String what) throws IOException {
    UdpSocket socket = unbound(address);
    try {
      socket.bindTo(address, port, what);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Opens a socket of the address's family, which receives nothing before {@link #bindTo}. */
  public static UdpSocket unbound(InetAddress address) throws IOException {
    return of(open(address instanceof Inet6Address ? Libc.AF_INET6 : Libc.AF_INET), address);
  }

  /** Takes the parameters of {@link #bind}. After a failure, another port can be tried. */
  public void bindTo(InetAddress address, int port, String what) throws IOException {
    SocketAddress name = new SocketAddress(address, port);
    Errno.check(Libc.bind(fd, name.address(), name.length()), "cannot listen on " + what);
  }

  /**
   * Opens another socket on this one's port. The first socket was bound without SO_REUSEPORT, so
   * that it fails if another process has the port.
   */
  public UdpSocket share(InetAddress address) throws IOException {
    SocketAddress name = new SocketAddress(address, port());
    UdpSocket other = new UdpSocket(open(name.family()), ipv6);
    try {
      Errno.check(Libc.setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, 1), "cannot set SO_REUSEPORT");
      Errno.check(
          Libc.setsockopt(other.fd, SOL_SOCKET, SO_REUSEPORT, 1), "cannot set SO_REUSEPORT");
      Errno.check(Libc.bind(other.fd, name.address(), name.length()), "cannot share a UDP port");
      return other;
    } catch (IOException e) {
      other.close();
      throw e;
    }
  }

  /** Spreads datagrams over the sockets that {@link #share} this port, in the order of opening. */
  public void steer(SocketChoice choice) throws IOException {
    long[] instructions = choice.program(ipv6);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment code = arena.allocateFrom(ValueLayout.JAVA_LONG, instructions);
      MemorySegment program = // struct sock_fprog
          arena.allocateFrom(ValueLayout.JAVA_LONG, instructions.length, code.address());
      Errno.check(
          Libc.setsockopt(fd, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, program.address(), 16),
          "cannot steer datagrams to sockets");
    }
  }

  /**
   * Opens a socket that the caller binds and connects by its descriptor.
   *
   * @param family AF_INET or AF_INET6
   */
  public static int open(int family) throws IOException {
    return Errno.check(
        Libc.socket(family, Libc.SOCK_DGRAM | Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC, 0),
        "cannot create a UDP socket");
  }

  /**
   * Takes over a bound socket that was opened elsewhere, and closes it in {@link #close}.
   *
   * @param address local address of the socket
   */
  public static UdpSocket of(int fd, InetAddress address) {
    return new UdpSocket(fd, address instanceof Inet6Address);
  }

  public int fd() {
    return fd;
  }

  /** The port that it is bound to. */
  public int port() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocate(NAME_BYTES, 8);
      MemorySegment length = arena.allocateFrom(ValueLayout.JAVA_INT, NAME_BYTES);
      Errno.check(
          Libc.getsockname(fd, name.address(), length.address()), "cannot read a socket's port");
      return name.get(ValueLayout.JAVA_SHORT.withOrder(ByteOrder.BIG_ENDIAN), 2) & 0xffff;
    }
  }

  public boolean ipv6() {
    return ipv6;
  }

  /** Lets the kernel join datagrams of a flow (UDP_GRO, since Linux 5.0); false if it cannot. */
  public boolean joinDatagrams(boolean join) {
    return Libc.setsockopt(fd, SOL_UDP, UDP_GRO, join ? 1 : 0) >= 0;
  }

  /**
   * Receives datagrams without checksum over IPv6 too, as a tunnel may send them (RFC 6935); over
   * IPv4 every socket does.
   */
  public void acceptNoChecksum() throws IOException {
    if (ipv6) {
      Errno.check(
          Libc.setsockopt(fd, SOL_UDP, UDP_NO_CHECK6_RX, 1), "cannot enable UDP_NO_CHECK6_RX");
    }
  }

  /**
   * Lets an IPv4 socket get the datagrams that a BPF program assigns to it. On a host with NAT
   * rules, Linux otherwise looks the socket up again ({@code nf_nat_ipv4_local_in}).
   */
  public void acceptAssigned() throws IOException {
    Errno.check(Libc.setsockopt(fd, IPPROTO_IP, IP_TRANSPARENT, 1), "cannot set IP_TRANSPARENT");
  }

  /** Reports the ECN field of received datagrams, for {@link MessageHeaders#receivedEcn}. */
  public void reportEcn() throws IOException {
    Errno.check(
        ipv6
            ? Libc.setsockopt(fd, IPPROTO_IPV6, IPV6_RECVTCLASS, 1)
            : Libc.setsockopt(fd, IPPROTO_IP, IP_RECVTOS, 1),
        "cannot enable IP_RECVTOS");
  }

  /**
   * Sends without DF, so that datagrams larger than a path's MTU are fragmented, by this node only
   * if they are larger than its interface's. The path MTU that the kernel remembers (RFC 1191) is
   * neither used nor changed, because it stays for minutes after it has become wrong.
   *
   * <p>IPv6 routers do not fragment, so over IPv6 the remembered path MTU decides.
   */
  public void allowFragments() throws IOException {
    Errno.check(
        ipv6
            ? Libc.setsockopt(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_DONT)
            : Libc.setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_OMIT),
        "cannot clear DF on a UDP socket");
  }

  /**
   * Sends with DF, without regard to the path MTU that the kernel remembers, and queues errors
   * about datagrams for an {@link ErrorQueue}.
   */
  public void probing() throws IOException {
    Errno.check(
        ipv6
            ? Libc.setsockopt(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE)
            : Libc.setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE),
        "cannot set DF on a UDP socket");
    Errno.check(
        ipv6
            ? Libc.setsockopt(fd, IPPROTO_IPV6, IPV6_RECVERR, 1)
            : Libc.setsockopt(fd, IPPROTO_IP, IP_RECVERR, 1),
        "cannot enable IP_RECVERR on a UDP socket");
  }

  /** Sets the receive buffer's size, beyond net.core.rmem_max if CAP_NET_ADMIN allows it. */
  public void receiveBuffer(int bytes) {
    SocketBuffers.RECEIVE.set(fd, bytes);
  }

  public void sendBuffer(int bytes) {
    SocketBuffers.SEND.set(fd, bytes);
  }

  /** Has this socket's descriptor stand for another socket, whose own descriptor is closed. */
  public void become(UdpSocket other) {
    int result = Libc.replace(fd, other.fd);
    if (result < 0) {
      throw new IllegalStateException("cannot replace a socket: " + Libc.strerror(-result));
    }
    other.close();
  }

  @Override
  public void close() {
    Libc.close(fd);
  }
}
