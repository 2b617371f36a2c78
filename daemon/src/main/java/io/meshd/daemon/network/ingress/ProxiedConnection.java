package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.epoll.Poller;
import io.meshd.daemon.host.socket.TcpInfo;
import io.meshd.dataplane.sys.EpollEvents;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection and its connection to a backend. Lives on one loop at a time; no other
 * thread touches it.
 *
 * <p>States:
 *
 * <ul>
 *   <li>CONNECTING: tries backends one after the other. A backend that refuses or stays silent
 *       costs an attempt but no data: the client's bytes are held until a backend takes the first.
 *       When the last attempt fails the client is reset, as the kernel would have refused it.
 *   <li>WAITING: no backend takes the connection, but the port {@linkplain
 *       PortContext#expectsBackend expects} another. The next change of its backends leads back to
 *       CONNECTING.
 *   <li>OPEN: two {@link StreamRelay}s carry the bytes. A FIN is passed on after the last byte, and
 *       the other direction goes on. After both FINs both sockets are closed. A side whose peer has
 *       vanished counts as reset after about three minutes.
 *   <li>DRAINING: one side was reset. The bytes that it sent before are on their way to the other
 *       side, whose kernel would discard them if we reset it now. That side is reset when it has
 *       acknowledged them, or after 30 s without progress. So a cut connection never looks like an
 *       orderly end.
 *   <li>OVER: both sockets are closed.
 * </ul>
 *
 * <p>Both sockets have a linger time of zero until the connection ends. So after a crash the kernel
 * resets client and task, unless {@link HeldConnections} has kept them for the next daemon.
 *
 * <p>This file is longer than most because the states depend on each other.
 */
final class ProxiedConnection implements Poller.Ready {
  /** Connect time-out while another backend can be tried; a lost SYN is sent again after 1 s. */
  static final long CONNECT_NANOS = 1_200_000_000L;

  /**
   * Connect time-out for the last backend: five SYNs (0, 1, 3, 7 and 15 s). No other backend can
   * answer, its daemon may be restarting, and a node that is down is known as such long before.
   */
  static final long LAST_CONNECT_NANOS = 30_000_000_000L;

  /** From then on a backend that has not accepted counts as failing; a restart is over sooner. */
  private static final long HANG_NANOS = 5_000_000_000L;

  private static final int MAX_ATTEMPTS = 5;

  /** Limit for {@link State#DRAINING} without an acknowledgement. */
  private static final long DRAIN_NANOS = 30_000_000_000L;

  /** Checks in a row that must find the backend gone, because the news may yet be corrected. */
  private static final int GONE_CHECKS = 4;

  private static final int CLIENT_TAG = 0;

  /** Backend sockets take tags 1 to 3 in turn, to recognise events of earlier attempts. */
  private static final int BACKEND_TAGS = 3;

  private static final int READ_EVENTS = EpollEvents.IN | EpollEvents.RDHUP | EpollEvents.ET;
  private static final int READ_WRITE_EVENTS = READ_EVENTS | EpollEvents.OUT;

  private enum State {
    CONNECTING,
    WAITING,
    OPEN,
    DRAINING,
    OVER
  }

  private ProxyLoop loop;
  private final PortContext port;
  private final Client client;
  private int slot;
  private final Side clientSide;
  private final StreamRelay toBackend;
  private final StreamRelay toClient;
  private State state = State.CONNECTING;
  private List<BackendHealth> tried = List.of();
  private @Nullable BackendHealth backendHealth;
  private @Nullable Side backendSide;

  /** By {@link ProxyLoop#runningNanos} while {@link State#CONNECTING}. */
  private long deadlineNanos;

  /** When this daemon began to connect, by {@link ProxyLoop#runningNanos}. */
  private long connectingSinceNanos;

  private int attempts;

  /** Of the last attempt that failed; 0 once it has been reported to the port. */
  private int lastErrno;

  private boolean hanging;

  /** Version of the pool whose backends were all tried, while {@link State#WAITING}. */
  private int triedPool;

  private boolean proxyHeaderDue;

  /** Whether the backend sees the client's address or a stand-in, which need the reply routes. */
  private boolean preserved;

  private @Nullable Fallback fallback;
  private boolean queued;
  private boolean keptAlive;
  private int goneChecks;
  private long begunNanos;
  private HeldConnections.@Nullable Sockets held;

  /**
   * For {@link State#DRAINING}: the side to drain to, its unacknowledged bytes, and why the
   * connection ends.
   */
  private @Nullable Side drainTarget;

  private int undelivered;
  private IngressCounter endReason = IngressCounter.COMPLETED;

  /** Links of the loop's list of connections. */
  @Nullable ProxiedConnection previous;

  @Nullable ProxiedConnection next;

  private ProxiedConnection(ProxyLoop loop, PortContext port, Client client) {
    this.loop = loop;
    this.port = port;
    this.client = client;
    clientSide = new Side(client.fd(), CLIENT_TAG);
    clientSide.writable = true;
    clientSide.readable = true;
    toBackend = new StreamRelay(this, loop.bytesToBackend);
    toClient = new StreamRelay(this, loop.bytesToClient);
    slot = loop.poller().slot(this);
  }

  /**
   * Starts a client that {@link PortContext#enter} has admitted; on the loop. An exception ends
   * this connection alone.
   */
  static void begin(ProxyLoop loop, PortContext port, Client client) {
    ProxiedConnection connection;
    try {
      connection = new ProxiedConnection(loop, port, client);
    } catch (Throwable e) {
      port.leave(client);
      SocketTuning.reset(client.fd());
      throw e;
    }
    Poller.guard(connection, connection::start);
  }

  private void start() {
    begunNanos = System.nanoTime();
    connectingSinceNanos = loop.runningNanos(begunNanos);
    loop.add(this);
    tryNext();
  }

  /** Continues a connection of the previous daemon; on the loop. */
  static void resume(
      ProxyLoop loop, PortContext port, Handover.Connection handed, HandoverReader from) {
    Client client = handed.client().on(from.take(handed.client().fd()));
    port.resume(client);
    ProxiedConnection connection = new ProxiedConnection(loop, port, client);
    loop.add(connection);
    Poller.guard(connection, () -> connection.resume(handed, from));
  }

  private void resume(Handover.Connection handed, HandoverReader from) {
    begunNanos = handed.begunNanos();
    connectingSinceNanos = loop.runningNanos(System.nanoTime());
    preserved = handed.preserved() && port.preservation().isEnabled();
    proxyHeaderDue = handed.proxyHeaderDue();
    attempts = handed.phase() == Handover.Phase.NEW ? 0 : 1;
    Handover.Upstream upstream = handed.upstream();
    Side side = upstream == null ? null : new Side(from.take(upstream.fd()), 1);
    backendSide = side;
    toBackend.resume(handed.toBackend(), side, from);
    toClient.resume(handed.toClient(), clientSide, from);
    loop.counters().count(IngressCounter.RESUMED);
    if (upstream == null || side == null) {
      port.seeBackend(); // so it waits for one, if none is ready
      tryNext();
      return;
    }
    backendHealth = port.pool().healthOf(upstream.backend());
    backendHealth.opened();
    side.readable = side.writable = side.nagle = side.written = true;
    side.unconfirmed = clientSide.unconfirmed = true;
    toBackend.resumeLimit(clientSide, side);
    toClient.resumeLimit(side, clientSide);
    state = State.OPEN;
    watch(side, READ_EVENTS);
    if (state == State.OPEN) {
      watch(clientSide, READ_EVENTS);
    }
    if (state == State.OPEN && handed.phase() != Handover.Phase.OPEN) {
      wasReset(handed.phase() == Handover.Phase.DRAINING_TO_CLIENT ? side : clientSide);
    }
    pump();
  }

  /** Stops for good, and gives the sockets to {@code to}; on the loop. */
  void handOver(HandoverWriter to) {
    Side side = backendSide;
    Handover.Relay up = toBackend.handOver(side);
    Handover.Relay down = toClient.handOver(clientSide);
    if (up == null || down == null) {
      failed(IngressCounter.FAILED_MEMORY);
      return;
    }
    Handover.Phase phase =
        switch (state) {
          case CONNECTING, WAITING ->
              attempts == 0 ? Handover.Phase.NEW : Handover.Phase.CONNECTING;
          case OPEN -> Handover.Phase.OPEN;
          case DRAINING, OVER ->
              isDrainTarget(CLIENT_TAG)
                  ? Handover.Phase.DRAINING_TO_CLIENT
                  : Handover.Phase.DRAINING_TO_BACKEND;
        };
    Handover.Upstream upstream = null;
    if (side != null && backendHealth != null && state != State.CONNECTING) {
      upstream = new Handover.Upstream(side.fd, backendHealth.backend());
    } else if (side != null) {
      SocketTuning.reset(side.fd);
    }
    state = State.OVER;
    loop.remove(this);
    loop.poller().release(slot);
    to.add(
        new Handover.Connection(
            port.name(),
            port.service(),
            client,
            begunNanos,
            phase,
            preserved,
            proxyHeaderDue,
            upstream,
            up,
            down,
            null));
  }

  boolean canBeHeld(long begunBeforeNanos) {
    return held == null
        && state == State.OPEN
        && begunNanos - begunBeforeNanos < 0
        && !clientSide.endPending
        && backendSide != null
        && !backendSide.endPending;
  }

  /**
   * Shares the sockets with the caller, unless the connection has ended or left the calling loop.
   */
  Optional<HeldConnections.Entry> hold(ProxyLoop caller) {
    if (!loop.equals(caller)
        || state != State.OPEN
        || backendSide == null
        || backendHealth == null) {
      return Optional.empty();
    }
    ByteOffsets offsets = ByteOffsets.of(clientSide.fd, backendSide.fd);
    if (offsets == null) {
      return Optional.empty();
    }
    held = new HeldConnections.Sockets(clientSide.fd, backendSide.fd);
    return Optional.of(
        new HeldConnections.Entry(
            held,
            new Handover.Connection(
                port.name(),
                port.service(),
                client,
                begunNanos,
                Handover.Phase.OPEN,
                preserved,
                false,
                new Handover.Upstream(backendSide.fd, backendHealth.backend()),
                Handover.Relay.EMPTY,
                Handover.Relay.EMPTY,
                offsets.without(toBackend.pending(), toClient.pending()))));
  }

  ProxyLoop loop() {
    return loop;
  }

  /**
   * Continues on another loop, unless it holds a buffer, a pipe or a turn of this one.
   *
   * @return whether it does; this thread must not touch it any more then
   */
  boolean moveTo(ProxyLoop other) {
    Side side = backendSide;
    if (state != State.OPEN
        || side == null
        || queued
        || toBackend.hasPending()
        || toClient.hasPending()) {
      return false;
    }
    loop.poller().remove(clientSide.fd);
    loop.poller().remove(side.fd);
    loop.poller().release(slot);
    loop.remove(this);
    loop = other;
    other.executor().execute(() -> Poller.guard(this, () -> arrive(side)));
    return true;
  }

  private void arrive(Side side) {
    slot = loop.poller().slot(this);
    loop.add(this);
    loop.checkBackendsSoon();
    for (Side each : List.of(side, clientSide)) {
      if (state == State.OPEN) {
        watch(each, each.watchedForWrite ? READ_WRITE_EVENTS : READ_EVENTS);
      }
    }
    pump();
  }

  /** Nothing is relayed any more. */
  boolean isOver() {
    return state == State.DRAINING || state == State.OVER;
  }

  private void tryNext() {
    while (state == State.CONNECTING && !attempt()) {}
  }

  /** Returns true when a backend accepted, is connecting, or the connection has failed for good. */
  private boolean attempt() {
    int pool = port.pool().version();
    BackendHealth chosen =
        tried.size() < MAX_ATTEMPTS
            ? port.pool().choose(tried, client.hash(), System.nanoTime())
            : null;
    if (chosen == null) {
      awaitOther(pool);
      return true;
    }
    backendHealth = chosen;
    chosen.opened();
    if (attempts == 0 && !readAhead()) {
      return true;
    }
    BackendSocket socket = connect(chosen);
    if (socket == null) {
      failed(IngressCounter.FAILED_CLIENT_ADDRESS);
      return true;
    }
    preserved = socket.source() != null;
    fallback = socket.fallback();
    int fd = socket.fd();
    if (fd < 0) {
      port.allFailed(socket.errno());
      loop.counters().count(IngressCounter.ATTEMPT_ERROR);
      failed(IngressCounter.FAILED_ALL_BACKENDS);
      return true;
    }
    SocketTuning.resetOnClose(fd, true);
    Side side = new Side(fd, 1 + attempts % BACKEND_TAGS);
    side.nagle = true;
    backendSide = side;
    attempts++;
    if (socket.errno() != 0) {
      attemptFailed(socket.errno());
      return false;
    }
    return awaitBackend(side);
  }

  /** Waits for another backend if one is to be expected, else resets the client. */
  private void awaitOther(int seenPool) {
    port.allFailed(lastErrno);
    lastErrno = 0;
    if (!port.expectsBackend()) {
      noBackend();
      return;
    }
    state = State.WAITING;
    triedPool = seenPool;
    deadlineNanos = System.nanoTime() + port.limits().successorNanos();
    loop.tickSoon();
  }

  private void noBackend() {
    failed(attempts == 0 ? IngressCounter.FAILED_NO_BACKEND : IngressCounter.FAILED_ALL_BACKENDS);
  }

  /** Runs on a loop's thread, so the socket belongs to the node namespace. Null: refused. */
  private @Nullable BackendSocket connect(BackendHealth to) {
    BackendSocket.Kind kind =
        toBackend.hasPending() ? BackendSocket.Kind.TCP_WITH_DATA : BackendSocket.Kind.TCP;
    return port.preservation().choosesSource()
        ? port.preservation().connect(kind, client.address(), loop.localAddress(client).ip(), to)
        : BackendSocket.connect(kind, to, null);
  }

  /** Reads what the client has already sent, to send it with the connect. */
  private boolean readAhead() {
    boolean proxyHeader = port.clientAddress() == IngressPort.ClientAddress.PROXY_V2;
    if (!loop.hasSpare()) {
      proxyHeaderDue = proxyHeader;
      return true;
    }
    int header = proxyHeader ? loop.writeProxyHeader(client) : 0;
    if (toBackend.readAhead(clientSide, header) < 0) {
      failed(IngressCounter.FAILED_CLIENT_RESET);
      return false;
    }
    return true;
  }

  /** Sends the first bytes at once if the backend has accepted, as a local one usually has. */
  private boolean awaitBackend(Side side) {
    if (toBackend.hasPending()) {
      int sent = toBackend.sendPending(side);
      if (sent == 0) {
        side.writable = true;
        opened();
      } else if (sent != -Errno.EAGAIN && sent != -Errno.EINTR) {
        attemptFailed(-sent);
        return false;
      }
    }
    watch(side, state == State.OPEN ? READ_EVENTS : READ_WRITE_EVENTS);
    if (!clientSide.watched) {
      watch(clientSide, READ_EVENTS);
    }
    if (state == State.OPEN) {
      pump();
    } else if (state == State.CONNECTING) {
      boolean last = tried.size() + 1 >= Math.min(port.pool().size(), MAX_ATTEMPTS);
      long limit = last ? port.limits().lastConnectNanos() : port.limits().connectNanos();
      loop.tickSoon();
      deadlineNanos = loop.runningNanos(System.nanoTime()) + limit;
    }
    return true;
  }

  private void watch(Side side, int mask) {
    side.watched = true;
    side.watchedForWrite = (mask & EpollEvents.OUT) != 0;
    if (loop.poller().add(side.fd, mask, slot, side.tag) < 0) {
      failed(IngressCounter.FAILED_INTERNAL);
    }
  }

  private void opened() {
    state = State.OPEN;
    port.connected();
    if (backendHealth != null) {
      backendHealth.answered();
    }
    loop.counters().count(IngressCounter.CONNECTED);
    if (preserved || fallback != null) {
      port.preservation().count(fallback);
    }
    if (backendHealth != null && isOverIpv6()) {
      backendHealth.acceptedIpv6();
    }
    if (loop.isWatched()) {
      loop.notifyWatchers(info(System.nanoTime(), "open", 0));
    }
  }

  String service() {
    return port.service();
  }

  /** Snapshot for listings; on the loop. */
  ConnectionInfo info(long nowNanos) {
    return info(
        nowNanos,
        state == State.OPEN || state == State.DRAINING ? "open" : "connecting",
        TcpInfo.of(clientSide.fd).idleMillis());
  }

  private ConnectionInfo info(long nowNanos, String word, long idleMillis) {
    BackendHealth health = backendHealth;
    long age = TimeUnit.NANOSECONDS.toMillis(nowNanos - begunNanos);
    return new ConnectionInfo(
        port.name(),
        port.service(),
        client.address(),
        client.port(),
        health == null ? null : health.backend(),
        word,
        state != State.OVER,
        age,
        Math.min(age, idleMillis)); // the socket may be older than this connection
  }

  private boolean isOverIpv6() {
    return preserved && fallback == null && !client.ipv4();
  }

  private void attemptFailed(int errno) {
    BackendHealth failing = backendHealth;
    Side side = backendSide;
    if (failing == null || side == null) {
      return;
    }
    Libc.close(side.fd);
    backendSide = null;
    backendHealth = null;
    failing.closed();
    boolean lacksIpv6 = isOverIpv6() && (errno == Errno.ECONNREFUSED || !failing.hasAcceptedIpv6());
    if (lacksIpv6 && port.preservation().retriesOverIpv4(failing, errno)) {
      return;
    }
    if (!lacksIpv6) {
      lastErrno = errno;
      if (failing.failed(errno, System.nanoTime())) {
        loop.counters().count(IngressCounter.BACKEND_EJECTED);
      }
    }
    if (tried.isEmpty()) {
      tried = new ArrayList<>(2);
    }
    tried.add(failing);
    loop.counters()
        .count(
            switch (errno) {
              case Errno.ECONNREFUSED, Errno.ECONNRESET -> IngressCounter.ATTEMPT_REFUSED;
              case Errno.ETIMEDOUT -> IngressCounter.ATTEMPT_TIMEOUT;
              default -> IngressCounter.ATTEMPT_ERROR;
            });
  }

  @Override
  public void ready(int tag, int events) {
    Side to = backendSide;
    if (tag == Poller.AGAIN) {
      queued = false;
    } else if (tag == CLIENT_TAG) {
      clientSide.update(events);
    } else if (to != null && to.tag == tag) {
      to.update(events);
      if (state == State.CONNECTING) {
        connectFinished(to, events);
        return;
      }
    }
    if (state == State.OPEN) {
      boolean bulk = toClient.isBulk() || toBackend.isBulk();
      if (bulk && tag != Poller.AGAIN) {
        again(); // behind those whose events have just come too
      } else if (!bulk || !loop.passOnBulk(this)) {
        pump();
      }
    } else if (state == State.DRAINING && (events & EpollEvents.ERR) != 0 && isDrainTarget(tag)) {
      finish(endReason, true);
    }
  }

  private boolean isDrainTarget(int tag) {
    return drainTarget != null && drainTarget.tag == tag;
  }

  @Override
  public void broken() {
    failed(IngressCounter.FAILED_INTERNAL);
  }

  private void connectFinished(Side side, int events) {
    int error = (events & EpollEvents.ERR) != 0 ? SocketTuning.takeError(side.fd) : 0;
    if (error != 0) {
      attemptFailed(error);
      tryNext();
    } else if (side.writable) {
      opened();
      if (proxyHeaderDue && !toBackend.sendProxyHeader(side, loop.writeProxyHeader(client))) {
        failed(IngressCounter.FAILED_MEMORY);
      }
      pump();
    }
  }

  private void pump() {
    Side side = backendSide;
    if (side == null || state != State.OPEN) {
      return;
    }
    boolean more = toBackend.pump(clientSide, side);
    more |= toClient.pump(side, clientSide);
    if (more && state == State.OPEN) {
      again();
    }
  }

  private void again() {
    if (!queued) {
      queued = true;
      loop.poller().again(this);
    }
  }

  /** Checks time-outs; called from time to time on the loop. */
  void tick(long nowNanos) {
    Side side = backendSide;
    if (state == State.CONNECTING && side != null) {
      checkConnect(side, nowNanos);
    } else if (state == State.WAITING) {
      if (port.pool().version() != triedPool) {
        tried = List.of();
        state = State.CONNECTING;
        tryNext();
      } else if (nowNanos - deadlineNanos >= 0 || !port.expectsBackend()) {
        noBackend();
      }
    } else if (state == State.OPEN && !keptAlive && side != null) {
      keptAlive = true;
      SocketTuning.keepAlive(side.fd);
    } else if (state == State.DRAINING && drainTarget != null) {
      checkDrain(drainTarget, nowNanos);
    }
  }

  private void checkConnect(Side side, long nowNanos) {
    long running = loop.runningNanos(nowNanos);
    // If the backend has responded, the socket's event is on its way.
    if (hasBackendLeft(running) || (isOverdue(running) && SocketTuning.awaitsSynAck(side.fd))) {
      attemptFailed(Errno.ETIMEDOUT);
      tryNext();
    } else if (backendHealth != null
        && running - connectingSinceNanos >= HANG_NANOS + port.pool().delayOf(backendHealth)) {
      noteHang(nowNanos);
    }
  }

  private boolean isOverdue(long runningNanos) {
    return backendHealth != null
        && runningNanos - deadlineNanos >= port.pool().patienceWith(backendHealth);
  }

  /** Most clients give up long before the last backend's time-out. */
  private void noteHang(long nowNanos) {
    if (!hanging && backendHealth != null && !isOverIpv6()) {
      hanging = true;
      backendHealth.hangs(nowNanos);
    }
  }

  /**
   * Whether the backend that has not accepted yet was replaced meanwhile. It drains, so on a slow
   * link its response may be under way.
   */
  private boolean hasBackendLeft(long runningNanos) {
    return backendHealth != null
        && !port.pool().has(backendHealth)
        && runningNanos - connectingSinceNanos >= port.pool().delayOf(backendHealth);
  }

  /**
   * Ends this connection if its backend is gone, once the client has acknowledged all that the
   * backend sent. The switch drops frames to such a backend, so no RST would ever come.
   *
   * @return whether to check again
   */
  boolean checkBackend(Predicate<String> gone) {
    Side side = backendSide;
    if (state != State.OPEN
        || side == null
        || backendHealth == null
        || !gone.test(backendHealth.backend().taskId())) {
      goneChecks = 0;
      return false;
    }
    boolean relayed = toClient.isOver() || (!side.readable && !toClient.hasPending());
    if (++goneChecks < GONE_CHECKS || !relayed || SocketTuning.unacknowledged(clientSide.fd) > 0) {
      return true;
    }
    if (toClient.isOver()) {
      completeWithout(side);
    } else {
      failed(IngressCounter.FAILED_TASK_GONE);
    }
    return false;
  }

  /** Ends this connection in order, because its lost backend has sent a complete response. */
  private void completeWithout(Side backend) {
    backend.end(true);
    finish(IngressCounter.COMPLETED, false); // the kernel resets a client that sends more
  }

  /**
   * Ends this connection if a side is lost and no read or write would show it: its peer has been
   * silent for so long with bytes undelivered, or its socket broke after its FIN.
   */
  void checkPeers(Duration silence) {
    Side side = backendSide;
    if (state != State.OPEN || side == null) {
      return;
    }
    if (clientSide.hasVanished(silence)) {
      failed(IngressCounter.FAILED_CLIENT_RESET);
    } else if (clientSide.broken && toBackend.isOver()) {
      wasReset(clientSide);
    } else if (!toClient.isOver()) {
      if (side.hasVanished(silence)) {
        failed(IngressCounter.FAILED_BACKEND_RESET);
      }
    } else if ((side.broken || side.hasVanished(silence))
        && SocketTuning.unacknowledged(clientSide.fd) == 0) {
      completeWithout(side);
    }
  }

  /**
   * Resets this connection if its backend is one of these tasks; on the loop. A complete response
   * is left to {@link #checkBackend}.
   */
  void abort(Set<String> taskIds) {
    if (backendHealth == null || !taskIds.contains(backendHealth.backend().taskId())) {
      return;
    }
    if (state == State.CONNECTING) {
      attemptFailed(Errno.ETIMEDOUT);
      tryNext();
    } else if (state == State.OPEN && backendSide != null && !backendSide.endReceived) {
      resetAfterDrain(clientSide, IngressCounter.FAILED_NODE_DOWN);
    }
  }

  /** Resets this connection if it is the port's and uses its client's address; on the loop. */
  void resetPreserved(PortContext from) {
    if (preserved && from.isSame(port)) {
      failed(IngressCounter.FAILED_UNPRESERVED);
    }
  }

  /** Resets this connection if it is the named port's and its client is not listed; on the loop. */
  void resetUnlisted(String portName, AllowList list) {
    if (port.name().equals(portName) && !list.admits(client)) {
      list.refused.add(client.address());
      failed(IngressCounter.FAILED_NOT_ALLOWED);
    }
  }

  /** Whether a time-out is running that needs a short tick. */
  boolean hasTimeout() {
    return state == State.CONNECTING || state == State.WAITING || state == State.DRAINING;
  }

  void countBytes(StreamRelay flow, long bytes) {
    BackendHealth health = backendHealth;
    if (flow == toBackend) {
      port.traffic().addReceived(bytes);
      if (health != null) {
        health.traffic().addReceived(bytes);
      }
    } else {
      port.traffic().addSent(bytes);
      if (health != null) {
        health.traffic().addSent(bytes);
      }
    }
  }

  /** Asks for an event when a full receiver has room again. */
  void awaitWritable(Side side) {
    if (!side.watchedForWrite) {
      side.watchedForWrite = true;
      loop.poller().modify(side.fd, READ_WRITE_EVENTS, slot, side.tag);
    }
  }

  /** The relay handed over everything up to the sender's FIN: passes the FIN on to {@code to}. */
  void passEnd(Side to) {
    if (toBackend.isOver() && toClient.isOver()) {

      finish(IngressCounter.COMPLETED, false);
    } else {
      to.sendEnd();
    }
  }

  /** Writing to a side failed for good: relays what it sent before, then ends the connection. */
  void writeFailed(Side side) {
    StreamRelay from = side == clientSide ? toBackend : toClient;
    if (from.isOver()) {
      wasReset(side);
    } else {
      side.readable = true;
      side.endPending = true;
      again();
    }
  }

  /** A side was reset, and everything it sent before was relayed. */
  void wasReset(Side side) {
    if (side == clientSide) {
      resetAfterDrain(backendSide, IngressCounter.FAILED_CLIENT_RESET);
    } else {
      resetAfterDrain(clientSide, IngressCounter.FAILED_BACKEND_RESET);
    }
  }

  /** Resets the connection once {@code to} has acknowledged all bytes, which is mostly at once. */
  private void resetAfterDrain(@Nullable Side to, IngressCounter reason) {
    int left = to == null || to.writeFailed ? 0 : SocketTuning.unacknowledged(to.fd);
    if (left == 0) {
      failed(reason);
      return;
    }
    state = State.DRAINING;
    drainTarget = to;
    undelivered = left;
    endReason = reason;
    deadlineNanos = System.nanoTime() + DRAIN_NANOS;
    toBackend.release();
    toClient.release();
    loop.tickSoon();
  }

  private void checkDrain(Side to, long nowNanos) {
    int left = SocketTuning.unacknowledged(to.fd);
    if (left < undelivered) {
      undelivered = left;
      deadlineNanos = nowNanos + DRAIN_NANOS;
    }
    if (left == 0 || nowNanos - deadlineNanos >= 0) {
      finish(endReason, true);
    }
  }

  void failed(IngressCounter reason) {
    finish(reason, true);
  }

  private void finish(IngressCounter reason, boolean reset) {
    if (state == State.OVER) {
      return;
    }
    state = State.OVER;
    loop.remove(this);
    loop.poller().release(slot);
    toBackend.release();
    toClient.release();
    port.leave(client);
    if (backendHealth != null) {
      backendHealth.closed();
    }
    if (loop.isWatched()) {
      loop.notifyWatchers(info(System.nanoTime(), reason.label(), 0));
    }
    // Counted last: a reader of the counter finds the backend's load already reduced.
    loop.counters().count(reason);
    clientSide.end(reset);
    if (backendSide != null) {
      backendSide.end(reset);
    }
    if (held != null) {
      held.release();
      return;
    }
    Libc.close(clientSide.fd);
    if (backendSide != null) {
      Libc.close(backendSide.fd);
    }
  }
}
