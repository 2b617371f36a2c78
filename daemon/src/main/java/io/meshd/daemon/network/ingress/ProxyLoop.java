package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.epoll.Poller;
import io.meshd.daemon.host.socket.VanishedPeers;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.SocketAddress;
import io.netty.channel.IoEventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One thread that proxies connections, with its own buffers, pipes, connection list and timer. */
final class ProxyLoop implements LoopPlacement.Load {
  /** Timer interval while a connection waits with a time-out. */
  private static final long WAITING_TICK_MILLIS = 100;

  /** Timer interval otherwise. A connection this old is worth the system calls for keep-alive. */
  private static final long OPEN_TICK_MILLIS = VanishedPeers.CHECK_INTERVAL.toMillis();

  /** Least time between two searches for vanished peers, however short the ticks are. */
  private static final long PEER_CHECK_NANOS = 5_000_000_000L;

  /** How long a loop counts as saturated, or as having bulk, after the last sign of it. */
  private static final long LOAD_HOLD_NANOS = 500_000_000L;

  /** Connections that leave a saturated loop at a time, at most. */
  private static final int MOST_LEAVING = 64;

  final LongAdder bytesToBackend;
  final LongAdder bytesToClient;

  private final IoEventLoop executor;
  private final Poller poller;
  private final IngressCounters counters;
  private final List<Consumer<ConnectionInfo>> watchers;
  private final BufferPool buffers;
  private final Pipes pipes;
  private final SocketAddress localAddress = new SocketAddress();
  private long buffer;

  /** Replaces {@link #buffer} when a relay keeps that one. */
  private long spare = BufferPool.NONE;

  private @Nullable ProxiedConnection first;
  private int count;

  /** Copy of {@link #count} for other threads. */
  private volatile int size;

  private volatile long saturatedUntil = System.nanoTime();
  private volatile long bulkUntil = saturatedUntil;
  private List<ProxyLoop> all = List.of();
  private Predicate<String> gone = _ -> false;
  private boolean checkScheduled;
  private long peersCheckedNanos = System.nanoTime();
  private long nextTickNanos;
  private @Nullable Future<?> nextTick;

  /** The sum of the times by which ticks were late. */
  private long pausedNanos;

  /**
   * @param watchers told when connections open and end; other threads change the list
   * @param buffers used by this loop alone
   */
  ProxyLoop(
      IoEventLoop executor,
      Poller poller,
      IngressCounters counters,
      List<Consumer<ConnectionInfo>> watchers,
      BufferPool buffers,
      Pipes pipes) {
    this.pipes = pipes;
    this.watchers = watchers;
    this.buffers = buffers;
    buffer = buffers.take();
    if (buffer == BufferPool.NONE) {
      throw new IllegalStateException(
          "out of memory: cannot allocate a proxy buffer for published ports");
    }
    this.executor = executor;
    this.poller = poller;
    this.counters = counters;
    bytesToBackend = counters.adder(IngressCounter.BYTES_TO_BACKEND);
    bytesToClient = counters.adder(IngressCounter.BYTES_TO_CLIENT);
  }

  /**
   * Begins to measure the load; on the loop.
   *
   * @param all the loops, of which this is one
   */
  void start(List<ProxyLoop> all) {
    this.all = all;
    poller.schedule(executor, this::load);
  }

  private boolean isFirst() {
    return all.indexOf(this) == 0;
  }

  /** The loop for a connection that is to leave this one; null if it must stay. */
  private @Nullable ProxyLoop successor() {
    return isFirst() ? LoopPlacement.forLeaving(all) : null;
  }

  /** Moves a quarter of the connections to other loops if this one is saturated. */
  void load(int cpuPercent) {
    if (cpuPercent <= LoopPlacement.SATURATED_PERCENT) {
      return;
    }
    saturatedUntil = System.nanoTime() + LOAD_HOLD_NANOS;
    int leaving = Math.min((count + 2) / 4, MOST_LEAVING);
    ProxiedConnection connection = first;
    while (connection != null && leaving > 0) {
      ProxyLoop to = successor();
      if (to == null) {
        return;
      }
      ProxiedConnection after = connection.next;
      leaving -= connection.moveTo(to) ? 1 : 0;
      connection = after;
    }
  }

  /** Called before a turn of a bulk connection; returns whether it has left for another loop. */
  boolean passOnBulk(ProxiedConnection connection) {
    if (!isFirst()) {
      poller.countBulk(); // SCHED_BATCH would delay the first loop's requests
    }
    ProxyLoop to = successor();
    boolean left = to != null && connection.moveTo(to);
    (to != null && left ? to : this).bulkUntil = System.nanoTime() + LOAD_HOLD_NANOS;
    return left;
  }

  @Override
  public boolean isSaturated() {
    return System.nanoTime() - saturatedUntil < 0;
  }

  @Override
  public boolean hasBulk() {
    return System.nanoTime() - bulkUntil < 0;
  }

  IoEventLoop executor() {
    return executor;
  }

  Poller poller() {
    return poller;
  }

  IngressCounters counters() {
    return counters;
  }

  Pipes pipes() {
    return pipes;
  }

  /** The buffer for the next read; valid until then. */
  long buffer() {
    return buffer;
  }

  /** Whether a relay can keep the buffer of the next read with {@link #keep}. */
  boolean hasSpare() {
    if (spare == BufferPool.NONE) {
      spare = buffers.take();
    }
    return spare != BufferPool.NONE;
  }

  /** Gives the read buffer to the caller, who checked {@link #hasSpare} before reading. */
  long keep() {
    long filled = buffer;
    buffer = spare;
    spare = BufferPool.NONE;
    return filled;
  }

