package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.lb.Ejection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ready backends of one published port.
 *
 * <p>{@link #replace} is called by one thread; {@link #choose} by any.
 */
final class BackendPool {
  private final Map<BackendHealth.Key, BackendHealth> known = new HashMap<>();
  private volatile List<Backend> given = List.of();
  private volatile Balancing balancing = Balancing.DEFAULT;
  private volatile BackendPicker all = new BackendPicker(List.of(), Balancing.DEFAULT);

  private volatile Function<String, RoundTrip> roundTrips = _ -> RoundTrip.NONE;
  private final AtomicInteger version = new AtomicInteger();

  /** The backends that are tried first, if the port asks for it: this node's, then its site's. */
  private volatile List<BackendPicker> preferred = List.of();

  /** Sets the list. A backend that stays keeps its load and history; weight 0 excludes one. */
  void replace(List<Backend> backends, Balancing balancing) {
    if (backends.equals(given) && balancing.equals(this.balancing)) {
      return;
    }
    given = backends;
    Map<BackendHealth.Key, BackendHealth> next = new HashMap<>();
    List<BackendHealth> ready = new ArrayList<>();
    List<BackendHealth> onThisNode = new ArrayList<>();
    List<BackendHealth> atThisSite = new ArrayList<>();
    for (Backend backend : backends) {
      if (backend.weight() <= 0) {
        continue;
      }
      BackendHealth.Key key = BackendHealth.Key.of(backend);
      BackendHealth health = known.get(key);
      if (health == null) {
        health = new BackendHealth(backend);
      } else {
        health.update(backend);
      }
      next.put(key, health);
      ready.add(health);
      if (balancing.preferLocal() && backend.local()) {
        onThisNode.add(health);
      }
      if (balancing.sameSite().contains(backend.taskId())) {
        atThisSite.add(health);
      }
    }
    known.clear();
    known.putAll(next);
    this.balancing = balancing;
    preferred =
        Stream.of(onThisNode, atThisSite)
            .filter(near -> !near.isEmpty())
            .map(near -> new BackendPicker(near, balancing))
            .toList();
    all = new BackendPicker(ready, balancing);
    version.incrementAndGet();
  }

  /** Whether a backend of the next list loses its source, whose replies it will no longer route. */
  boolean givesUpSource(List<Backend> next) {
    return next.stream()
        .anyMatch(
            backend -> {
              BackendHealth health = known.get(BackendHealth.Key.of(backend));
              String before = health == null ? null : health.backend().source();
              return before != null && !before.equals(backend.source());
            });
  }

  /**
   * The view of a backend that the previous daemon chose; a new one if it is not in the list, such
   * as a draining task. Not during {@link #replace}.
   */
  BackendHealth healthOf(Backend backend) {
    BackendHealth health = known.get(BackendHealth.Key.of(backend));
    return health == null ? new BackendHealth(backend) : health;
  }

  /** Sets the source of the round trip to a backend, by its ID. It must not block. */
  void useRoundTrips(Function<String, RoundTrip> source) {
    roundTrips = source;
  }

  /** Nanoseconds that the link to a backend's node adds to a connect. */
  long delayOf(BackendHealth backend) {
    return roundTrips.apply(backend.backend().taskId()).allowance();
  }

  /** Nanoseconds by which a connect to this backend may exceed its limit. */
  long patienceWith(BackendHealth backend) {
    long affinity = balancing.byClientAddress() ? Ejection.AFFINITY_MILLIS : 0;
    return delayOf(backend) + TimeUnit.MILLISECONDS.toNanos(affinity);
  }

  /** Whether a backend that refuses connections is avoided. */
  boolean ejects() {
    return balancing.ejectOutliers();
  }

  /** Whether a ready backend is left out because of its weight. */
  boolean hasWeightless() {
    return given.stream().anyMatch(backend -> backend.weight() <= 0);
  }

  int size() {
    return all.size();
  }

  /** Grows with each change of the list. */
  int version() {
    return version.get();
  }

  boolean has(BackendHealth backend) {
    return all.backends().contains(backend);
  }

  /**
   * The backend for the next attempt of a connection, or null when all were tried.
   *
   * @param tried backends on which this connection already failed
   * @param client hash of the client's address
   */
  @Nullable BackendHealth choose(Collection<BackendHealth> tried, long client, long nowNanos) {
    return pick(preferred, all, tried, client, nowNanos);
  }

  private static @Nullable BackendHealth pick(
      List<BackendPicker> first,
      BackendPicker any,
      Collection<BackendHealth> tried,
      long client,
      long nowNanos) {
    for (BackendPicker picker : first) {
      BackendHealth near = picker.pickHealthy(tried, client, nowNanos);
      if (near != null) {
        return near;
      }
    }
    return any.pickAny(tried, client, nowNanos);
  }

  /** What {@link #choose} would return for a new connection; uses up no turn. */
  @Nullable BackendHealth previewChoice(long client, long nowNanos) {
    List<BackendPicker> copies = preferred.stream().map(BackendPicker::copy).toList();
    return pick(copies, all.copy(), List.of(), client, nowNanos);
  }

  List<PortStatus.BackendStats> statuses() {
    long now = System.nanoTime();
    return all.backends().stream().map(load -> load.status(ejects() && load.ejected(now))).toList();
  }

  /** Backends that may be chosen. */
  List<BackendHealth> backends() {
    return all.backends();
  }
}
