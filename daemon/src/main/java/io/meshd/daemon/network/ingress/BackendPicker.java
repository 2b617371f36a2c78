package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.dataplane.lb.MaglevTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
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

  /** Places in the Maglev table that are tried for a client before load decides. */
  private static final int MAX_LOOKUPS = 16;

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
        balancing.byClientAddress()
            ? new MaglevTable(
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
      for (int i = 0; i < MAX_LOOKUPS; i++) {
        // The golden ratio spreads a client's places over the table.
        BackendHealth backend = backends.get(table.lookup(client + i * 0x9e3779b97f4a7c15L));
        if (usable(backend, tried, nowNanos)) {
          return backend;
        }
      }
      return leastLoaded(tried, nowNanos, false);
    }
    int first = nextStarted(nowNanos);
    int other = turns[ThreadLocalRandom.current().nextInt(turns.length)];
    BackendHealth a = backends.get(first);
    BackendHealth b = backends.get(other);
    if (!usable(a, tried, nowNanos) || !usable(b, tried, nowNanos)) {
      return leastLoaded(tried, nowNanos, false);
    }
    boolean lessLoaded =
        (long) b.openConnections() * weights[first] < (long) a.openConnections() * weights[other];
    return lessLoaded && passesSlowStart(b, nowNanos) ? b : a;
  }

  /**
   * Like {@link #pickHealthy}; without a healthy backend, one that failed lately and was not tried.
   */
  @Nullable BackendHealth pickAny(Collection<BackendHealth> tried, long client, long nowNanos) {
    BackendHealth healthy = pickHealthy(tried, client, nowNanos);
    return healthy == null ? leastLoaded(tried, nowNanos, true) : healthy;
  }

  /** The next backend in turn; slow start skips some turns of a new backend. */
  private int nextStarted(long nowNanos) {
    int index = nextTurn();
    for (int i = 1; i < turns.length && !passesSlowStart(backends.get(index), nowNanos); i++) {
      index = nextTurn();
    }
    return index;
  }

  private int nextTurn() {
    return turns[Math.floorMod(turn.getAndIncrement(), turns.length)];
  }

  private boolean passesSlowStart(BackendHealth backend, long nowNanos) {
    long slowStart = balancing.slowStartNanos();
    if (slowStart <= 0) {
      return true;
    }
    double share = backend.slowStartShare(slowStart, nowNanos, System.currentTimeMillis());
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
