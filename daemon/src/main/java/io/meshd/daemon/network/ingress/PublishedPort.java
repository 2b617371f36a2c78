package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.network.ingress.BindError.Clients;
import io.meshd.ipam.Ipv6;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One published port on this node. It stays bound, and answers while there is a ready backend. All
 * methods are called by the host thread only.
 */
abstract sealed class PublishedPort permits TcpPort, UdpPort {
  final Logger log = LoggerFactory.getLogger(getClass());

  final ProxyLoops loops;
  final SocketKeeper keeper;
  final InetAddress main;
  final BackendPool pool = new BackendPool();
  final PortHealth health = new PortHealth(pool);
  final AllowList allowList = new AllowList();
  final Preservation preservation;
  IngressPort desired;
  private @Nullable BindError error;

  /** The addresses that {@link #error} names. */
  private Set<String> reported = Set.of();

  /** The {@link #reported} addresses that no program has at the moment. */
  private Set<String> reportedFree = Set.of();

  /** {@code main}: the address that this node advertises. */
  PublishedPort(IngressPort desired, ProxyLoops loops, SocketKeeper keeper, InetAddress main) {
    this.desired = desired;
    this.loops = loops;
    this.keeper = keeper;
    this.main = main;
    preservation = loops.counters().preservation(desired);
  }

  /** Changes the sockets to match. */
  final void apply(IngressPort wanted) {
    desired = wanted;
    if (allowList.replace(wanted.allow())) {
      endUnlisted();
    }
    BindError next;
    try {
      update();
      next = partialError();
    } catch (IOException e) {
      loops.counters().count(IngressCounter.BIND_FAILED);
      next = BindError.of(wanted, e);
      reported = Set.of();
    }
    if (next == null && error != null) {
      log.info(
          "published port {} is available again and is now bound", BindError.portLabel(wanted));
    } else if (next != null && !next.equals(error)) {
      log.warn("service {}: {}", wanted.serviceName(), next.message());
    }
    error = next;
    health.follow(wanted.preserving());
    health.set(BindError.portLabel(wanted), next, lacksServer());
  }

  /** Names the holders of single addresses; looks for them only when something has changed. */
  private @Nullable BindError partialError() {
    Set<String> taken = addresses().taken();
    Set<String> free = addresses().leftFree();
    BindError last = error;
    if (taken.isEmpty()) {
      return null;
    }
    if (last == null
        || !taken.equals(reported)
        || !free.equals(reportedFree)
        || !last.serviceName().equals(desired.serviceName())) {
      reported = taken;
      reportedFree = free;
      return BindError.onAddresses(desired, taken, free, main);
    }
    return last;
  }

  /** The addresses on which this port is held. */
  abstract PortAddresses<?> addresses();

  /** Ends the connections or sessions of clients that are not on {@link #allowList}. */
  abstract void endUnlisted();

  /** Changes the sockets to match {@link #desired}. */
  abstract void update() throws IOException;

  /** Tries again to bind what failed, and does what had to wait. */
  final void retry() {
    if (error != null || isWaiting() || addresses().isDivided()) {
      apply(desired);
    }
  }

  /** Whether every task refuses on all TCP ports of the service. */
  boolean lacksServer() {
    return false;
  }

  /** Whether {@link #update} has left something for later. */
  boolean isWaiting() {
    return false;
  }

  final @Nullable BindError error() {
    return error;
  }

  /** Whether clients that ask this node's main address for the port come to meshd. */
  final boolean isBound() {
    return error == null || error.clients() != Clients.ALL;
  }

  /** Whether {@link #retry} has nothing to do that clients wait for. */
  final boolean isSettled() {
    return !isWaiting() && (error == null || error.clients().mainAnswers());
  }

  /** Why clients of this address are not answered; null if they are. */
  private @Nullable BindError errorOn(InetAddress asked) {
    BindError last = error;
    boolean answered =
        last == null || (last.clients().mainAnswers() && !reported.contains(Ipv6.textOf(asked)));
    return answered ? null : last;
  }

  final PortStatus status(Predicate<String> cutOff) {
    return new PortStatus(
        BindError.portLabel(desired),
        desired.serviceName(),
        usage(),
        pool.statuses(),
        isBound(),
        desired.wantsTasks(),
        health.verdict(cutOff, System.nanoTime()).problem());
  }

  abstract PortStatus.Usage usage();

  /** What would happen to a new connection. */
  final PortDryRun tryConnection(InetAddress client, InetAddress asked, Predicate<String> cutOff) {
    PortProblem problem = health.verdict(cutOff, System.nanoTime()).problem();
    return PortDryRun.of(
        desired, errorOn(asked), problem, pool, preservation, client, hash(client), asked);
  }

  /** The client's hash, which picks its backend. */
  abstract long hash(InetAddress client);

  /** Visits UDP sessions; TCP connections belong to their loops. */
  void forEachSession(Consumer<ConnectionInfo> visitor) {}

  /** Refuses new TCP connections, for good; keeps the port bound. */
  void refuse() {}

  /** Accepts no more, for good; new connections and datagrams wait for the next process. */
  abstract void pause();

  /** Gives up UDP sessions after {@link #pause}; TCP connections belong to their loops. */
  void handOver(HandoverWriter to) {}

  /**
   * Closes this process's descriptors after {@link #pause}; kept sockets stay open for the next
   * process.
   */
  abstract void release();

  /** Frees the port. Established connections go on. */
  abstract void unpublish();
}
