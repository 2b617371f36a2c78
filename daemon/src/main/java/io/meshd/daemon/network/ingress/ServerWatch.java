package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.daemon.network.ingress.IngressPort.ClientAddress;
import io.meshd.daemon.network.ingress.IngressPort.Protocol;
import io.meshd.daemon.network.ingress.SynProbe.Target;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether any task of one service accepts on any of its published TCP ports. If none
 * does, the ports must refuse clients, or a TCP health check would pass. A task's socket table
 * cannot tell: it shows neither DNAT nor a sandboxed runtime's servers.
 *
 * <p>One port of one task that does not refuse is the <i>witness</i>, and keeps all ports open,
 * because servers such as FTP open the others only when they need them. A {@link SynProbe} looks
 * for a witness while there is none, when its task has left, and when all tasks have refused a
 * client. So a service that works is probed about once for each task that is replaced.
 *
 * <p>Host thread only, except {@link #doubt}.
 */
final class ServerWatch {
  /** A service with more ports times tasks is not probed, and its ports stay open. */
  private static final int MOST_TARGETS = 512;

  /** How long the tasks may refuse before open ports close; a server may be restarting. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long SHORTEST_PAUSE_MILLIS = 200;
  private static final long LONGEST_PAUSE_MILLIS = 1000;
  private static final long PAUSE_MILLIS_PER_TARGET = 5;

  private final ProxyLoops loops;
  private final ScheduledExecutorService host;
  private final Runnable onResult;
  private final AtomicBoolean doubted = new AtomicBoolean();

  private List<Target> targets = List.of();
  private boolean hasUdp;
  private @Nullable Target witness;
  private @Nullable CompletableFuture<@Nullable Target> search;
  private @Nullable Future<?> nextSearch;

  /** Since when all searches have found no witness; null if the last one has. */
  private @Nullable Long refusedSince;

  /** Whether a search of the present {@link #targets} has ended. */
  private boolean searched;

  /** {@code onResult}: run on the host thread after each search that ends by itself. */
  ServerWatch(ProxyLoops loops, ScheduledExecutorService host, Runnable onResult) {
    this.loops = loops;
    this.host = host;
    this.onResult = onResult;
  }

  /** Sets the service's ports; none when it is no longer published. */
  void use(List<IngressPort> ports) {
    hasUdp = ports.stream().anyMatch(port -> port.protocol() == Protocol.UDP);
    List<Target> now = targetsOf(ports);
    if (now.equals(targets)) {
      return;
    }
    targets = now;
    searched = false;
    search = null;
    if (now.isEmpty()) {
      refusedSince = null;
    } else if (witness == null || !now.contains(witness)) {
      search();
    }
  }

  private static List<Target> targetsOf(List<IngressPort> ports) {
    Set<Target> all = new LinkedHashSet<>();
    for (IngressPort port : ports) {
      if (port.protocol() != Protocol.TCP || !port.balancing().ejectOutliers()) {
        continue;
      }
      for (Backend backend : port.backends()) {
        if (backend.weight() > 0) {
          all.add(new Target(backend.address(), backend.port(), backend.source()));
          if (backend.ipv6() != null && port.clientAddress() == ClientAddress.PRESERVE) {
            all.add(new Target(backend.ipv6(), backend.port(), null));
          }
        }
        if (all.size() > MOST_TARGETS) {
          return List.of();
        }
      }
    }
    return List.copyOf(all);
  }

  /** Notes that all tasks have refused a client. Any thread; costs a search a second at most. */
  void doubt() {
    if (doubted.compareAndSet(false, true) && !host.isShutdown()) {
      host.execute(this::searchForDoubt);
    }
  }

  private void searchForDoubt() {
    var _ = host.schedule(() -> doubted.set(false), LONGEST_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    if (search == null && refusedSince == null) {
      search();
    }
  }

  private void search() {
    if (nextSearch != null) {
      nextSearch.cancel(false);
    }
    if (targets.isEmpty()) {
      return;
    }
    Set<Target> order = new LinkedHashSet<>();
    if (witness != null && targets.contains(witness)) {
      order.add(witness);
    }
    order.addAll(targets);
    witness = null;
    search = SynProbe.start(loops.first(), List.copyOf(order));
    var _ =
        search.thenRunAsync(
            () -> {
              if (collect()) {
                onResult.run();
              }
            },
            host);
  }

  /** Waits for a running search, until that time of {@link System#nanoTime} at the latest. */
  void awaitSearch(long untilNanos) {
    if (search != null) {
      var _ =
          search
              .thenApply(_ -> true)
              .completeOnTimeout(false, untilNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
              .join();
      var _ = collect();
    }
  }

  /** Takes the result of the search; false if there is none yet. */
  private boolean collect() {
    if (search == null || !search.isDone()) {
      return false;
    }
    witness = search.join();
    search = null;
    searched = true;
    if (witness != null) {
      refusedSince = null;
      return true;
    }
    long since = refusedSince == null ? System.nanoTime() : refusedSince;
    refusedSince = since;
    // A hundredth of the time so far: a server that starts slowly is noticed promptly.
    long pause = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since) / 100;
    pause = Math.clamp(pause, SHORTEST_PAUSE_MILLIS, LONGEST_PAUSE_MILLIS);
    pause = Math.max(pause, PAUSE_MILLIS_PER_TARGET * targets.size());
    nextSearch = host.schedule(this::search, pause, TimeUnit.MILLISECONDS);
    return true;
  }

  /** Whether the service has no server, for a port that is open or not. */
  boolean findsNoServer(boolean open) {
    Long since = refusedSince;
    return since != null
        && searched
        && ((!open && !hasUdp) || System.nanoTime() - since >= GRACE_NANOS);
  }

  /**
   * Whether the ports may close. A server that is controlled over UDP may open them at any time.
   */
  boolean mayClose() {
    return !hasUdp;
  }
}
