package io.meshd.daemon.network.ingress;

import com.fasterxml.jackson.databind.util.RawValue;
import io.meshd.api.Json;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.MemoryFile;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps copies of the sockets of long-lived connections in a holder process, so that the next
 * daemon can resume them after a crash.
 *
 * <p>Theory of operation. Every few seconds a pass adds the connections that are old enough, and
 * removes those that have ended. If that changes anything, it starts a new holder with their
 * sockets and a {@link Handover}. That has each connection's {@link ByteOffsets}, which never
 * change, so the record stays true whatever is relayed afterwards, by this daemon or the next. The
 * proxy loops do nothing per byte, and never wait for a pass.
 *
 * <p>This holder is not the one of the listeners. A daemon that does not know it leaves it alone,
 * and its exit resets the connections. Descriptors in flight in a Unix socket would need no new
 * processes, but the kernel counts them per user, and would stop root in containers from passing
 * its own.
 */
final class HeldConnections implements AutoCloseable {
  private static final int MAX_CONNECTIONS = 10_000;

  /**
   * Ended connections keep their descriptors until the next pass, which must fit into the spare
   * ones.
   */
  private static final int SHARE_OF_CAPACITY = 8;

  private static final Duration MIN_AGE = Duration.ofSeconds(1);
  private static final Duration PAUSE = Duration.ofMillis(1500);

  /** Keeps the passes' share of a CPU small. */
  private static final Duration PAUSE_PER_CONNECTION = Duration.ofNanos(500_000);

  /** Connections that a loop measures between two turns. */
  private static final int BATCH = 16;

  /**
   * The descriptors of a held connection. It and the passes own them together, so that their
   * numbers are not reused while a holder starts.
   */
  static final class Sockets {
    private final int client;
    private final int backend;
    private final AtomicBoolean released = new AtomicBoolean();

    Sockets(int client, int backend) {
      this.client = client;
      this.backend = backend;
    }

    /** Called once by each owner. The second call closes the descriptors. */
    void release() {
      if (released.getAndSet(true)) {
        Libc.close(client);
        Libc.close(backend);
      }
    }
  }

  record Entry(Sockets sockets, Handover.Connection description) {}

  private final SocketKeeper keeper;
  private final ProxyLoops loops;
  private final int limit;
  private final ControlLoop passes;

  /** With each one's JSON, which is written many times. */
  private final Map<Sockets, RawValue> held = new LinkedHashMap<>();

  private int recordFd = Handover.NONE;
  private boolean changed;
  private volatile boolean holding;
  private volatile long nextPassNanos = System.nanoTime();

  HeldConnections(SocketKeeper keeper, ProxyLoops loops, ConnectionShares limiter) {
    this.keeper = keeper;
    this.loops = loops;
    limit = keeper.isNone() ? 0 : Math.min(MAX_CONNECTIONS, limiter.limit() / SHARE_OF_CAPACITY);
    passes =
        new ControlLoop("ingress-hold", "protect connections from a crash", this::pass)
            .when(() -> (holding || limiter.open() > 0) && System.nanoTime() - nextPassNanos >= 0)
            .onPlatformThread();
  }

  /** Replaces the previous daemon's holder, which resets the connections that were not resumed. */
  void start() {
    passes.start();
  }

  private void pass() throws IOException {
    List.copyOf(held.keySet()).stream().filter(each -> each.released.get()).forEach(this::drop);
    for (ProxyLoop loop : loops.all()) {
      if (held.size() < limit) {
        addFrom(loop);
      }
    }
    holding = !held.isEmpty();
    nextPassNanos =
        System.nanoTime() + PAUSE.plus(PAUSE_PER_CONNECTION.multipliedBy(held.size())).toNanos();
    if (changed) {
      writeRecord();
      changed = false;
    }
    keeper.settle();
  }

  private void addFrom(ProxyLoop loop) {
    long begunBefore = System.nanoTime() - MIN_AGE.toNanos();
    int free = limit - held.size();
    List<ProxiedConnection> due =
        loop.call(() -> loop.find(free, each -> each.canBeHeld(begunBefore)));
    for (int from = 0; from < due.size(); from += BATCH) {
      List<ProxiedConnection> batch = due.subList(from, Math.min(from + BATCH, due.size()));
      loop.call(() -> batch.stream().flatMap(each -> each.hold(loop).stream()).toList())
          .forEach(this::add);
    }
  }

  private void add(Entry entry) {
    held.put(entry.sockets, new RawValue(Json.text(entry.description)));
    keeper.keep(Handover.PREFIX + entry.sockets.client, entry.sockets.client);
    keeper.keep(Handover.PREFIX + entry.sockets.backend, entry.sockets.backend);
    changed = true;
  }

  private void drop(Sockets sockets) {
    held.remove(sockets);
    keeper.drop(Handover.PREFIX + sockets.client);
    keeper.drop(Handover.PREFIX + sockets.backend);
    sockets.release();
    changed = true;
  }

  /** Uses a new file, because the present holder's must go on matching its sockets. */
  private void writeRecord() throws IOException {
    dropRecord();
    if (!held.isEmpty()) {
      recordFd = MemoryFile.create("meshd-connections");
      Json.MAPPER.writeValue(
          MemoryFile.file(recordFd),
          Map.of(
              "descriptors", 2 * held.size(), "connections", held.values(), "sessions", List.of()));
      keeper.keep(Handover.RECORD, recordFd);
    }
  }

  private void dropRecord() {
    if (recordFd != Handover.NONE) {
      keeper.drop(Handover.RECORD);
      Libc.close(recordFd);
      recordFd = Handover.NONE;
    }
  }

  /** Stops the holder. Open connections go on, as the only owners of their sockets. */
  @Override
  public void close() {
    passes.finish();
    List.copyOf(held.keySet()).forEach(this::drop);
    dropRecord();
    keeper.release();
  }
}
