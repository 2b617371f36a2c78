package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.dataplane.lb.FlowState;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.DatagramBatch;
import io.meshd.dataplane.sys.socket.DatagramPeer;
import io.meshd.dataplane.sys.socket.DualUdpSocket;
import io.meshd.dataplane.sys.socket.UdpSocket;
import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.unix.FileDescriptor;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One published UDP port on a loop: relays datagrams from clients to backends and back.
 *
 * <p>Theory of operation. A <i>session</i> stands in for a connection: a client's address and port
 * together with the local address that the client sent to. It has a socket in the node namespace
 * that is connected to one backend; answers leave from the address that the client sent to. A
 * session ends
 *
 * <ul>
 *   <li>when it is idle, after the times of flows to virtual IPs ({@link FlowState#idleSeconds});
 *   <li>when an ICMP error says that the backend is unreachable: the current datagram and the next
 *       ones go to another;
 *   <li>when its backend is taken from the list: answers still pass for 5 s, the client's next
 *       datagram goes to another;
 *   <li>likewise, once, when it has given an IPv6 client a stand-in address and got no answer: the
 *       server may have refused IPv6 only because it was starting;
 *   <li>when the port has its share of the {@link SourcePorts}, or the node reaches its limit, and
 *       another session begins. The session that was silent longest ends, preferably one with a
 *       single question and at most its answer. If one client has more than a sixteenth of the
 *       port's sessions, the client with the most loses its own oldest one instead, so that a
 *       client cannot push out all others.
 * </ul>
 *
 * Nothing waits: what the kernel does not take at once is dropped and counted. Datagrams are
 * handled in batches (recvmmsg, sendmmsg) and stay in the loop's one buffer; a session's first
 * datagram allocates, later ones do not. Methods run on the loop unless they say otherwise.
 */
final class UdpServer implements EpollIoHandle {
  private static final int SWEEP_SECONDS = 2;

  /** Sessions that are searched for one to evict, from the longest silent. */
  private static final int VICTIM_SEARCH = 16;

  /** A client with more than this fraction (1/16) of a port's sessions makes room with its own. */
  private static final int FAIR_SHARE_DIVISOR = 16;

  /** Backends tried with one datagram. */
  private static final int MAX_ATTEMPTS = 4;

  private static final int RECEIVE_BUFFER_BYTES = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(UdpServer.class);

  private static final ThreadLocal<DatagramBatch> BATCH =
      ThreadLocal.withInitial(DatagramBatch::new);

  private final IoEventLoop loop;
  private final DualUdpSocket socket;
  private final FileDescriptor descriptor;
  private final BackendPool pool;
  private final Shortage shortage;
  private final AllowList allowList;
  private final IngressCounters counters;
  private final Preservation preservation;
  private final ConnectionShares limiter;
  private final SourcePorts sourcePorts;
  private final DatagramPeer received = new DatagramPeer();
  private final ByteCounter traffic = new ByteCounter();
  private long begun;

  /** Why {@link #begin} last returned no session. */
  private IngressCounter refusal = IngressCounter.UDP_DROPPED_NO_BACKEND;

  /** In access order: the session that was silent longest comes first. */
  private final Map<DatagramPeer, UdpSession> sessions = new LinkedHashMap<>(16, 0.75f, true);

  private final UdpShares shares = new UdpShares();
  private final List<UdpSession> retired = new ArrayList<>();
  private @Nullable IoRegistration registration;

  /** Planned only while there are sessions, so that an idle port does not wake the loop. */
  private @Nullable Future<?> sweep;

  private UdpServer(
      IoEventLoop loop,
      DualUdpSocket socket,
      BackendPool pool,
      Shortage shortage,
      AllowList allowList,
      IngressCounters counters,
      Preservation preservation,
      ConnectionShares limiter,
      SourcePorts sourcePorts) {
    this.limiter = limiter;
    this.loop = loop;
    this.socket = socket;
    this.descriptor = new FileDescriptor(socket.fd());
    this.pool = pool;
    this.shortage = shortage;
    this.allowList = allowList;
    this.counters = counters;
    this.preservation = preservation;
    this.sourcePorts = sourcePorts;
  }

  /**
   * Makes a server that reads nothing until {@link #start}.
   *
   * @param loop in the node namespace
   * @param limiter shared by all published ports
   * @param sourcePorts shared by all published ports
   */
  static UdpServer open(
      IoEventLoop loop,
      DualUdpSocket socket,
      BackendPool pool,
      Shortage shortage,
      AllowList allowList,
      IngressCounters counters,
      Preservation preservation,
      ConnectionShares limiter,
      SourcePorts sourcePorts) {
    socket.receiveBuffer(RECEIVE_BUFFER_BYTES);
    return new UdpServer(
        loop, socket, pool, shortage, allowList, counters, preservation, limiter, sourcePorts);
  }

  // 0. Calls from other threads than the loop's. Each waits until the loop has run its task.

  private <T> T onLoop(Callable<T> task) {
    return loop.submit(task).syncUninterruptibly().getNow();
  }

  private void runOnLoop(Runnable task) {
    loop.submit(task).syncUninterruptibly();
  }

  /** Takes the socket over, unless it throws; first the sessions of the previous daemon. */
  void start(HandoverReader from, String name, Collection<Backend> backends) {
    runOnLoop(
        () -> {
          from.sessionsOf(name).forEach(handed -> resume(handed, from));
          retireAllExcept(new HashSet<>(backends));
          IoRegistration made = loop.register(this).syncUninterruptibly().getNow();
          registration = made;
          made.submit(EpollIoOps.EPOLLIN);
        });
  }

  private void resume(Handover.Session handed, HandoverReader from) {
    if (!allowList.admits(DatagramPeer.of(handed.peer()))) {
      return;
    }
    Handover.Upstream upstream = handed.upstream();
    UdpSession session =
        new UdpSession(this, handed, pool.healthOf(upstream.backend()), from.take(upstream.fd()));
    session.open(loop);
    long client = Client.limitKey(session.peer().remoteAddress());
    limiter.replace(client);
    if (session.retired() || handed.preserving() != preservation.isEnabled()) {
      session.retire(System.nanoTime());
      retired.add(session);
      sourcePorts.take();
      planSweep();
    } else {
      add(client, session);
    }
    counters.count(IngressCounter.UDP_SESSION_RESUMED);
  }

  /** Gives the sessions to {@code to}, after {@link #pause}. */
  void handOver(HandoverWriter to, String name) {
    runOnLoop(
        () -> {
          for (Collection<UdpSession> all : List.of(retired, sessions.values())) {
            all.forEach(session -> to.add(session.handOver(name, preservation.isEnabled())));
            all.clear();
          }
        });
  }

  /** Ends the sessions of all other backends. */
  void keepOnly(Collection<Backend> backends) {
    Set<Backend> wanted = new HashSet<>(backends);
    runOnLoop(() -> retireAllExcept(wanted));
  }

  /** Ends all sessions, because the next ones use another source address. */
  void restart() {
    runOnLoop(() -> retireAllExcept(Set.of()));
  }

  /** Ends the sessions of clients that are not on the allow-list. */
  void endUnlisted() {
    runOnLoop(
        () -> {
          Predicate<UdpSession> unlisted = session -> !allowList.admits(session.peer());
          endIf(sessions.values(), unlisted);
          endIf(retired, unlisted);
        });
  }

  PortStatus.Usage usage() {
    return onLoop(
        () -> new PortStatus.Usage(sessions.size(), begun, traffic.received(), traffic.sent()));
  }

  void forEachSession(String port, String service, Consumer<ConnectionInfo> visitor) {
    runOnLoop(
        () -> {
          long now = System.nanoTime();
          sessions.values().forEach(each -> visitor.accept(each.info(port, service, now)));
        });
  }

  /** Stops reading, so datagrams wait in the socket. */
  void pause() {
    runOnLoop(
        () -> {
          if (registration != null) {
            registration.cancel();
          }
        });
  }

  /** Closes the port and its sessions. */
  void shutDown() {
    runOnLoop(this::close);
  }

  // 1. Datagrams from clients, in batches: consecutive ones of a session are sent in one call.

  @Override
  public void handle(IoRegistration ignored, IoEvent event) {
    DatagramBatch batch = BATCH.get();
    int count = batch.receive(socket.fd());
    long now = System.nanoTime();
    int from = 0;
    UdpSession session = null;
    for (int i = 0; i < count; i++) {
      batch.peer(i, received);
      if (session == null || !session.peer().equals(received)) {
        forward(session, batch, from, i, now);
        if (allowList.admits(received)) {
          session = sessionOf(received, now);
          from = i;
        } else {
          counters.count(IngressCounter.UDP_DROPPED_NOT_ALLOWED);
          allowList.refused.add(UdpSession.address(received.remoteAddress()));
          session = null;
          from = i + 1;
        }
      }
    }
    forward(session, batch, from, Math.max(count, 0), now);
  }

  private @Nullable UdpSession sessionOf(DatagramPeer peer, long now) {
    UdpSession known = sessions.get(peer);
    return known == null ? begin(peer.copy(), List.of(), now) : known;
  }

  /** Opens a session with a backend that was not tried; null if it cannot. */
  private @Nullable UdpSession begin(DatagramPeer peer, Collection<BackendHealth> tried, long now) {
    BackendHealth backend =
        pool.choose(tried, Client.hash(UdpSession.address(peer.remoteAddress())), now);
    if (backend == null) {
      refusal = IngressCounter.UDP_DROPPED_NO_BACKEND;
      return null;
    }
    // Before any eviction: a client that is refused must not end the sessions of others.
    UdpSession session;
    try {
      session = open(peer, backend);
    } catch (IOException | RuntimeException e) {
      shortage.failed("sockets for UDP sessions", now);
      refusal = IngressCounter.UDP_DROPPED_NO_SOCKET;
      return null;
    }
    if (session == null) {
      refusal = IngressCounter.UDP_DROPPED_CLIENT_ADDRESS;
      return null;
    }
    long client = Client.limitKey(peer.remoteAddress());
    if (sessions.size() > sourcePorts.free()) {
      evict(); // others became busy, so this port's share shrinks
    }
    if (sessions.size() >= sourcePorts.free() || limiter.enter(client) != null) {
      if (!evict()) {
        session.end();
        shortage.failed(Shortage.CAPACITY, now);
        refusal = IngressCounter.UDP_DROPPED_LIMIT;
        return null;
      }
      limiter.replace(client);
    }
    add(client, session);
    shortage.succeeded();
    counters.count(IngressCounter.UDP_SESSION_OPENED);
    return session;
  }

  private void add(long client, UdpSession session) {
    sourcePorts.take();
    sessions.put(session.peer(), session);
    shares.entered(client, session);
    begun++;
    planSweep();
  }

  private @Nullable UdpSession open(DatagramPeer peer, BackendHealth backend) throws IOException {
    UdpSocket upstream = upstream(peer, backend);
    if (upstream == null) {
      return null;
    }
    try {
      upstream.allowFragments();
      UdpSession session = new UdpSession(this, peer, backend, upstream);
      session.open(loop);
      return session;
    } catch (IOException | RuntimeException e) {
      upstream.close();
      throw e;
    }
  }

  /** Null if the port refuses the client, because it cannot preserve its address. */
  private @Nullable UdpSocket upstream(DatagramPeer peer, BackendHealth backend)
      throws IOException {
    if (!preservation.choosesSource()) {
      return UdpSocket.of(
          checked(BackendSocket.connect(BackendSocket.Kind.UDP, backend, null)),
          backend.address().ip());
    }
    InetAddress client = UdpSession.address(peer.remoteAddress());
    InetAddress asked = UdpSession.address(peer.askedAddress());
    BackendSocket made = preservation.connect(BackendSocket.Kind.UDP, client, asked, backend);
    if (made == null) {
      return null;
    }
    int fd = checked(made);
    preservation.count(made.fallback());
    return UdpSocket.of(fd, made.fallback() == null ? client : backend.address().ip());
  }

  /** The socket's descriptor; closes it after an error. */
  private static int checked(BackendSocket made) throws IOException {
    if (made.errno() != 0 && made.fd() >= 0) {
      Libc.close(made.fd());
    }
    Errno.check(-made.errno(), "cannot connect to a backend");
    return made.fd();
  }

  /** Ends a session to make room. Returns false if there is none. */
  private boolean evict() {
    if (sessions.isEmpty()) {
      return false;
    }
    Collection<UdpSession> all = sessions.values();
    Set<UdpSession> most = shares.largest();
    UdpSession victim =
        most.size() > all.size() / FAIR_SHARE_DIVISOR
            ? oldestShortExchange(all, most::contains)
                .or(() -> oldestShortExchange(most, _ -> true))
                .orElseGet(() -> most.iterator().next())
            : oldestShortExchange(all, _ -> true).orElseGet(() -> all.iterator().next());
    sessions.remove(victim.peer(), victim);
    end(victim);
    counters.count(IngressCounter.UDP_SESSION_EVICTED);
    return true;
  }

  /** The oldest admitted session, within the search limit, that never got beyond one answer. */
  private static Optional<UdpSession> oldestShortExchange(
      Collection<UdpSession> eldestFirst, Predicate<UdpSession> admitted) {
    return eldestFirst.stream()
        .limit(VICTIM_SEARCH)
        .filter(session -> !session.conversation() && admitted.test(session))
        .findFirst();
  }

  private void end(UdpSession session) {
    long client = Client.limitKey(session.peer().remoteAddress());
    shares.left(client, session);
    limiter.leave(client);
    session.end();
    sourcePorts.giveBack();
  }

  // 2. To the backend. A send may report the error of an earlier datagram (udp(7)).

  private void forward(
      @Nullable UdpSession first, DatagramBatch batch, int from, int to, long now) {
    if (from == to) {
      return;
    }
    if (first == null) {
      counters.add(refusal, to - from);
      return;
    }
    UdpSession session = first;
    session.asked(now);
    List<BackendHealth> tried = List.of();
    int next = from;
    while (next < to) {
      int sent = batch.send(session.socket(), next, to);
      if (sent > 0) {
        counters.add(IngressCounter.UDP_TO_BACKEND, sent);
        long bytes = batch.bytes(next, next + sent);
        traffic.addReceived(bytes);
        session.backend().traffic().addReceived(bytes);
        next += sent;
      } else if (sent == -Errno.EAGAIN || sent == -Errno.ENOBUFS || sent == -Errno.EMSGSIZE) {
        counters.count(IngressCounter.UDP_DROPPED_TO_BACKEND);
        next++;
      } else if (sent != -Errno.EINTR) {
        if (!unreachable(session, -sent, now)) {
          tried = with(tried, session.backend());
        }
        refusal = IngressCounter.UDP_DROPPED_NO_BACKEND;
        UdpSession other = tried.size() < MAX_ATTEMPTS ? begin(session.peer(), tried, now) : null;
        if (other == null) {
          counters.add(refusal, to - next);
          return;
        }
        session = other;
        session.asked(now);
      }
    }
  }

  private static List<BackendHealth> with(List<BackendHealth> tried, BackendHealth failed) {
    List<BackendHealth> all = new ArrayList<>(tried);
    all.add(failed);
    return all;
  }

  /** Ends a session. Returns whether its backend is worth another attempt, over IPv4. */
  private boolean unreachable(UdpSession session, int errno, long now) {
    counters.count(IngressCounter.UDP_BACKEND_UNREACHABLE);
    if (!session.overIpv6() || session.wasAccepted(now)) {
      session.backend().wasDown();
    }
    boolean lacksIpv6 = session.overIpv6() && session.backend().datagramFailedOverIpv6(now);
    if (!lacksIpv6) {
      session.backend().failed(errno, now);
    }
    sessions.remove(session.peer(), session);
    retired.remove(session);
    end(session);
    boolean fallsBack = lacksIpv6 && preservation.retriesOverIpv4(session.backend(), errno);
    if (fallsBack) {
      session.backend().sessionsFellBack();
    }
    return fallsBack;
  }

  // 3. Back to the client.

  void fromBackend(UdpSession session) {
    DatagramBatch batch = BATCH.get();
    int count = batch.receive(session.socket());
    long now = System.nanoTime();
    if (count < 0) {
      if (count != -Errno.EAGAIN && count != -Errno.EINTR) {
        unreachable(session, -count, now);
      }
      return;
    }
    session.answered(now);
    int next = 0;
    while (next < count) {
      int sent = batch.send(socket.fd(), next, count, session.peer());
      if (sent > 0) {
        counters.add(IngressCounter.UDP_TO_CLIENT, sent);
        long bytes = batch.bytes(next, next + sent);
        traffic.addSent(bytes);
        session.backend().traffic().addSent(bytes);
        next += sent;
      } else if (sent != -Errno.EINTR) {
        counters.count(IngressCounter.UDP_DROPPED_TO_CLIENT);
        next++;
      }
    }
  }

  // 4. Ends of sessions.

  private void retireAllExcept(Set<Backend> wanted) {
    retireIf(session -> !wanted.contains(session.backend().backend()));
  }

  /** Gives IPv6 another try on the backends that have refused it and now take IPv4. */
  private void retryIpv6(long now) {
    Set<BackendHealth> started =
        sessions.values().stream()
            .filter(
                s -> s.backend().isIpv6RetryDue() && s.wasAccepted(now) && s.isUnansweredFallback())
            .map(UdpSession::backend)
            .collect(Collectors.toSet());
    if (!started.isEmpty()) {
      started.forEach(backend -> backend.retryIpv6(now));
      retireIf(session -> started.contains(session.backend()) && session.isUnansweredFallback());
    }
  }

  private void retireIf(Predicate<UdpSession> moves) {
    long now = System.nanoTime();
    Iterator<UdpSession> all = sessions.values().iterator();
    while (all.hasNext()) {
      UdpSession session = all.next();
      if (moves.test(session)) {
        all.remove();
        shares.left(Client.limitKey(session.peer().remoteAddress()), session);
        session.retire(now);
        retired.add(session);
        counters.count(IngressCounter.UDP_SESSION_MOVED);
      }
    }
  }

  private void planSweep() {
    if (sweep == null) {
      sweep = loop.schedule(this::sweep, SWEEP_SECONDS, TimeUnit.SECONDS);
    }
  }

  private void sweep() {
    sweep = null;
    long now = System.nanoTime();
    try {
      Predicate<UdpSession> idle = session -> session.isExpired(now);
      counters.add(IngressCounter.UDP_SESSION_EXPIRED, endIf(sessions.values(), idle));
      endIf(retired, idle);
      if (preservation.isEnabled()) {
        retryIpv6(now);
      }
    } catch (RuntimeException | Error e) {
      LOG.error("failed to expire idle UDP sessions", e);
    }
    if (!sessions.isEmpty() || !retired.isEmpty()) {
      planSweep();
    }
  }

  /** Returns how many sessions it has ended. */
  private int endIf(Collection<UdpSession> all, Predicate<UdpSession> over) {
    int before = all.size();
    Iterator<UdpSession> each = all.iterator();
    while (each.hasNext()) {
      UdpSession session = each.next();
      if (over.test(session)) {
        each.remove();
        end(session);
      }
    }
    return before - all.size();
  }

  /** Netty calls this too when the loop ends. */
  @Override
  public void close() {
    if (registration == null) {
      return;
    }
    if (sweep != null) {
      sweep.cancel(false);
    }
    registration.cancel();
    registration = null;
    sessions.values().forEach(this::end);
    sessions.clear();
    retired.forEach(this::end);
    retired.clear();
    socket.close();
  }

  @Override
  public FileDescriptor fd() {
    return descriptor;
  }
}
