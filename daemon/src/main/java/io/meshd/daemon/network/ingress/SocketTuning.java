package io.meshd.daemon.network.ingress;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.daemon.host.socket.TcpInfo;
import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Options of the proxy's sockets. If one cannot be set, the proxy is slower but still correct.
 *
 * <p>Keep-alive finds peers that vanished: after 120 s of silence, 4 probes 15 s apart. It never
 * ends a connection whose peer is alive, however long that is idle. It does not run while bytes are
 * undelivered; then {@link Side#hasVanished} finds them.
 */
final class SocketTuning {
  private static final int KEEP_IDLE_SECONDS = 120;
  private static final int KEEP_INTERVAL_SECONDS = 15;
  private static final int KEEP_PROBES = 4;

  private static final int SOL_SOCKET = 1;
  private static final int SO_ERROR = 4;
  private static final int SO_KEEPALIVE = 9;
  private static final int SO_LINGER = 13;
  private static final int SO_ATTACH_FILTER = 26;
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_NODELAY = 1;
  private static final int TCP_KEEPIDLE = 4;
  private static final int TCP_KEEPINTVL = 5;
  private static final int TCP_KEEPCNT = 6;
  private static final int TCP_QUICKACK = 12;
  private static final long SIOCOUTQ = 0x5411;

  private static final MemorySegment ONE = Arena.global().allocateFrom(JAVA_INT, 1);

  /** struct linger: on, for 0 seconds. */
  private static final MemorySegment NO_LINGER = Arena.global().allocateFrom(JAVA_INT, 1, 0);

  private static final MemorySegment LINGER_OFF = Arena.global().allocateFrom(JAVA_INT, 0, 0);

  /** A struct sockaddr of the family AF_UNSPEC. */
  private static final MemorySegment NO_ADDRESS = Arena.global().allocate(16);

  /** Classic BPF (linux/filter.h), whose offset 0 is the TCP header. */
  private static final MemorySegment SYN_FILTER =
      Arena.global()
          .allocateFrom(
              JAVA_LONG,
              0x0000_000d_00_00_0030L, // load the byte with the flags
              0x0000_0002_01_00_0045L, // skip one instruction unless SYN is set
              0x0000_0000_00_00_0006L, // drop
              0xffff_ffff_00_00_0006L); // accept

  /** struct sock_fprog. */
  private static final MemorySegment SYN_FILTER_PROGRAM =
      Arena.global()
          .allocateFrom(JAVA_LONG, SYN_FILTER.byteSize() / Long.BYTES, SYN_FILTER.address());

  private SocketTuning() {}

  /** Sets what accepted sockets inherit, which saves system calls for each connection. */
  static void tuneListener(int fd) {
    noDelay(fd);
    keepAlive(fd);
  }

  static void keepAlive(int fd) {
    Libc.setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, ONE.address(), 4);
    Libc.setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEP_IDLE_SECONDS);
    Libc.setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEP_INTERVAL_SECONDS);
    Libc.setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, KEEP_PROBES);
  }

  static void noDelay(int fd) {
    Libc.setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, ONE.address(), 4);
  }

  /**
   * Disables quick ACKs before a connect that is followed by data at once. The data then carries
   * the handshake's last acknowledgement (tcp(7), TCP_QUICKACK), so the backend accepts and reads
   * in one wakeup.
   */
  static void disableQuickAck(int fd) {
    Libc.setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, 0);
  }

  /** Drops the peer's SYN+ACK, so that a connect can be refused, but never completes. */
  static void dropSynAck(int fd) {
    Libc.setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, SYN_FILTER_PROGRAM.address(), 16);
  }

  /** Closes with RST, so that the peer does not take this for an orderly end. */
  static void reset(int fd) {
    resetOnClose(fd, true);
    Libc.close(fd);
  }

  /** Sends RST now, even if another process has the socket too. False: only the last close will. */
  static boolean disconnect(int fd) {
    return Libc.connect(fd, NO_ADDRESS.address(), (int) NO_ADDRESS.byteSize()) == 0;
  }

  static boolean resetsOnClose(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocateFrom(JAVA_INT, 0, 0, 8);
      Libc.getsockopt(fd, SOL_SOCKET, SO_LINGER, value.address(), value.address() + 8);
      return value.get(JAVA_INT, 0) != 0;
    }
  }

  /**
   * Sets whether the last close, by whichever process, sends RST. Never set it on a listener: an
   * older daemon may take that over, and would reset connections that end cleanly.
   */
  static void resetOnClose(int fd, boolean reset) {
    Libc.setsockopt(fd, SOL_SOCKET, SO_LINGER, (reset ? NO_LINGER : LINGER_OFF).address(), 8);
  }

  /** Whether a connect has had no response yet. */
  static boolean awaitsSynAck(int fd) {
    return TcpInfo.of(fd).awaitsSynAck();
  }

  /** Bytes written that the peer has not acknowledged (SIOCOUTQ, tcp(7)). */
  static int unacknowledged(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocateFrom(JAVA_INT, 0);
      return Libc.ioctl(fd, SIOCOUTQ, value) < 0 ? 0 : value.get(JAVA_INT, 0);
    }
  }

  /** Returns and clears the socket's pending error (SO_ERROR); 0 for none. */
  static int takeError(int fd) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocateFrom(JAVA_INT, 0, 4);
      int result = Libc.getsockopt(fd, SOL_SOCKET, SO_ERROR, value.address(), value.address() + 4);
      return result < 0 ? -result : value.get(JAVA_INT, 0);
    }
  }
}
