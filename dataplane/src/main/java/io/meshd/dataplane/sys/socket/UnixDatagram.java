package io.meshd.dataplane.sys.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * Sends datagrams to a unix socket (unix(7)), which the JDK cannot do. Each datagram gets a new
 * socket, because the receiver may have restarted since the last one.
 */
public final class UnixDatagram {
  /** In struct sockaddr_un: the family, then up to 108 bytes of name. */
  private static final int NAME_OFFSET = 2;

  private static final int NAME_SIZE = 108;

  private UnixDatagram() {}

  /**
   * Sends a datagram, and fails instead of waiting if the receiver's queue is full.
   *
   * @param address an absolute path, or {@code @} and an abstract name
   * @throws IOException with the address in its text
   */
  public static void send(String address, byte[] datagram) throws IOException {
    byte[] name = address.getBytes(StandardCharsets.UTF_8);
    // A path ends with a zero byte; an abstract name begins with one and ends where its length
    // says.
    boolean isAbstract = address.startsWith("@");
    if (name.length < 2 || name.length >= NAME_SIZE || !(isAbstract || address.startsWith("/"))) {
      throw new IOException("not the address of a unix socket: " + address);
    }
    int fd =
        Errno.check(
            Libc.socket(Libc.AF_UNIX, Libc.SOCK_DGRAM | Libc.SOCK_CLOEXEC | Libc.SOCK_NONBLOCK, 0),
            "cannot create a unix socket");
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment to = arena.allocate(NAME_OFFSET + NAME_SIZE, 8);
      to.set(JAVA_SHORT, 0, (short) Libc.AF_UNIX);
      MemorySegment.copy(name, 0, to, JAVA_BYTE, NAME_OFFSET, name.length);
      if (isAbstract) {
        to.set(JAVA_BYTE, NAME_OFFSET, (byte) 0);
      }
      int length = NAME_OFFSET + name.length + (isAbstract ? 0 : 1);
      Errno.check(Libc.connect(fd, to.address(), length), "cannot connect to " + address);
      MemorySegment bytes = arena.allocateFrom(JAVA_BYTE, datagram);
      long sent = Libc.send(fd, bytes.address(), datagram.length, Libc.MSG_NOSIGNAL);
      Errno.check((int) sent, "cannot send to " + address);
    } finally {
      Libc.close(fd);
    }
  }
}
