package io.meshd.dataplane.lb;

import io.meshd.dataplane.BackendFlows;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.RefusedFlows;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.VirtualFlow;
import io.meshd.dataplane.wire.FrameView;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * What all loops share for balancing: flows, the backends' loads and ejections, and the clock. A
 * backend's load is the number of its open flows; the loop that sees a flow open or close counts
 * it.
 */
public final class LoadBalancer implements AutoCloseable {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final long NANOS_PER_MILLI = 1_000_000L;

  /** Ticks in which all records are checked for expiry. */
  private static final int TICKS_PER_SCAN = 50;

  private static final int LEAST_SCAN = 1024;
  private static final int MOST_EVICTIONS = 4;

  /**
   * Time after which a repeated SYN means that the backend did not answer: clients repeat after a
   * second (RFC 6298 section 2), with a timer that may be early.
   */
  private static final int UNANSWERED_MILLIS = 900;

  /** A tick that is this late shows a pause of this process. */
  private static final int PAUSE_MILLIS = 500;

  /** Result of {@link #open}. */
  public enum Opening {
    OPENED,
    NO_BACKEND,
    /** The table is full, and no flow may be evicted. */
    FULL,
    /** The client or its router has used up its share, and none of its flows may be evicted. */
    SHARE_USED,
    /** Another thread has opened the flow, or its replies would look like another flow's. */
    CONFLICT
  }

  private final FlowTable flows;
  private final LongSupplier nanos;
  private final boolean trial;
  private final BackendRegistry backends = new BackendRegistry();
  private final SynStore syns = new SynStore();
  private final RefusedFlowTable refusals = new RefusedFlowTable();
  private final LongAdder opened = new LongAdder();
  private final LongAdder closed = new LongAdder();
  private final LongAdder evicted = new LongAdder();
  private final LongAdder ejections = new LongAdder();
  private final Consumer<BalancedFlow> onExpired = this::forget;
  private final Consumer<BalancedFlow> onEvicted = this::evicted;
  private final BalancedFlow swept = new BalancedFlow();
  private final BalancedFlow evicting = new BalancedFlow();

  /** Waits by network and service. The weak reference frees one with the service's last table. */
  private final Map<String, WeakReference<SuccessorWait>> waits = new HashMap<>();

  private volatile @Nullable FlowCopies copies;
  private volatile IntFunction<RoundTrip> roundTrips = _ -> RoundTrip.NONE;
  private volatile boolean reportsRemovals;
  private volatile int nowSeconds;
  private volatile long pausedFromMillis = Long.MAX_VALUE;
  private volatile long recoveredAtMillis = Long.MIN_VALUE;

  /** Carries established flows in place of the switch. Called by the loops. */
  public interface FlowCopies {
    /** A flow is about to begin, so its replies will need another source. */
    void opened(BalancedFlow flow);

    /** The flow is no longer in the table. */
    void removed(BalancedFlow flow);

    /**
     * The mark that the flow has while its copy is valid, for {@link FlowTable#mark}. The switch
     * reports an established flow without it at once.
     */
    int mark(BalancedFlow flow);

    /**
     * A backend accepts a connection, and the client does not know it yet. The switch is to see the
     * client's next frame, and another one soon.
     *
     * @param backendMac what requests get as destination
     * @param virtualMac what replies get as source
     */
    void accepted(BalancedFlow flow, long backendMac, long virtualMac);

    /**
     * The switch sees a frame of an established flow, the first in this second or since its backend
     * has changed.
     *
     * @param backendMac what requests get as destination
     * @param virtualMac what replies get as source
     */
    void seen(BalancedFlow flow, long backendMac, long virtualMac);

    /** The flow ends: the switch is to see its next frames. */
    void ended(BalancedFlow flow);

    /**
     * Tells when a frame was carried past the switch.
     *
     * @return time of {@link System#nanoTime}, up to a quarter of a second early; 0 if the flow is
     *     not copied
     */
    long carriedNanos(BalancedFlow flow);
  }

  private LoadBalancer(FlowTable flows, LongSupplier nanos, boolean trial) {
    this.flows = flows;
    this.nanos = nanos;
    this.trial = trial;
    nowSeconds = seconds();
    flows.each(swept, this::adopt);
  }

