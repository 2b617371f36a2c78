package io.meshd.daemon.network.ingress;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.daemon.host.socket.TcpInfo;
import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import org.jspecify.annotations.Nullable;

/**
 * For each direction of a connection, the bytes that were read from one socket minus those that
 * were written to the other, as the kernel counts them.
 *
 * <p>Whenever the proxy holds no bytes, a connection has the same offsets. They are not zero,
 * because a SYN and a PROXY header count too. So if they differ after a crash, bytes were lost or
 * would be repeated.
 */
record ByteOffsets(long toBackend, long toClient) {
  private static final int POLLPRI = 2;

  /** A reading is void if a segment arrives during it. */
  private static final int READINGS = 16;

  private record Totals(long read, long written) {}

  /**
   * Asks the kernel. Nobody may read or write the sockets meanwhile.
   *
   * @return null in doubt, and unless both sockets are established: the kernel reports a reset only
   *     once, and then it reads like an orderly end
   */
  static @Nullable ByteOffsets of(int clientFd, int backendFd) {
    try (Arena arena = Arena.ofConfined()) {
      Totals client = totals(clientFd, arena);
      Totals backend = totals(backendFd, arena);
      return client == null || backend == null
          ? null
          : new ByteOffsets(client.read - backend.written, backend.read - client.written);
    }
  }

  /** The offsets once the proxy has written the bytes that it holds. */
  ByteOffsets without(int heldForBackend, int heldForClient) {
    return new ByteOffsets(toBackend - heldForBackend, toClient - heldForClient);
  }

  private static @Nullable Totals totals(int fd, Arena arena) {
    for (int i = 0; i < READINGS; i++) {
      TcpInfo before = TcpInfo.of(fd);
      int unread = SocketBuffers.unread(fd);
      if (unread < 0 || hasUrgentData(fd, arena)) {
        return null;
      }
      int unacknowledged = SocketTuning.unacknowledged(fd);
      TcpInfo after = TcpInfo.of(fd);
      if (!after.isEstablished()) {
        return null;
      }
      long received = after.bytesReceived();
      long acknowledged = after.bytesAcknowledged();
      if (received == before.bytesReceived() && acknowledged == before.bytesAcknowledged()) {
        return new Totals(received - unread, acknowledged + unacknowledged);
      }
    }
    return null;
  }

  /** SIOCINQ counts only up to the urgent mark. */
  private static boolean hasUrgentData(int fd, Arena arena) {
    return Libc.poll(arena.allocateFrom(JAVA_INT, fd, POLLPRI), 1, 0) != 0;
  }
}
