package io.meshd.daemon.network.ingress;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.SocketAddress;
import io.meshd.dataplane.sys.socket.TransparentBind;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A new non-blocking socket to a backend, in the calling thread's network namespace.
 *
 * @param fd negative if there is no socket; otherwise the caller closes it, also after an error
 * @param errno of socket, bind or connect; 0 if it is connected or connecting
 * @param source null for the node's overlay address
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

  /** Connects from the node's overlay address. */
  static BackendSocket connect(Kind kind, SocketAddress target) {
    return connect(kind, new SourcePlan.Source(null, 0, 0, target), null);
  }

  static BackendSocket connect(Kind kind, SourcePlan.Source from, @Nullable Fallback fallback) {
    SocketAddress to = from.target();
    int type = kind == Kind.UDP ? Libc.SOCK_DGRAM : Libc.SOCK_STREAM;
    int fd = Libc.socket(to.family(), type | Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC, 0);
    int result = fd < 0 ? fd : bind(fd, kind, from);
    if (result >= 0) {
      if (kind == Kind.TCP_WITH_DATA) {
        SocketTuning.disableQuickAck(fd);
      } else if (kind == Kind.TCP_PROBE) {
        SocketTuning.dropSynAck(fd);
      }
      result = Libc.connect(fd, to.address(), to.length());
    }
    return new BackendSocket(
        fd, result == -Errno.EINPROGRESS ? 0 : -result, from.address(), fallback);
  }

  private static int bind(int fd, Kind kind, SourcePlan.Source from) {
    InetAddress address = from.address();
    if (address == null) {
      return 0;
    }
    SocketAddress name = new SocketAddress(address, 0);
    return kind == Kind.UDP
        ? TransparentBind.bindUdp(fd, name, from.firstPort(), from.lastPort())
        : TransparentBind.bindTcp(fd, name, from.firstPort(), from.lastPort());
  }
}
