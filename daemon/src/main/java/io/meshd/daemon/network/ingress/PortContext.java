package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.ClientAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** The state of a published TCP port that its connections share across loops. */
final class PortContext {
  /**
   * How long after the last sign of a backend a client may wait for another. While a service is
   * updated, this node may hear of the old task's end before it hears that the new one is ready.
   */
  static final long SUCCESSOR_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final BackendPool pool;
  private final AllowList allowList;
  private final Preservation preservation;
  private final AtomicInteger open = new AtomicInteger();
  private final LongAdder total = new LongAdder();
  private final ByteCounter traffic = new ByteCounter();
  private final ConnectionShares limiter;
  private final BackendLimits limits;
  private final Shortage shortage;
  private volatile Runnable onRefused = () -> {};
  private volatile ClientAddress clientAddress = ClientAddress.SNAT;
  private volatile String name = "";
  private volatile String service = "";

  /** When a backend last accepted a connection, or the last one left. */
  private volatile long backendSeenNanos;

  private volatile boolean wantsTasks;

  /** {@code limiter}: shared by all published ports. */
  PortContext(
      ConnectionShares limiter,
      BackendPool pool,
      AllowList allowList,
      Preservation preservation,
      BackendLimits limits,
      Shortage shortage) {
    this.shortage = shortage;
    this.pool = pool;
    this.allowList = allowList;
    this.limiter = limiter;
    this.preservation = preservation;
    this.limits = limits;
    backendSeenNanos = System.nanoTime() - limits.successorNanos();
  }

  /** For a resumed connection whose port is no longer published for its service. */
  static PortContext unpublished(
      ConnectionShares limiter, BackendLimits limits, String name, String service) {
    PortContext port =
        new PortContext(
            limiter,
            new BackendPool(),
            new AllowList(),
            new Preservation(),
            limits,
            new Shortage());
    port.name = name;
    port.service = service;
    return port;
  }

  BackendLimits limits() {
    return limits;
  }

  /** {@code refused}: run when all backends have refused a client. */
  void use(IngressPort port, Runnable refused) {
    onRefused = refused;
    name = BindError.portLabel(port);
    service = port.serviceName();
    clientAddress = port.clientAddress();
    preservation.apply(port);
    wantsTasks = port.wantsTasks();
    boolean hadBackend = pool.size() > 0;
    pool.replace(port.backends(), port.balancing());
    if (hadBackend && pool.size() == 0) {
      seeBackend();
    }
  }

  /** Notes that no backend has taken a connection; {@code errno}: of its last attempt. */
  void allFailed(int errno) {
    if (BackendHealth.isRefusal(errno)) {
      onRefused.run();
    } else {
      shortage.failed(Shortage.resourceOf(errno), System.nanoTime());
    }
  }

  /** Notes that a backend has accepted a connection. */
  void connected() {
    seeBackend();
    shortage.succeeded();
  }

  /** Notes a sign of a backend: it accepted a connection, or it was there until now. */
  void seeBackend() {
    backendSeenNanos = System.nanoTime();
  }

  /** Whether another backend is to be expected soon, although none takes a connection now. */
  boolean expectsBackend() {
    return wantsTasks && System.nanoTime() - backendSeenNanos < limits.successorNanos();
  }

  /** Such as 8080/tcp. */
  String name() {
    return name;
  }

  String service() {
    return service;
  }

  /** Which client address the task sees. */
  ClientAddress clientAddress() {
    return clientAddress;
  }

  Preservation preservation() {
    return preservation;
  }

  BackendPool pool() {
    return pool;
  }

  boolean admits(Client client) {
    return allowList.admits(client);
  }

  /** Counts in a connection of the previous daemon, even beyond the limit. */
  void resume(Client client) {
    limiter.replace(client.limitKey());
    open.incrementAndGet();
    total.increment();
  }

  /** Counts a connection in, or returns why it is refused. */
  @Nullable IngressCounter enter(Client client) {
    if (!admits(client)) {
      allowList.refused.add(client.address());
      return IngressCounter.FAILED_NOT_ALLOWED;
    }
    IngressCounter refusal = limiter.enter(client.limitKey());
    if (refusal == null) {
      open.incrementAndGet();
      total.increment();
    } else if (refusal == IngressCounter.FAILED_LIMIT) {
      shortage.failed(Shortage.CAPACITY, System.nanoTime());
    }
    return refusal;
  }

  // Each published port has one instance, and its fields change.
  @SuppressWarnings("ReferenceEquality")
  boolean isSame(PortContext other) {
    return this == other;
  }

  void leave(Client client) {
    open.decrementAndGet();
    limiter.leave(client.limitKey());
  }

  ByteCounter traffic() {
    return traffic;
  }

  PortStatus.Usage usage() {
    return new PortStatus.Usage(open.get(), total.sum(), traffic.received(), traffic.sent());
  }
}
