package io.meshd.dataplane.lb;

import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.ForwardingSpec.Choice;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The backends of one virtual IP, and the choice of one for a new flow. Never chosen are backends
 * that drain, that have no weight, or that the connection has tried already. Ejected ones are
 * avoided unless no other is left. If the service asks for it, those on this node come first, and
 * then those at its site. A new backend's share grows by slow start. Immutable except for the
 * backends' loads.
 */
public final class ServiceTable {

  /** Attempts to draw a backend that may serve, before all backends are compared. */
  private static final int DRAWS = 16;

  private final Balancing balancing;
  private final long slowStartMillis;
  private final Candidate[] candidates;
  private final Group all;

  /** The groups that are tried before all backends, the nearest first. */
  private final Group[] preferred;

  private final int[] addresses;

  /** Sorted addresses of the backends that do not respond. */
  private final int[] silent;

  private final @Nullable SuccessorWait successorWait;

  /** Some of the backends. {@code byAddress}: null unless the service has client affinity. */
  private record Group(WeightedPicker picker, @Nullable MaglevTable byAddress) {}

  /** Called by {@link LoadBalancer#service}. */
  ServiceTable(
      Balancing balancing, List<Candidate> candidates, @Nullable SuccessorWait successorWait) {
    this.balancing = balancing;
    slowStartMillis = balancing.slowStartNanos() / 1_000_000;
    this.candidates = candidates.toArray(Candidate[]::new);
    all = group(balancing, candidates, _ -> true);
    List<Group> near = new ArrayList<>();
    if (balancing.preferLocal()) {
      near.add(group(balancing, candidates, Candidate::local));
    }
    if (!balancing.sameSite().isEmpty()) {
      near.add(group(balancing, candidates, one -> balancing.sameSite().contains(one.load().id)));
    }
    preferred = near.toArray(Group[]::new);
    addresses = candidates.stream().mapToInt(Candidate::ip).sorted().toArray();
    silent =
        candidates.stream().filter(Candidate::silent).mapToInt(Candidate::ip).sorted().toArray();
    this.successorWait = successorWait;
  }

  private static Group group(
      Balancing balancing, List<Candidate> candidates, Predicate<Candidate> included) {
    WeightedPicker picker = new WeightedPicker(candidates, included);
    if (balancing.choice() != Choice.CLIENT_ADDRESS) {
      return new Group(picker, null);
    }
    List<MaglevTable.Member> members = new ArrayList<>();
    for (Candidate one : candidates) {
      boolean takes = !one.draining() && included.test(one);
      members.add(new MaglevTable.Member(one.load().id, takes ? one.weight() : 0));
    }
    return new Group(picker, MaglevTable.of(members));
  }

  /**
   * A backend's status for the next choice.
   *
   * @param ip IPv4 address, first byte highest
   * @param weight configured weight
   * @param weightNow weight that slow start allows now
   * @param local whether it is on this node
   * @param ejected whether new flows to the port avoid it for a while
   */
  public record BackendStatus(
      int ip,
      int weight,
      double weightNow,
      int openFlows,
      boolean draining,
      boolean local,
      boolean ejected) {}

  /** The status of every backend; port and clocks as in {@link #choose}. */
  List<BackendStatus> statuses(int port, long nowMillis, long nowMonotonic) {
    return Arrays.stream(candidates)
        .map(
            one ->
                new BackendStatus(
                    one.ip(),
                    one.weight(),
                    one.weightAt(nowMillis, slowStartMillis),
                    one.load().openFlows(),
                    one.draining(),
                    one.local(),
                    balancing.ejectOutliers()
                        && one.load().ejections().isEjected(port, nowMonotonic)))
        .toList();
  }

  /** Whether the service still has that backend. */
  public boolean has(int backend) {
    return Arrays.binarySearch(addresses, backend) >= 0;
  }

  /** Whether that backend does not respond, so that it keeps only its TCP connections. */
  public boolean isSilent(int backend) {
    return Arrays.binarySearch(silent, backend) >= 0;
  }

  Candidate[] candidates() {
    return candidates;
  }

  /** Null for a service that is to have no tasks. */
  @Nullable SuccessorWait successorWait() {
    return successorWait;
  }

  boolean hasAffinity() {
    return balancing.choice() == Choice.CLIENT_ADDRESS;
  }

  /** Whether failed connections eject a backend. */
  public boolean ejectsOutliers() {
    return balancing.ejectOutliers();
  }

