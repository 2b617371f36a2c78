package io.meshd.dataplane.sys.socket;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Sets the size of socket buffers (socket(7)). Exceeding the kernel's limit, 208 KiB by default,
 * needs CAP_NET_ADMIN in the host's user namespace; without it a socket gets the limit.
 */
public enum SocketBuffers {
  RECEIVE(8, 33, "net.core.rmem_max"),
  SEND(7, 32, "net.core.wmem_max");

  /** The most that a socket of meshd requests, in bytes: those of VXLAN and published UDP ports. */
  public static final int LARGEST = 4 << 20;

  private static final int SOL_SOCKET = 1;

  private final int option;
  private final int forcedOption;
  private final String limit;

  SocketBuffers(int option, int forcedOption, String limit) {
    this.option = option;
    this.forcedOption = forcedOption;
    this.limit = limit;
  }

  /** The name of the kernel's limit, for sysctl(8). */
  public String limit() {
    return limit;
  }

  public void set(int fd, int bytes) {
    if (Libc.setsockopt(fd, SOL_SOCKET, forcedOption, bytes) < 0) {
      Libc.setsockopt(fd, SOL_SOCKET, option, bytes);
    }
  }

  /** How many of these bytes a socket of this process gets. */
  public int granted(int bytes) throws IOException {
    int fd = UdpSocket.open(Libc.AF_INET);
    try (Arena arena = Arena.ofConfined()) {
      set(fd, bytes);
      MemorySegment value = arena.allocate(JAVA_INT);
      MemorySegment length = arena.allocateFrom(JAVA_INT, Integer.BYTES);
      Errno.check(
          Libc.getsockopt(fd, SOL_SOCKET, option, value.address(), length.address()),
          "cannot read the size of a socket buffer");
      return value.get(JAVA_INT, 0) / 2; // the kernel doubles it for its own overhead
    } finally {
      Libc.close(fd);
    }
  }
}
