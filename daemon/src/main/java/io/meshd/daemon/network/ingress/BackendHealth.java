package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.dataplane.sys.socket.SocketAddress;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The balancer's view of one backend: open connections and recent failures.
 *
 * <p>A failed backend is ejected while another one can take the connection: for 0.5 s after the
 * first failure, doubling to 8 s. A success ends this at once. Failures while the backend is
 * ejected, from connections that began earlier, do not add up. The last backend left is always
 * tried.
 */
final class BackendHealth {
  private static final long FIRST_EJECTION_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int MAX_DOUBLINGS = 4;

  private static final long IPV4_ONLY_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Slow start gives a backend that has just become ready this part of its full share. */
  private static final double INITIAL_SHARE = 0.1;

  private final SocketAddress address;
  private final @Nullable SocketAddress ipv6;
  private final long knownSinceNanos;
  private final AtomicInteger openConnections = new AtomicInteger();
  private final LongAdder begun = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final ByteCounter traffic = new ByteCounter();
  private volatile Backend backend;
  private volatile int failuresInRow;
  private volatile long ejectedUntilNanos;
  private volatile long ipv4OnlyUntilNanos = System.nanoTime();
  private volatile boolean hasAcceptedIpv6;

  BackendHealth(Backend backend, long nowNanos) {
    this.backend = backend;
    this.address = new SocketAddress(InetAddress.ofLiteral(backend.address()), backend.port());
    String ipv6Address = backend.ipv6();
    this.ipv6 =
        ipv6Address == null
            ? null
            : new SocketAddress(InetAddress.ofLiteral(ipv6Address), backend.port());
    this.knownSinceNanos = nowNanos;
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
    backend = same;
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

  /** If so, a timeout over IPv6 is a fault of the path, and says nothing about the listener. */
  boolean hasAcceptedIpv6() {
    return hasAcceptedIpv6;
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
    if (failuresInRow != 0) {
      reset();
    }
  }

  private synchronized void reset() {
    failuresInRow = 0;
  }

  /**
   * Counts a failure.
   *
   * @return whether the backend is ejected from now on, and was not before
   */
  synchronized boolean failed(long nowNanos) {
    failed.increment();
    if (ejected(nowNanos)) {
      return false;
    }
    int failures = failuresInRow;
    ejectedUntilNanos = nowNanos + (FIRST_EJECTION_NANOS << Math.min(failures, MAX_DOUBLINGS));
    failuresInRow = failures + 1;
    return true;
  }

  boolean ejected(long nowNanos) {
    return failuresInRow != 0 && nowNanos - ejectedUntilNanos < 0;
  }

  /**
   * The part of its full share that slow start gives this backend; grows linearly from 0.1 to 1.
   * The age is what the backend's node reports or how long this node knows the backend, whichever
   * is more, so a clock that runs fast costs at most one slow start.
   */
  double slowStartShare(long slowStartNanos, long nowNanos, long nowMillis) {
    if (slowStartNanos <= 0) {
      return 1;
    }
    long byClock = TimeUnit.MILLISECONDS.toNanos(nowMillis - backend.readySinceMillis());
    long age = Math.max(byClock, nowNanos - knownSinceNanos);
    return Math.clamp((double) age / slowStartNanos, INITIAL_SHARE, 1);
  }
}
