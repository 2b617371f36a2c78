package io.meshd.daemon.network.ingress;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.SocketAddress;
import io.meshd.dataplane.sys.socket.TransparentBind;
import java.lang.ref.Reference;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A new non-blocking socket to a backend, in the calling thread's network namespace.
 *
 * @param fd negative if there is no socket; otherwise the caller closes it, also after an error
 * @param errno of socket, bind or connect; 0 if it is connected or connecting
 * @param source null for the node's own address
 * @param fallback why a port that preserves addresses did not use the client's, or null
 */
record BackendSocket(int fd, int errno, @Nullable InetAddress source, @Nullable Fallback fallback) {
  enum Kind {
    TCP,
    /** The handshake's last packet waits for the first bytes. */
    TCP_WITH_DATA,
    /** The handshake never completes; see {@link SynProbe}. */
    TCP_PROBE,
    UDP
  }

  /** Connects from the node's address for this backend. */
  static BackendSocket connect(Kind kind, BackendHealth backend, @Nullable Fallback fallback) {
    return connect(kind, backend.source(), backend.address(), fallback);
  }

  /** {@code own}: an address of the node, or null for the one that the route has. */
  static BackendSocket connect(
      Kind kind, @Nullable SocketAddress own, SocketAddress to, @Nullable Fallback fallback) {
    int fd = open(kind, to);
    int result = fd < 0 || own == null ? fd : bind(fd, kind, own, 0, 0);
    return new BackendSocket(fd, result < 0 ? -result : start(fd, kind, to), null, fallback);
  }

  /** Connects from a client's address, or a stand-in. */
  static BackendSocket connect(
      Kind kind, InetAddress address, SourcePlan.Source from, @Nullable Fallback fallback) {
    int fd = open(kind, from.target());
    int result =
        fd < 0
            ? fd
            : bind(fd, kind, new SocketAddress(address, 0), from.firstPort(), from.lastPort());
    return new BackendSocket(
        fd, result < 0 ? -result : start(fd, kind, from.target()), address, fallback);
  }

  private static int open(Kind kind, SocketAddress to) {
    int type = kind == Kind.UDP ? Libc.SOCK_DGRAM : Libc.SOCK_STREAM;
    return Libc.socket(to.family(), type | Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC, 0);
  }

  private static int bind(int fd, Kind kind, SocketAddress name, int firstPort, int lastPort) {
    try {
      return kind == Kind.UDP
          ? TransparentBind.bindUdp(fd, name, firstPort, lastPort)
          : TransparentBind.bindTcp(fd, name, firstPort, lastPort);
    } finally {
      Reference.reachabilityFence(name);
    }
  }

  /** Returns the errno, or 0 if the socket is connected or connecting. */
  private static int start(int fd, Kind kind, SocketAddress to) {
    if (kind == Kind.TCP_WITH_DATA) {
      SocketTuning.disableQuickAck(fd);
    } else if (kind == Kind.TCP_PROBE) {
      SocketTuning.dropSynAck(fd);
    }
    int result = Libc.connect(fd, to.address(), to.length());
    return result == -Errno.EINPROGRESS ? 0 : -result;
  }
}
