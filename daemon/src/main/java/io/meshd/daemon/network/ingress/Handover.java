package io.meshd.daemon.network.ingress;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.daemon.network.ingress.IngressPort.Backend;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The open connections and UDP sessions that a daemon leaves to the next one.
 *
 * <p>Theory of operation. The old daemon stops relaying, and gives the SocketKeeper's holder every
 * socket, a pipe for each direction with unsent bytes, and a memory file with this record as JSON
 * ({@link HandoverWriter}). Payload stays in the kernel's sockets and pipes. The kernel goes on
 * acknowledging until its buffers are full, so both peers notice only a pause. The next daemon
 * resumes them when it knows its ports ({@link HandoverReader}).
 *
 * <p>For a crash, {@link HeldConnections} keeps such a record in advance.
 *
 * <p>TCP sockets are handed over with a linger time of zero. So they are reset by whoever closes
 * them last without resuming them: the holder that waited in vain, or a daemon that does not know
 * this format.
 *
 * <p>Format. The names of the components here, in {@link Client} and in {@link Backend} are the
 * format, and {@link #RECORD} has its number. Readers ignore unknown fields; any other change needs
 * a new number, and a reader for the previous one. Descriptors have the writer's numbers. Times are
 * those of {@link System#nanoTime}, which all processes share (CLOCK_MONOTONIC).
 *
 * @param descriptors how many belong to the connections and sessions
 */
record Handover(int descriptors, List<Connection> connections, List<Session> sessions) {
  /** Begins the names in the keeper, in every format; a descriptor's number follows. */
  static final String PREFIX = "handover\t";

  /** Name of the memory file. */
  static final String RECORD = PREFIX + "format 1";

  /** Stands for no descriptor. */
  static final int NONE = -1;

  enum Phase {
    /** No backend was tried, and nothing was read from the client. */
    NEW,
    /** No backend has got a byte; the next daemon picks one again. */
    CONNECTING,
    OPEN,
    /** The backend was reset, and its last bytes are on their way. */
    DRAINING_TO_CLIENT,
    DRAINING_TO_BACKEND
  }

  /**
   * A {@link ProxiedConnection}.
   *
   * @param port such as 8080/tcp
   * @param upstream null while connecting
   * @param offsets set if the writer went on relaying; the connection is intact only if it still
   *     has them
   */
  record Connection(
      String port,
      String service,
      Client client,
      long begunNanos,
      Phase phase,
      boolean preserved,
      boolean proxyHeaderDue,
      @Nullable Upstream upstream,
      Relay toBackend,
      Relay toClient,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable ByteOffsets offsets) {}

  record Upstream(int fd, Backend backend) {}

  /**
   * A {@link StreamRelay}.
   *
   * @param unsent bytes in the pipe; with 0 there is no pipe
   * @param writeFailed whether the receiver's socket has reported its error already
   */
  record Relay(
      int unsent,
      int pipeOut,
      int pipeIn,
      boolean endRead,
      boolean endPassed,
      boolean writeFailed) {
    static final Relay EMPTY = new Relay(0, NONE, NONE, false, false, false);
  }

  /**
   * A {@link UdpSession}.
   *
   * @param listener name of the port's socket in the keeper
   * @param peer of {@code DatagramPeer.toList}
   * @param preserving whether the port preserved clients' addresses
   */
  record Session(
      String listener,
      List<Long> peer,
      Upstream upstream,
      boolean ipv6,
      boolean preserving,
      long begunNanos,
      long lastSeenNanos,
      boolean answered,
      boolean conversation,
      boolean retired) {}
}