  /**
   * Opens the flow table and adopts the flows in it.
   *
   * @param file file of the flow table; null to keep it in this process's memory
   * @param capacity number of flows
   * @param nanos a monotonic clock that outlives the process, such as {@link System#nanoTime},
   *     which counts from the machine's start
   */
  public static LoadBalancer open(@Nullable Path file, int capacity, LongSupplier nanos)
      throws IOException {
    return new LoadBalancer(FlowTable.open(file, capacity), nanos, false);
  }

  /**
   * A balancer for packet traces, which send no frames. It uses tables made by another balancer,
   * has flows of its own and does not change the backends' loads.
   *
   * @param nanos clock of the other balancer
   */
  public static LoadBalancer trial(LongSupplier nanos) throws IOException {
    return new LoadBalancer(FlowTable.open(null, 1), nanos, true);
  }

  /** The status of a service's backends for new flows to this port. */
  public List<ServiceTable.BackendStatus> statuses(ServiceTable service, int protocol, int port) {
    return service.statuses(
        Ejections.port(protocol, port), System.currentTimeMillis(), monotonicMillis());
  }

  /** Visits every flow, also those that have ended and are kept; on any thread. */
  public void each(Consumer<VirtualFlow> visitor) {
    int millis = nowMillis();
    flows.each(
        new BalancedFlow(),
        flow ->
            visitor.accept(
                new VirtualFlow(
                    (long) (flow.word >>> Short.SIZE) << Integer.SIZE | flow.index,
                    flow.vni(),
                    flow.protocol(),
                    new Ipv4Address(flow.sender()),
                    new Ipv4Address(flow.client()),
                    flow.ports() >>> 16,
                    new Ipv4Address(flow.vip()),
                    flow.ports() & 0xffff,
                    new Ipv4Address(flow.backend()),
                    flow.state().name().toLowerCase(Locale.ROOT),
                    flow.state().isOpen(),
                    FlowTable.wasAnswered(flow),
                    Integer.toUnsignedLong(millis - flow.sinceMillis()),
                    idleSeconds(flow))));
  }

  private int idleSeconds(BalancedFlow flow) {
    int seen = flow.seenSeconds();
    FlowCopies copying = copies;
    if (copying != null && flow.state().mayBeCopied()) {
      seen = Math.max(seen, (int) (copying.carriedNanos(flow) / NANOS_PER_SECOND));
    }
    return Math.max(0, nowSeconds - seen);
  }

  /** Takes over a flow of an earlier process. */
  private void adopt(BalancedFlow flow) {
    BackendState load = backends.of(flow.vni, flow.backend, "");
    flows.load(flow, load.slot());
    if (flow.state().isOpen()) {
      load.opened();
    }
  }

  /** Reports flows from now on, and those that there are as new ones. */
  public void report(FlowCopies to) {
    copies = to;
    flows.each(new BalancedFlow(), to::opened);
  }

  /**
   * Reports removed flows too, from now on. To be called after {@link #report}, when no loop is
   * busy with a frame from before, so that none is reported as removed that was not as new.
   */
  public void reportRemovals() {
    reportsRemovals = true;
  }

  /** Who carries established flows; null if only the switch does. */
  public @Nullable FlowCopies copies() {
    return copies;
  }

  /** Sets the addresses that are on the networks from now on. */
  public void use(EndpointLookup endpoints) {
    flows.use(endpoints);
  }

  /** Sets the source of the round trip to a VTEP, by its key. It must not block or allocate. */
  public void useRoundTrips(IntFunction<RoundTrip> source) {
    roundTrips = source;
  }

  public FlowTable flows() {
    return flows;
  }

  /** Time of the last {@link #tick}. */
  public int nowSeconds() {
    return nowSeconds;
  }

  public int nowMillis() {
    return (int) monotonicMillis();
  }

  private long monotonicMillis() {
    return nanos.getAsLong() / NANOS_PER_MILLI;
  }

  private int seconds() {
    return (int) (nanos.getAsLong() / NANOS_PER_SECOND);
  }

  /** Starts a new spec; {@link #service} and {@link #keep} follow on the same thread. */
  public void beginSpec() {
    backends.beginSpec();
    waits.values().removeIf(wait -> wait.refersTo(null));
  }

