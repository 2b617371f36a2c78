package io.meshd.dataplane.sys.socket;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;

/**
 * Binds sockets to addresses that this machine does not have (IP_TRANSPARENT, ip(7), and
 * IPV6_TRANSPARENT), with ports from a range. Needs CAP_NET_ADMIN, and policy routing that leads
 * the answers back.
 */
public final class TransparentBind {
  private static final int IPPROTO_IP = 0;
  private static final int IP_TRANSPARENT = 19;
  private static final int IPPROTO_IPV6 = 41;
  private static final int IPV6_TRANSPARENT = 75;
  private static final int IP_BIND_ADDRESS_NO_PORT = 24;

  /** The first port in the low half, the last in the high one; since Linux 6.3 (linux/in.h). */
  private static final int IP_LOCAL_PORT_RANGE = 51;

  private TransparentBind() {}

  /**
   * Binds a TCP socket. The kernel chooses the port when the socket connects, so that one port
   * serves several destinations; if none is left, connecting fails with {@link
   * Errno#EADDRNOTAVAIL}.
   *
   * @param address an address of the socket's family; its port is ignored
   * @param firstPort 0 for any port, which also works before Linux 6.3
   * @return 0, or {@code -errno}; the socket is unusable then
   */
  public static int bindTcp(int fd, SocketAddress address, int firstPort, int lastPort) {
    int latePort = Libc.setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    return latePort < 0 ? latePort : bind(fd, address, firstPort, lastPort);
  }

  /** Binds a UDP socket to a port of its own. {@link Errno#EADDRINUSE} means that none is left. */
  public static int bindUdp(int fd, SocketAddress address, int firstPort, int lastPort) {
    return bind(fd, address, firstPort, lastPort);
  }

  private static int bind(int fd, SocketAddress address, int firstPort, int lastPort) {
    int transparent =
        address.family() == Libc.AF_INET6
            ? Libc.setsockopt(fd, IPPROTO_IPV6, IPV6_TRANSPARENT, 1)
            : Libc.setsockopt(fd, IPPROTO_IP, IP_TRANSPARENT, 1);
    if (transparent < 0) {
      return transparent;
    }
    int range =
        firstPort == 0
            ? 0
            : Libc.setsockopt(fd, IPPROTO_IP, IP_LOCAL_PORT_RANGE, lastPort << 16 | firstPort);
    return range < 0 ? range : Libc.bind(fd, address.address(), address.length());
  }
}
