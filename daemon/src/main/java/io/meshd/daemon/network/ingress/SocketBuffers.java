package io.meshd.daemon.network.ingress;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** The kernel's buffers of a TCP socket: see socket(7) and tcp(7). Sizes are in bytes. */
final class SocketBuffers {
  private static final int SOL_SOCKET = 1;
  private static final int SO_RCVBUF = 8;
  private static final int SO_RCVBUFFORCE = 33;

  /** Since Linux 5.14. */
  private static final int SO_BUF_LOCK = 72;

  private static final int IPPROTO_TCP = 6;
  private static final int TCP_WINDOW_CLAMP = 10;
  private static final int TCP_NOTSENT_LOWAT = 25;
  private static final long SIOCINQ = 0x541b;

  private SocketBuffers() {}

  static int receiveSize(int fd) {
    return option(fd, SO_RCVBUF);
  }

  /** Sets the size of the receive buffer and the largest window, and stops their autotuning. */
  static void lock(int fd, int size, int window) {
    // The kernel doubles the value. Without CAP_NET_ADMIN, net.core.rmem_max limits it.
    if (Libc.setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, size / 2) < 0) {
      Libc.setsockopt(fd, SOL_SOCKET, SO_RCVBUF, size / 2);
    }
    Libc.setsockopt(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP, window);
  }

  /** Lets autotuning continue from this size of the receive buffer. */
  static void unlock(int fd, int size) {
    lock(fd, size, size);
    Libc.setsockopt(fd, SOL_SOCKET, SO_BUF_LOCK, 0);
  }

  static boolean canUnlock(int fd) {
    return option(fd, SO_BUF_LOCK) >= 0;
  }

  static boolean isLocked(int fd) {
    return option(fd, SO_BUF_LOCK) > 0;
  }

  /** Has the socket take no more while so many bytes wait to be sent; 0 for the host's default. */
  static void limitUnsent(int fd, int bytes) {
    Libc.setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, bytes);
  }

  /** Bytes that a read would return, or {@code -errno}. */
  static int unread(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocate(JAVA_INT);
      int result = Libc.ioctl(fd, SIOCINQ, value);
      return result < 0 ? result : value.get(JAVA_INT, 0);
    }
  }

  private static int option(int fd, int name) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocateFrom(JAVA_INT, 0, 4);
      int result = Libc.getsockopt(fd, SOL_SOCKET, name, value.address(), value.address() + 4);
      return result < 0 ? result : value.get(JAVA_INT, 0);
    }
  }
}