  /**
   * Compiles a service.
   *
   * @param isEndpoint whether the network has an endpoint with this IP; others get no flows
   * @param isLocal whether that endpoint is on this node
   */
  public ServiceTable service(
      int vni, ForwardingSpec.VirtualService spec, IntPredicate isEndpoint, IntPredicate isLocal) {
    List<Candidate> candidates = new ArrayList<>();
    for (ForwardingSpec.VipBackend backend : spec.backends()) {
      int ip = backend.ip().bits();
      if (isEndpoint.test(ip)) {
        candidates.add(
            new Candidate(
                candidates.size(),
                backends.of(vni, ip, backend.id()),
                ip,
                backend.weight(),
                backend.draining(),
                backend.silent(),
                isLocal.test(ip),
                backend.readySinceMillis()));
      }
    }
    String key = vni + "/" + spec.id();
    SuccessorWait wait = successorWait(key);
    wait.use(candidates.stream().anyMatch(Candidate::takesFlows), monotonicMillis());
    return new ServiceTable(spec.balancing(), candidates, spec.wantsTasks() ? wait : null);
  }

  private SuccessorWait successorWait(String key) {
    WeakReference<SuccessorWait> known = waits.get(key);
    SuccessorWait wait = known == null ? null : known.get();
    if (wait == null) {
      wait = new SuccessorWait(monotonicMillis());
      waits.put(key, new WeakReference<>(wait));
    }
    return wait;
  }

  /** Keeps a service that has not changed since the last spec. */
  public void keep(ServiceTable service) {
    backends.keep(service.candidates());
  }

  /** Assigns a backend to a new flow and inserts the flow into the table. */
  public Opening open(BalancedFlow flow, ServiceTable service, RandomGenerator random) {
    if (!fitsIntoShare(flow)) {
      return Opening.SHARE_USED;
    }
    int evictions = 0;
    while (true) {
      Candidate chosen = choose(flow, service, random);
      if (chosen == null) {
        return flow.tried == 0 ? Opening.NO_BACKEND : Opening.CONFLICT;
      }
      long triedBefore = flow.tried;
      flow.assign(chosen, nowMillis());
      switch (flows.insert(flow, nowSeconds)) {
        case DONE -> {
          if (!trial) {
            chosen.load().opened();
          }
          opened.increment();
          FlowCopies copying = copies;
          if (copying != null) {
            copying.opened(flow);
          }
          return Opening.OPENED;
        }
        case EXISTS -> {
          return Opening.CONFLICT;
        }
        case FULL -> {
          flow.tried = triedBefore;
          if (++evictions > MOST_EVICTIONS || !evictOne()) {
            return Opening.FULL;
          }
        }
        case REPLY_TAKEN -> {
          // Try the next backend, whose replies may be unambiguous.
        }
      }
    }
  }

  /** Whoever has used up a share makes room with a flow of their own. */
  private boolean fitsIntoShare(BalancedFlow flow) {
    if (flow.router != 0 && flows.hasUsedShareOfRouter(flow.vni, flow.client, flow.router)) {
      return evictOneOf(flow.vni, flow.client);
    }
    return !flows.hasUsedShare(flow.vni, flow.sender()) || evictOneOf(flow.vni, flow.sender());
  }

  private synchronized boolean evictOne() {
    return flows.evict(evicting, onEvicted);
  }

  private synchronized boolean evictOneOf(int vni, int address) {
    return flows.evictOf(vni, address, evicting, onEvicted);
  }

  /**
   * Assigns another backend to a connection that its backend did not accept.
   *
   * @return false if there is none left, or if another loop has just seen the backend accept; the
   *     flow is then unchanged
   */
  public boolean reassign(BalancedFlow flow, ServiceTable service, RandomGenerator random) {
    if (choose(flow, service, random) == null || !flows.removeIfCurrent(flow)) {
      return false;
    }
    forget(flow);
    return open(flow, service, random) == Opening.OPENED;
  }

  /** Whether {@link #reassign} would find another backend. */
  public boolean hasOther(BalancedFlow flow, ServiceTable service, RandomGenerator random) {
    return choose(flow, service, random) != null;
  }

  private @Nullable Candidate choose(
      BalancedFlow flow, ServiceTable service, RandomGenerator random) {
    return service.choose(
        flow.client,
        flow.port(),
        flow.tried,
        System.currentTimeMillis(),
        monotonicMillis(),
        random);
  }

  /** Records that a backend refused a connection or did not answer. */
  public void failed(BalancedFlow flow, ServiceTable service) {
    BackendState load = backends.at(flow.load);
    if (load == null) {
      return;
    }
    load.failed();
    if (service.ejectsOutliers() && load.ejections().failed(flow.port(), monotonicMillis())) {
      ejections.increment();
    }
  }

