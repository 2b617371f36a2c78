package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.epoll.Poller;
import io.meshd.dataplane.sys.EpollEvents;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.SocketAddress;
import io.meshd.dataplane.sys.socket.SocketOverruns;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Looks for the first of some TCP ports that does not refuse a connection. No server notices that:
 * a socket filter drops its SYN+ACK, so accept(2) returns nothing, however long this daemon pauses.
 * The server's kernel repeats the SYN+ACK after a second, and gets a reset.
 *
 * <p>A drop raises no event, so the probe polls the socket's count of drops. Lives on one loop.
 */
final class SynProbe implements Poller.Ready {
  /** The pauses between polls double from 1 ms to this, which makes a second in all. */
  private static final long LAST_PAUSE_MILLIS = 512;

  private final ProxyLoop loop;
  private final List<Target> targets;
  private final CompletableFuture<@Nullable Target> result = new CompletableFuture<>();
  private int next;

  /** A field, because the collector must not free its memory during the call. */
  @SuppressWarnings("FieldCanBeLocal")
  private @Nullable SocketAddress address;

  private int fd = -1;
  private int slot;
  private @Nullable Future<?> nextPoll;

  /** {@code source}: as for clients; see {@link IngressPort.Backend#source}. */
  record Target(String address, int port, @Nullable String source) {}

  private SynProbe(ProxyLoop loop, List<Target> targets) {
    this.loop = loop;
    this.targets = targets;
  }

  /**
   * Tries the targets in turn. The result is the first that accepts, does not respond or cannot be
   * tried, and null if all refuse.
   */
  static CompletableFuture<@Nullable Target> start(ProxyLoop loop, List<Target> targets) {
    SynProbe probe = new SynProbe(loop, targets);
    loop.executor().execute(() -> Poller.guard(probe, probe::connect));
    return probe.result;
  }

  private void connect() {
    while (next < targets.size()) {
      Target target = targets.get(next);
      address = new SocketAddress(InetAddress.ofLiteral(target.address), target.port);
      BackendSocket socket =
          BackendSocket.connect(
              BackendSocket.Kind.TCP_PROBE,
              BackendHealth.socketAddress(target.source),
              address,
              null);
      fd = socket.fd();
      slot = loop.poller().slot(this);
      if (socket.errno() == 0 && loop.poller().add(fd, EpollEvents.OUT, slot, 0) >= 0) {
        pollAfter(1);
        return;
      }
      if (!endAttempt(socket.errno())) {
        return;
      }
    }
    result.complete(null);
  }

  private void pollAfter(long millis) {
    Runnable poll = () -> Poller.guard(this, () -> poll(millis));
    nextPoll = loop.executor().schedule(poll, millis, TimeUnit.MILLISECONDS);
  }

  private void poll(long pauseMillis) {
    if (SocketOverruns.hasDropped(fd) || pauseMillis >= LAST_PAUSE_MILLIS) {
      ready(0, 0);
    } else {
      pollAfter(2 * pauseMillis);
    }
  }

  @Override
  public void ready(int side, int events) {
    if (endAttempt(SocketTuning.takeError(fd))) {
      connect();
    }
  }

  @Override
  public void broken() {
    var _ = endAttempt(0);
  }

  /** Returns whether the target has refused, so that the search goes on. */
  private boolean endAttempt(int errno) {
    if (nextPoll != null) {
      nextPoll.cancel(false);
    }
    if (fd >= 0) {
      SocketTuning.resetOnClose(fd, true);
      Libc.close(fd);
      fd = -1;
    }
    loop.poller().release(slot);
    if (BackendHealth.isRefusal(errno)) {
      next++;
      return true;
    }
    result.complete(targets.get(next));
    return false;
  }
}
