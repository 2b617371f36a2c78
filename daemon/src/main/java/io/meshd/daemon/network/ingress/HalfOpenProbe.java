package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.SocketAddress;
import io.meshd.dataplane.sys.socket.SocketOverruns;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ref.Reference;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a TCP port responds to a SYN, without completing the handshake: the blocking form of
 * {@link SynProbe}. A server must not see a check of its published port. MariaDB, for example,
 * blocks an address after 100 connections that end before the login.
 */
public final class HalfOpenProbe {
  private static final long LONGEST_PAUSE_MILLIS = 64;

  private HalfOpenProbe() {}

  /**
   * Returns when the port has responded with SYN+ACK.
   *
   * @param netns null for the daemon's own
   * @throws ConnectException if the port refuses
   * @throws SocketTimeoutException if nothing responds within the limit
   */
  public static void probe(@Nullable Path netns, String ip, int port, Duration limit)
      throws IOException {
    probe(netns, null, ip, port, limit);
  }

  /** {@code source}: any address whose replies reach the namespace; null for the route's. */
  public static void probe(
      @Nullable Path netns, @Nullable String source, String ip, int port, Duration limit)
      throws IOException {
    SocketAddress from =
        source == null ? null : new SocketAddress(InetAddress.ofLiteral(source), 0);
    SocketAddress address = new SocketAddress(InetAddress.ofLiteral(ip), port);
    BackendSocket socket =
        netns == null
            ? connect(from, address)
            : NetworkNamespaces.call(netns, () -> connect(from, address));
    try {
      check(socket.errno());
      await(socket.fd(), limit);
    } finally {
      if (socket.fd() >= 0) {
        SocketTuning.reset(socket.fd());
      }
      Reference.reachabilityFence(address);
    }
  }

  private static BackendSocket connect(@Nullable SocketAddress from, SocketAddress address) {
    return BackendSocket.connect(BackendSocket.Kind.TCP_PROBE, from, address, null);
  }

  /** The dropped SYN+ACK raises no event, so this polls. */
  private static void await(int fd, Duration limit) throws IOException {
    long end = System.nanoTime() + limit.toNanos();
    for (long pause = 1; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS)) {
      boolean late = System.nanoTime() - end >= 0;
      boolean responded = SocketOverruns.hasDropped(fd) || !SocketTuning.awaitsSynAck(fd);
      check(SocketTuning.takeError(fd));
      if (responded) {
        return;
      }
      if (late) {
        throw new SocketTimeoutException("no response within " + limit.toSeconds() + " s");
      }
      try {
        Thread.sleep(pause);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while probing a port");
      }
    }
  }

  private static void check(int errno) throws IOException {
    if (errno == Errno.ECONNREFUSED) {
      throw new ConnectException(Libc.strerror(errno));
    }
    if (errno != 0) {
      throw new IOException(Libc.strerror(errno));
    }
  }
}