  /** Takes a buffer back and reads into it next: it is probably still in the CPU's cache. */
  void giveBack(long returned) {
    buffers.giveBack(buffer);
    buffer = returned;
  }

  /**
   * Writes the PROXY header of a connection into the read buffer.
   *
   * @return its length
   */
  int writeProxyHeader(Client client) {
    return ProxyHeader.write(buffers.memory(buffer), client, localAddress(client));
  }

  /** The local address and port that a client connected to; valid until the next call. */
  SocketAddress localAddress(Client client) {
    localAddress.prepare();
    Libc.getsockname(client.fd(), localAddress.address(), localAddress.lengthAddress());
    return localAddress;
  }

  @Override
  public int size() {
    return size;
  }

  /** Visits the newest connections of matching services; on the loop. */
  void forEach(int most, Predicate<String> ofService, Consumer<ConnectionInfo> visitor) {
    long now = System.nanoTime();
    int shown = 0;
    for (ProxiedConnection connection = first;
        connection != null && shown < most;
        connection = connection.next) {
      if (ofService.test(connection.service())) {
        visitor.accept(connection.info(now));
        shown++;
      }
    }
  }

  /** The newest connections that match; on the loop. */
  List<ProxiedConnection> find(int most, Predicate<ProxiedConnection> matches) {
    List<ProxiedConnection> found = new ArrayList<>();
    for (ProxiedConnection each = first; each != null && found.size() < most; each = each.next) {
      if (matches.test(each)) {
        found.add(each);
      }
    }
    return found;
  }

  /** Runs a task on the loop, and waits for it. */
  <T> T call(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, executor).join();
  }

  /** Whether anybody watches connections open and end. */
  boolean isWatched() {
    return !watchers.isEmpty();
  }

  void notifyWatchers(ConnectionInfo info) {
    watchers.forEach(watcher -> watcher.accept(info));
  }

  void add(ProxiedConnection connection) {
    ProxiedConnection head = first;
    connection.previous = null;
    connection.next = head;
    if (head != null) {
      head.previous = connection;
    }
    first = connection;
    size = ++count;
    tickIn(OPEN_TICK_MILLIS);
  }

  void remove(ProxiedConnection connection) {
    ProxiedConnection before = connection.previous;
    ProxiedConnection after = connection.next;
    if (before == null) {
      first = after;
    } else {
      before.next = after;
    }
    if (after != null) {
      after.previous = before;
    }
    size = --count;
  }

  /**
   * A clock that stands still while a tick is overdue. Backends are judged by it, because their
   * packets pass this process's switch, and so wait while the process is paused.
   */
  long runningNanos(long nowNanos) {
    boolean overdue = nextTick != null && nowNanos - nextTickNanos > 0;
    return (overdue ? nextTickNanos : nowNanos) - pausedNanos;
  }

  /** Checks time-outs soon, because a connection now waits with one. */
  void tickSoon() {
    tickIn(WAITING_TICK_MILLIS);
  }

  private void tickIn(long millis) {
    long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
    long at = System.nanoTime() + nanos;
    if (nextTick != null) {
      if (at - nextTickNanos >= 0) {
        return;
      }
      nextTick.cancel(false);
    }
    nextTickNanos = at;
    nextTick = executor.schedule(this::tick, nanos, TimeUnit.NANOSECONDS);
  }

  private void tick() {
    nextTick = null;
    long now = System.nanoTime();
    pausedNanos += Math.max(0, now - nextTickNanos);
    if (now - peersCheckedNanos >= PEER_CHECK_NANOS) {
      peersCheckedNanos = now;
      forEach(each -> each.checkPeers(VanishedPeers.SILENCE));
    }
    boolean waiting = false;
    ProxiedConnection connection = first;
    while (connection != null) {
      ProxiedConnection after = connection.next;
      ProxiedConnection each = connection;
      Poller.guard(each, () -> each.tick(now));
      waiting |= connection.hasTimeout();
      connection = after;
    }
    if (first != null) {
      tickIn(waiting ? WAITING_TICK_MILLIS : OPEN_TICK_MILLIS);
    }
  }

  /** See {@link Ingress#endConnectionsTo}; on the loop. */
  void endConnectionsTo(Predicate<String> goneTasks) {
    gone = goneTasks;
    checkBackendsSoon();
  }

  /** Visits the connections at most once a second, however often the state changes. */
  void checkBackendsSoon() {
    if (!checkScheduled && first != null) {
      checkScheduled = true;
      var _ = executor.schedule(this::checkBackends, 1, TimeUnit.SECONDS);
    }
  }

  private void checkBackends() {
    checkScheduled = false;
    Map<String, Boolean> results = new HashMap<>();
    Function<String, Boolean> test = gone::test;
    Predicate<String> cached = id -> results.computeIfAbsent(id, test);
    forEach(
        connection -> {
          if (connection.checkBackend(cached)) {
            checkBackendsSoon();
          }
        });
  }

  /** Resets the connections to these tasks; on the loop. */
  void abort(Set<String> taskIds) {
    forEach(connection -> connection.abort(taskIds));
  }

  /** Resets the port's connections that use their client's address; on the loop. */
  void resetPreserved(PortContext port) {
    forEach(connection -> connection.resetPreserved(port));
  }

  void close() {
    forEach(connection -> connection.failed(IngressCounter.FAILED_INTERNAL));
    pipes.close();
  }

  /** Runs a task for each connection; an exception ends only the connection that caused it. */
  void forEach(Consumer<ProxiedConnection> task) {
    ProxiedConnection connection = first;
    while (connection != null) {
      ProxiedConnection after = connection.next;
      ProxiedConnection each = connection;
      Poller.guard(each, () -> task.accept(each));
      connection = after;
    }
  }
}