  /**
   * Chooses a backend for a new flow, or another one for a refused connection.
   *
   * @param port port of the flow, by {@link Ejections#port}
   * @param tried backends already tried, as in {@link BalancedFlow#tried}
   * @param nowMillis milliseconds since the epoch, for slow start
   * @param nowMonotonic milliseconds of the monotonic clock that ejections use
   * @return null if no backend is left
   */
  public @Nullable Candidate choose(
      int client, int port, long tried, long nowMillis, long nowMonotonic, RandomGenerator random) {
    for (Group group : preferred) {
      Candidate near = from(group, true, client, port, tried, nowMillis, nowMonotonic, random);
      if (near != null) {
        return near;
      }
    }
    Candidate healthy = from(all, true, client, port, tried, nowMillis, nowMonotonic, random);
    return healthy != null
        ? healthy
        : from(all, false, client, port, tried, nowMillis, nowMonotonic, random);
  }

  private @Nullable Candidate from(
      Group group,
      boolean onlyHealthy,
      int client,
      int port,
      long tried,
      long nowMillis,
      long nowMonotonic,
      RandomGenerator random) {
    return group.byAddress == null
        ? ofTwo(group.picker, onlyHealthy, port, tried, nowMillis, nowMonotonic, random)
        : byAddress(group.byAddress, group.picker, client, port, tried, onlyHealthy, nowMonotonic);
  }

  /** The backend with fewer flows for its weight, of two drawn at random, which may be the same. */
  private @Nullable Candidate ofTwo(
      WeightedPicker picker,
      boolean onlyHealthy,
      int port,
      long tried,
      long nowMillis,
      long nowMonotonic,
      RandomGenerator random) {
    Candidate a = draw(picker, onlyHealthy, port, tried, nowMillis, nowMonotonic, random);
    if (a == null) {
      return null;
    }
    Candidate b = draw(picker, onlyHealthy, port, tried, nowMillis, nowMonotonic, random);
    return b == null ? a : lighter(a, b, nowMillis);
  }

  /**
   * Draws a backend that may serve, with a probability by its current weight. Draws by full weight
   * first, and again if the backend may not serve or slow start rejects it. So the time does not
   * depend on the number of backends, unless hardly any may serve.
   */
  private @Nullable Candidate draw(
      WeightedPicker picker,
      boolean onlyHealthy,
      int port,
      long tried,
      long nowMillis,
      long nowMonotonic,
      RandomGenerator random) {
    for (int i = 0; i < DRAWS && !picker.isEmpty(); i++) {
      Candidate candidate = picker.draw(random);
      if (mayServe(candidate, onlyHealthy, port, tried, nowMonotonic)) {
        double weight = candidate.weightAt(nowMillis, slowStartMillis);
        if (weight == candidate.weight() || random.nextDouble() * candidate.weight() < weight) {
          return candidate;
        }
      }
    }
    double total = 0;
    for (Candidate candidate : picker.candidates()) {
      if (mayServe(candidate, onlyHealthy, port, tried, nowMonotonic)) {
        total += candidate.weightAt(nowMillis, slowStartMillis);
      }
    }
    double left = random.nextDouble() * total;
    Candidate drawn = null;
    for (Candidate candidate : picker.candidates()) {
      if (left >= 0 && mayServe(candidate, onlyHealthy, port, tried, nowMonotonic)) {
        drawn = candidate;
        left -= candidate.weightAt(nowMillis, slowStartMillis);
      }
    }
    return drawn;
  }

  private Candidate lighter(Candidate a, Candidate b, long nowMillis) {
    double ofA = (a.load().openFlows() + 1) / a.weightAt(nowMillis, slowStartMillis);
    double ofB = (b.load().openFlows() + 1) / b.weightAt(nowMillis, slowStartMillis);
    return ofB < ofA ? b : a;
  }

  private boolean mayServe(
      Candidate candidate, boolean onlyHealthy, int port, long tried, long nowMonotonic) {
    return candidate.takesFlows()
        && (tried & candidate.triedBit()) == 0
        && !(onlyHealthy
            && balancing.ejectOutliers()
            && candidate.load().ejections().isEjected(port, nowMonotonic));
  }

  /**
   * Chooses by the client's address. If the backend is ejected or was tried, the hash is hashed
   * again. Until then all nodes choose the same backend.
   */
  private @Nullable Candidate byAddress(
      MaglevTable table,
      WeightedPicker members,
      int client,
      int port,
      long tried,
      boolean onlyHealthy,
      long nowMonotonic) {
    long hash = MaglevTable.hash(client);
    for (int i = 0; i < MaglevTable.MOST_LOOKUPS; i++) {
      int index = table.lookup(hash);
      if (index < 0) {
        return null;
      }
      if (mayServe(candidates[index], onlyHealthy, port, tried, nowMonotonic)) {
        return candidates[index];
      }
      hash = MaglevTable.rehash(hash);
    }
    for (Candidate candidate : members.candidates()) {
      if (mayServe(candidate, onlyHealthy, port, tried, nowMonotonic)) {
        return candidate;
      }
    }
    return null;
  }
}
