package io.meshd.dataplane.sys.socket;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Counts what the kernel drops because a UDP socket's receive buffer is full: the last number of
 * {@code SO_MEMINFO} (asm-generic/socket.h, linux/sock_diag.h), since Linux 4.12. Datagrams with a
 * wrong checksum count too. Not thread-safe.
 */
public final class SocketOverruns {
  private static final int SOL_SOCKET = 1;
  private static final int SO_MEMINFO = 55;
  private static final int DROPS_OFFSET = 32;
  private static final int SIZE = 36;

  private final int fd;
  private final MemorySegment m = Arena.ofAuto().allocate(SIZE + Integer.BYTES, 4);
  private int total;

  /** Counts from now on, also for a socket that an earlier daemon has used. */
  public SocketOverruns(UdpSocket socket) {
    fd = socket.fd();
    var _ = next();
  }

  /** Datagrams dropped since the last call; those that the kernel had joined count as one. */
  public int next() {
    if (!read(fd, m)) {
      return 0;
    }
    int before = total;
    total = m.get(JAVA_INT, DROPS_OFFSET);
    return Math.max(0, total - before); // less than before: another socket has the descriptor now
  }

  /**
   * Whether the kernel has dropped a packet of any socket since its creation, also by its filter.
   */
  public static boolean hasDropped(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment info = arena.allocate(SIZE + Integer.BYTES, 4);
      return read(fd, info) && info.get(JAVA_INT, DROPS_OFFSET) != 0;
    }
  }

  private static boolean read(int fd, MemorySegment info) {
    info.set(JAVA_INT, SIZE, SIZE);
    return Libc.getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info.address(), info.address() + SIZE) >= 0;
  }
}
