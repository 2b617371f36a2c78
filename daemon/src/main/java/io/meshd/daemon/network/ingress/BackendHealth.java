package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.dataplane.lb.Ejection;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.socket.SocketAddress;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The balancer's view of one backend: open connections and recent failures.
 *
 * <p>A failed backend is {@linkplain Ejection ejected} while another one can take the connection.
 * The last backend left is always tried.
 */
final class BackendHealth {

  private static final long IPV4_ONLY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final SocketAddress address;
  private final @Nullable SocketAddress ipv6;
  private final AtomicInteger openConnections = new AtomicInteger();
  private final LongAdder begun = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final ByteCounter traffic = new ByteCounter();
  private volatile Backend backend;
  private volatile @Nullable SocketAddress source;
  private final Ejection ejection = new Ejection();
  private volatile int lastErrno;
  private volatile long ipv4OnlyUntilNanos = System.nanoTime();
  private volatile boolean hasAcceptedIpv6;

  /** The first failure of UDP over IPv6 since the last reply. Used on the UDP port's loop only. */
  private @Nullable Long ipv6FailsSinceNanos;

  /** The state of {@link #retryIpv6}. Used on the UDP port's loop only. */
  private Ipv6Retry ipv6Retry = Ipv6Retry.UNUSED;

  private enum Ipv6Retry {
    UNUSED,
    DUE,
    USED
  }

  BackendHealth(Backend backend) {
    this.backend = backend;
    source = socketAddress(backend.source());
    this.address = new SocketAddress(InetAddress.ofLiteral(backend.address()), backend.port());
    String ipv6Address = backend.ipv6();
    this.ipv6 =
        ipv6Address == null
            ? null
            : new SocketAddress(InetAddress.ofLiteral(ipv6Address), backend.port());
  }

  /** Fields that identify a backend; weight and locality may change. */
  record Key(String taskId, String address, @Nullable String ipv6, int port) {
    static Key of(Backend backend) {
      return new Key(backend.taskId(), backend.address(), backend.ipv6(), backend.port());
    }
  }

  Backend backend() {
    return backend;
  }

  /** Replaces the weight and the other fields that may change. */
  void update(Backend same) {
    if (!Objects.equals(same.source(), backend.source())) {
      source = socketAddress(same.source());
    }
    backend = same;
  }

  /** Parses a source address, with any port. */
  static @Nullable SocketAddress socketAddress(@Nullable String source) {
    return source == null ? null : new SocketAddress(InetAddress.ofLiteral(source), 0);
  }

  /** See {@link Backend#source}. */
  @Nullable SocketAddress source() {
    return source;
  }

  SocketAddress address() {
    return address;
  }

  /** The backend's address in the client's IP family; null where it has none. */
  @Nullable SocketAddress addressFor(InetAddress client) {
    if (client instanceof Inet6Address) {
      return System.nanoTime() - ipv4OnlyUntilNanos < 0 ? null : ipv6;
    }
    return address;
  }

  /** The backend refused IPv6, as one does that listens on IPv4 alone: uses IPv4 for a minute. */
  void refusedIpv6() {
    ipv4OnlyUntilNanos = System.nanoTime() + IPV4_ONLY_NANOS;
  }

  void acceptedIpv6() {
    if (!hasAcceptedIpv6) {
      hasAcceptedIpv6 = true;
      ipv4OnlyUntilNanos = System.nanoTime();
    }
  }

  /** If not, the backend may drop IPv6, so a timeout over IPv6 does not eject it. */
  boolean hasAcceptedIpv6() {
    return hasAcceptedIpv6;
  }

  /** A UDP server has replied over IPv6. */
  void repliedOverIpv6() {
    acceptedIpv6();
    ipv6FailsSinceNanos = null;
  }

  /**
   * Notes that a datagram over IPv6 has failed. A server that has replied over IPv6 is probably
   * restarting, and a session that went to IPv4 now would keep its stand-in address. After a minute
   * it counts as one that has come back without IPv6.
   *
   * @return whether the backend may lack IPv6
   */
  boolean datagramFailedOverIpv6(long nowNanos) {
    long since = ipv6FailsSinceNanos == null ? nowNanos : ipv6FailsSinceNanos;
    ipv6FailsSinceNanos = since;
    return !hasAcceptedIpv6 || nowNanos - since >= IPV4_ONLY_NANOS;
  }

  /** The UDP server has stopped, or has not started yet. */
  void wasDown() {
    if (ipv6Retry == Ipv6Retry.USED) {
      ipv6Retry = Ipv6Retry.UNUSED;
    }
  }

  /** New UDP sessions of IPv6 clients go to IPv4. */
  void sessionsFellBack() {
    if (ipv6Retry == Ipv6Retry.UNUSED) {
      ipv6Retry = Ipv6Retry.DUE;
    }
  }

  boolean isIpv6RetryDue() {
    return ipv6Retry == Ipv6Retry.DUE;
  }

  /**
   * Ends the fallback to IPv4, because the UDP server is up now and may have refused IPv6 while it
   * was down. A server without IPv6 loses a datagram by that, so it happens once for each start.
   */
  void retryIpv6(long nowNanos) {
    ipv6Retry = Ipv6Retry.USED;
    ipv4OnlyUntilNanos = nowNanos;
  }

  /** Connections open or being opened. */
  int openConnections() {
    return openConnections.get();
  }

  void opened() {
    openConnections.incrementAndGet();
    begun.increment();
  }

  ByteCounter traffic() {
    return traffic;
  }

  PortStatus.BackendStats status(boolean ejected) {
    return new PortStatus.BackendStats(
        backend.taskId(),
        new PortStatus.Usage(openConnections(), begun.sum(), traffic.received(), traffic.sent()),
        failed.sum(),
        ejected);
  }

  void closed() {
    openConnections.decrementAndGet();
  }

  void answered() {
    ejection.connected();
  }

  /**
   * Counts an attempt that has failed.
   *
   * @return whether the backend is ejected from now on, and was not before
   */
  boolean failed(int errno, long nowNanos) {
    failed.increment();
    lastErrno = errno;
    if (errno == Errno.ECONNREFUSED) {
      ipv4OnlyUntilNanos = nowNanos; // it refuses IPv4 too, as while its server restarts
    }
    return ejection.failed(millis(nowNanos));
  }

  /** Notes an attempt that goes on, but has had no response for long. */
  void hangs(long nowNanos) {
    lastErrno = Errno.ETIMEDOUT;
    var _ = ejection.failed(millis(nowNanos));
  }

  boolean ejected(long nowNanos) {
    return ejection.isEjected(millis(nowNanos));
  }

  /** The errno with which all attempts have been failing for some seconds, or 0. */
  int persistentError(long nowNanos) {
    return ejection.keepsFailing(millis(nowNanos)) ? lastErrno : 0;
  }

  static boolean isRefusal(int errno) {
    return errno == Errno.ECONNREFUSED || errno == Errno.ECONNRESET;
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }
}