  /** Records that a client's attempt has failed, and no other backend is tried. */
  public void refused(BalancedFlow flow) {
    refusals.add(flow, nowSeconds);
  }

  /** The latest results of {@link #refused}; on any thread but a loop's. */
  public List<RefusedFlows> refusals() {
    return refusals.read(nowSeconds);
  }

  /** Whether the client should ask again, although no backend takes its flow now. */
  public boolean expectsBackend(BalancedFlow flow, ServiceTable service) {
    SuccessorWait wait = service.successorWait();
    return wait != null && wait.isOpen(flow.port(), monotonicMillis());
  }

  /**
   * Records that a backend accepted a connection.
   *
   * @param service null if it was removed
   */
  public void connected(BalancedFlow flow, @Nullable ServiceTable service) {
    SuccessorWait wait = service == null || trial ? null : service.successorWait();
    if (wait != null) {
      wait.accepted(flow.port(), monotonicMillis());
    }
    BackendState load = backends.at(flow.load);
    if (load != null) {
      load.ejections().connected(flow.port());
    }
  }

  /** Records that an open flow has ended. It may stay in the table for a while. */
  public void closed(BalancedFlow flow) {
    closed.increment();
    BackendState load = backends.at(flow.load);
    if (load != null) {
      load.closed();
    }
  }

  /** Removes a flow. */
  public void remove(BalancedFlow flow) {
    if (flows.remove(flow)) {
      forget(flow);
    }
  }

  private void forget(BalancedFlow flow) {
    FlowCopies copying = copies;
    if (copying != null && reportsRemovals) {
      copying.removed(flow);
    }
    if (flow.state().isOpen()) {
      closed(flow);
    }
  }

  private void evicted(BalancedFlow flow) {
    evicted.increment();
    forget(flow);
  }

  /** Keeps the SYN of a new flow. */
  public void keepSyn(BalancedFlow flow, FrameView frame, boolean partial) {
    syns.put(flow, frame, partial);
  }

  /**
   * Copies the SYN of a flow.
   *
   * @return length of the SYN; 0 if it is no longer kept
   */
  public int copySyn(BalancedFlow flow, MemorySegment to, long at) {
    return syns.copy(flow, to, at);
  }

  /** Advances the clock and expires idle flows; to be called several times a second. */
  public void tick() {
    nowSeconds = seconds();
    int records = Math.max(LEAST_SCAN, flows.highWater() / TICKS_PER_SCAN);
    flows.expire(nowSeconds, records, swept, onExpired);
  }

  /** Announces the next {@link #tick}, so that a pause of this process can be noticed. */
  public void expectTickIn(long delayNanos) {
    long now = monotonicMillis();
    if (now >= pausedFromMillis) {
      recoveredAtMillis = now + UNANSWERED_MILLIS;
    }
    pausedFromMillis = now + delayNanos / NANOS_PER_MILLI + PAUSE_MILLIS;
  }

  /**
   * Whether the backend has had its time to accept. After a pause, its response may be unread.
   *
   * @param vtep key of the backend's VTEP
   */
  public boolean isUnanswered(BalancedFlow flow, ServiceTable service, int vtep) {
    long now = monotonicMillis();
    long limit = Math.max(UNANSWERED_MILLIS, roundTrips.apply(vtep).allowance() / NANOS_PER_MILLI);
    return (int) now - flow.sinceMillis()
            >= limit + (service.hasAffinity() ? Ejection.AFFINITY_MILLIS : 0)
        && now < pausedFromMillis
        && now >= recoveredAtMillis;
  }

  /** The flows of all backends. */
  public List<BackendFlows> backends() {
    return backends.flows(monotonicMillis());
  }

  /** Adds the counters, and the gauges {@code flows.active} and {@code flows.room}. */
  public void addTo(Map<String, Long> totals) {
    totals.put("flows.opened", opened.sum());
    totals.put("flows.closed", closed.sum());
    totals.put("flows.evicted", evicted.sum());
    totals.put("flows.active", (long) flows.size());
    totals.put("flows.room", (long) flows.capacity());
    totals.put("backends.ejections", ejections.sum());
  }

  @Override
  public void close() {
    copies = null; // frees the memory that it shares with the kernel
    flows.close();
  }
}
