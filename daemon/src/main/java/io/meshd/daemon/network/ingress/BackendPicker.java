package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.dataplane.lb.MaglevTable;
import io.meshd.dataplane.lb.SlowStart;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Picks a backend for a new connection. Thread-safe; only the position in the round changes.
 *
 * <p>By default power of two choices: compares the next backend in turn with a random one and takes
 * the one with fewer open connections for its weight. On equal load the one in turn wins, so an
 * idle service is balanced evenly. Mitzenmacher, "The Power of Two Choices in Randomized Load
 * Balancing", 2001. Turns are dealt by weight, and each backend's turns are spread over the round.
 *
 * <p>With client affinity {@link MaglevTable} picks by the client's address, with the same result
 * on every node. If that backend is ejected or was tried, the client's next place in the table
 * decides, again the same on every node.
 */
final class BackendPicker {
  /** Limit for the turns of a round; weights are rounded to fit. */
  private static final int MAX_TURNS = 2048;

  private final List<BackendHealth> backends;
  private final int[] weights;
  private final Balancing balancing;
  private final int[] turns;
  private final @Nullable MaglevTable table;
  private final AtomicInteger turn = new AtomicInteger();

  BackendPicker(List<BackendHealth> backends, Balancing balancing) {
    this.backends = List.copyOf(backends);
    this.balancing = balancing;
    weights = backends.stream().mapToInt(load -> load.backend().weight()).toArray();
    turns = dealTurns(weights);
    table =
        balancing.byClientAddress() && !backends.isEmpty()
            ? MaglevTable.of(
                backends.stream()
                    .map(BackendHealth::backend)
                    .map(backend -> new MaglevTable.Member(backend.taskId(), backend.weight()))
                    .toList())
            : null;
  }

  /** Copies the position in the round, so the copy picks as {@code other} would next. */
  private BackendPicker(BackendPicker other) {
    backends = other.backends;
    balancing = other.balancing;
    weights = other.weights;
    turns = other.turns;
    table = other.table;
    turn.set(other.turn.get());
  }

  BackendPicker copy() {
    return new BackendPicker(this);
  }

  List<BackendHealth> backends() {
    return backends;
  }

  int size() {
    return backends.size();
  }

  /** A backend that did not fail lately and was not tried, or null. */
  @Nullable BackendHealth pickHealthy(Collection<BackendHealth> tried, long client, long nowNanos) {
    if (backends.isEmpty()) {
      return null;
    }
    if (table != null) {
      long hash = client;
      for (int i = 0; i < MaglevTable.MOST_LOOKUPS; i++) {
        BackendHealth backend = backends.get(table.lookup(hash));
        hash = MaglevTable.rehash(hash);
        if (usable(backend, tried, nowNanos)) {
          return backend;
        }
      }
      return leastLoaded(tried, nowNanos, false);
    }
    int first = nextStarted();
    int other = turns[ThreadLocalRandom.current().nextInt(turns.length)];
    BackendHealth a = backends.get(first);
    BackendHealth b = backends.get(other);
    if (!usable(a, tried, nowNanos) || !usable(b, tried, nowNanos)) {
      return leastLoaded(tried, nowNanos, false);
    }
    boolean lessLoaded =
        (long) b.openConnections() * weights[first] < (long) a.openConnections() * weights[other];
    return lessLoaded && passesSlowStart(b) ? b : a;
  }

  /**
   * Like {@link #pickHealthy}; without a healthy backend, one that failed lately and was not tried.
   */
  @Nullable BackendHealth pickAny(Collection<BackendHealth> tried, long client, long nowNanos) {
    BackendHealth healthy = pickHealthy(tried, client, nowNanos);
    return healthy == null ? leastLoaded(tried, nowNanos, true) : healthy;
  }

  /** The next backend in turn; slow start skips some turns of a new backend. */
  private int nextStarted() {
    int index = nextTurn();
    for (int i = 1; i < turns.length && !passesSlowStart(backends.get(index)); i++) {
      index = nextTurn();
    }
    return index;
  }

  private int nextTurn() {
    return turns[Math.floorMod(turn.getAndIncrement(), turns.length)];
  }

  private boolean passesSlowStart(BackendHealth backend) {
    long slowStart = balancing.slowStartNanos();
    if (slowStart <= 0) {
      return true;
    }
    long age = System.currentTimeMillis() - backend.backend().readySinceMillis();
    double share = SlowStart.share(age, TimeUnit.NANOSECONDS.toMillis(slowStart));
    return share >= 1 || ThreadLocalRandom.current().nextDouble() < share;
  }

  private boolean usable(BackendHealth backend, Collection<BackendHealth> tried, long nowNanos) {
    return !(balancing.ejectOutliers() && backend.ejected(nowNanos)) && !tried.contains(backend);
  }

  /** Scans all for the fewest connections by weight; used when a backend failed lately. */
  private @Nullable BackendHealth leastLoaded(
      Collection<BackendHealth> tried, long nowNanos, boolean includeEjected) {
    BackendHealth best = null;
    int bestIndex = 0;
    int first = backends.isEmpty() ? 0 : nextTurn();
    for (int i = 0; i < backends.size(); i++) {
      int index = (first + i) % backends.size();
      BackendHealth backend = backends.get(index);
      boolean candidate =
          includeEjected ? !tried.contains(backend) : usable(backend, tried, nowNanos);
      if (candidate
          && (best == null
              || (long) backend.openConnections() * weights[bestIndex]
                  < (long) best.openConnections() * weights[index])) {
        best = backend;
        bestIndex = index;
      }
    }
    return best;
  }

  /**
   * A round in which each index comes as often as its weight says, evenly spread. The index that is
   * furthest behind its share comes next (smooth weighted round robin, as in nginx).
   */
  static int[] dealTurns(int[] weights) {
    long sum = 0;
    long divisor = 0;
    for (int weight : weights) {
      sum += weight;
      divisor = gcd(divisor, weight);
    }
    if (sum == 0) {
      return new int[0];
    }
    double scale = Math.min(1.0 / divisor, (double) MAX_TURNS / sum);
    long[] shares = new long[weights.length];
    long total = 0;
    for (int i = 0; i < weights.length; i++) {
      shares[i] = Math.max(1, Math.round(weights[i] * scale));
      total += shares[i];
    }
    long[] behind = new long[weights.length];
    List<Integer> order = new ArrayList<>();
    for (int n = 0; n < total; n++) {
      int next = 0;
      for (int i = 0; i < weights.length; i++) {
        behind[i] += shares[i];
        if (behind[i] > behind[next]) {
          next = i;
        }
      }
      behind[next] -= total;
      order.add(next);
    }
    return order.stream().mapToInt(Integer::intValue).toArray();
  }

  private static long gcd(long a, long b) {
    return b == 0 ? a : gcd(b, a % b);
  }
}
