package io.meshd.daemon.network.peers;

import io.meshd.api.Mesh;
import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.view.ChangePace;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.loop.EventLoopGuard;
import io.meshd.dataplane.sys.thread.ControlLoop;
import io.meshd.gossip.Gossip;
import io.meshd.gossip.GossipConfig;
import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.protocol.Reachability;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.KeyRing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * This node's part in gossip. Passes its part of each version of the state, corrected by what other
 * nodes announce ({@link LocalStateView}), to one listener, and again after each announcement, at a
 * {@link ChangePace}, but immediately when a node fails or returns. Announces what this node has.
 *
 * <p>Sends nothing before the first {@link #announce}, because the first announcement replaces what
 * the others know from the last run. Also sends nothing until the state has keys: gossip is never
 * sent in clear.
 */
public final class Peers implements StateListener, AutoCloseable {

  /** Default port for UDP and TCP, the same as Docker Swarm's. */
  public static final int PORT = 7946;

  private static final long LEAVE_SECONDS = 5;

  private static final String VTEP_TAG = "vtep";

  /** {@link ClusterRecord#ringsDigest} of the keys that the node holds. */
  static final String RINGS_TAG = "rings";

  private final String self;
  private final int port;
  private final String vtep;
  private final Consumer<PeerView> listener;
  private final PeerTable table;
  private final NodeRoundTrips roundTrips = new NodeRoundTrips();
  private final OverruledNodes overruled = new OverruledNodes();

  // Used on the thread only.
  private final LocalStateView own;
  private final DisconnectedNodes disconnected = new DisconnectedNodes();

  private final Gossip gossip;
  private final ControlLoop rounds;

  /**
   * The last announcement, by network and endpoint ID; used by the thread that calls {@link
   * #announce}.
   */
  private final Map<String, Map<String, Presence>> announced = new HashMap<>();

  // Guarded by this.
  private final NewestState states = new NewestState();
  private List<String> keys = List.of();
  private String rings = "";

  /** The record whose keys {@link #rings} stands for. */
  private @Nullable ClusterRecord ringsOf;

  private Duration lease = Duration.ZERO;
  private boolean hasAnnounced;
  private boolean started;

  private volatile boolean followsLeader;
  private volatile Set<IpAddress> silentPaths = Set.of();

  /** The first version that a manager has confirmed to this daemon. */
  private final AtomicLong firstCurrent = new AtomicLong(Long.MAX_VALUE);

  private volatile Collection<Address> seeds = List.of();

  /**
   * Binds UDP and TCP, and sends nothing yet.
   *
   * @param self node ID
   * @param address where other nodes reach this one, without port
   * @param bind for UDP and TCP; the port is the same on every node
   * @param vtep underlay address for VXLAN
   * @param listener gets the views, on a thread of this class
   * @throws IOException when the port is taken
   */
  public Peers(
      String self, String address, InetSocketAddress bind, String vtep, Consumer<PeerView> listener)
      throws IOException {
    this(self, address, bind, vtep, listener, new ChangePace(System.nanoTime())::next);
  }

  /** {@code pace} returns the pause before a round, given {@link System#nanoTime}. */
  Peers(
      String self,
      String address,
      InetSocketAddress bind,
      String vtep,
      Consumer<PeerView> listener,
      LongFunction<Duration> pace)
      throws IOException {
    this.self = self;
    this.port = bind.getPort();
    this.vtep = vtep;
    this.listener = listener;
    this.own = new LocalStateView(self);
    rounds =
        new ControlLoop("peers", "combine the state with gossip", () -> passOn(pace))
            .stuckAfter(Duration.ofSeconds(30))
            .onPlatformThread();
    this.table = new PeerTable(self, rounds::wake, rounds::wakeUrgently, PeerTable.STALL_LIMIT);
    table.useRoundTrips(roundTrips::to);
    gossip =
        Gossip.open(
            new GossipConfig(
                self,
                bind,
                addressOf(address),
                System.currentTimeMillis(),
                Map.of(VTEP_TAG, vtep),
                "",
                null,
                () -> seeds,
                Timing.lan()),
            table);
    EventLoopGuard.exitOnDeath("gossip", gossip.thread());
    rounds.start();
  }

  public NodeRoundTrips roundTrips() {
    return roundTrips;
  }

  /** Moves gossip's sockets to another IP address. */
  public void listenOn(InetAddress ip) throws IOException {
    gossip.listenOn(ip);
  }

  private Address addressOf(String ip) {
    return Address.of(new InetSocketAddress(InetAddress.ofLiteral(ip), port));
  }

  /** Continues with the previous daemon's {@link PeerView}. Call it before any other state. */
  public synchronized void resume(
      ClusterState part, List<Assignment> assignments, Set<String> withdrawn) {
    own.resume(part, assignments, withdrawn);
    states.resume(part);
    follow(null);
  }

  @Override
  public synchronized void onState(ClusterState state) {
    ClusterState before = states.newest();
    states.give(state);
    follow(before);
  }

  /** Sets whether every change of the state reaches this node at present. */
  public void setFollowsLeader(boolean now) {
    if (now != followsLeader) {
      followsLeader = now;
      rounds.wakeUrgently();
    }
  }

  /** Whether this node uses others that are dead in gossip, so that only probes show a failure. */
  public boolean reliesOnProbes() {
    return !overruled.isEmpty();
  }

  /** Sets the VTEPs that do not respond to the probes of the data path. */
  public void setSilentPaths(Set<IpAddress> vteps) {
    if (!vteps.equals(silentPaths)) {
      silentPaths = vteps;
      rounds.wakeUrgently();
    }
  }

  /** Notes that a manager confirms this version of the state. */
  @SuppressWarnings("ReferenceEquality") // whether another state was chosen
  public synchronized void onCurrent(long version) {
    ClusterState before = states.newest();
    states.confirm(version);
    if (firstCurrent.compareAndSet(Long.MAX_VALUE, version)) {
      rounds.wake();
    }
    if (states.newest() != before) {
      follow(before);
    }
  }

  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  private void follow(@Nullable ClusterState before) {
    ClusterState state = Objects.requireNonNull(states.newest());
    boolean otherNodes = before == null || before.nodes() != state.nodes();
    if (otherNodes) {
      roundTrips.use(state.nodes().values());
      // A worker that returns finds the others itself.
      seeds =
          state.nodes().values().stream()
              .filter(node -> !node.id().equals(self) && (node.manager() || !node.gone()))
              .map(node -> addressOf(node.address()))
              .toList();
    }
    useKeys(state.cluster());
    if (otherNodes && before != null && hasOtherStatus(before, state)) {
      rounds.wakeUrgently();
    } else {
      rounds.wake();
    }
  }

  /** Whether a node of both states has another status in the second. */
  private static boolean hasOtherStatus(ClusterState before, ClusterState state) {
    for (NodeRecord node : state.nodes().values()) {
      NodeRecord former = before.nodes().get(node.id());
      if (former != null && (former.status() != node.status() || former.lost() != node.lost())) {
        return true;
      }
    }
    return false;
  }

  private synchronized void useKeys(@Nullable ClusterRecord cluster) {
    if (cluster == null || cluster.gossipKeys().equals(keys)) {
      return;
    }
    keys = cluster.gossipKeys();
    List<Bytes> ring = new ArrayList<>();
    for (String key : keys) {
      ring.add(Bytes.owning(Base64.getDecoder().decode(key)));
    }
    if (!ring.isEmpty()) {
      gossip.keys(KeyRing.of(ring));
    }
    startWhenReady();
  }

  /**
   * Announces which keys this node holds: gossip's, which are used as soon as a state arrives, and
   * the switch's, which use this state's keys by now.
   */
  @SuppressWarnings("ReferenceEquality") // versions share a record that has not changed
  public synchronized void holdsKeysOf(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    if (cluster == ringsOf) {
      return;
    }
    ringsOf = cluster;
    String digest = cluster == null ? "" : cluster.ringsDigest();
    if (!digest.equals(rings)) {
      rings = digest;
      retag();
    }
  }

  /**
   * Announces how long this node's kernel carries the frames of open flows without the daemon. The
   * other nodes keep its endpoints for so long.
   */
  public synchronized void leaseKernel(Duration time) {
    if (!time.equals(lease)) {
      lease = time;
      retag();
    }
  }

  private void retag() {
    Map<String, String> tags = new HashMap<>(Map.of(VTEP_TAG, vtep));
    if (!rings.isEmpty()) {
      tags.put(RINGS_TAG, rings);
    }
    if (!lease.isZero()) {
      tags.put(KernelLease.TAG, KernelLease.text(lease));
    }
    var _ = gossip.retag(tags);
  }

  /** The announced digest of a node's keys, also for this node; null if there is none. */
  public @Nullable String rings(String nodeId) {
    if (!nodeId.equals(self)) {
      return table.rings(nodeId);
    }
    synchronized (this) {
      return rings;
    }
  }

  private synchronized void startWhenReady() {
    if (!started && hasAnnounced && !keys.isEmpty()) {
      started = true;
      var _ = gossip.start();
    }
  }

  private void passOn(LongFunction<Duration> pace) throws InterruptedException {
    if (wholeState() == null) {
      return;
    }
    rounds.pause(pace.apply(System.nanoTime()));
    ClusterState newest;
    ClusterState given;
    synchronized (this) {
      newest = states.newest();
      given = states.given();
    }
    if (newest != null) {
      if (followsLeader) { // or an unlisted node may have joined after this state
        for (String removed : table.forgetUnlisted(newest.nodes().keySet())) {
          var _ = gossip.forget(removed);
        }
      }
      long now = System.nanoTime();
      PeerFacts facts = table.facts().with(disconnected.overdue(newest, now), unreachable(newest));
      disconnected.untilNext(now).ifPresent(rounds::repeatIn);
      if (given != null && given.version() >= firstCurrent.get()) {
        own.setCaughtUp();
      }
      own.setFollowsLeader(followsLeader);
      listener.accept(own.view(newest, given, overruled.correct(facts, newest, followsLeader)));
    }
  }

  private Set<String> unreachable(ClusterState state) {
    Set<IpAddress> silent = silentPaths;
    return state.nodes().values().stream()
        .filter(node -> !silent.isEmpty() && !node.id().equals(self))
        .filter(node -> silent.contains(IpAddress.parse(node.vtep())))
        .map(NodeRecord::id)
        .collect(Collectors.toSet());
  }

  /**
   * Announces everything that this node has. Call it from one thread at a time.
   *
   * @param here endpoints by network ID and endpoint ID, with an entry for each network of this
   *     node
   */
  public void announce(Map<String, Map<String, Presence>> here) {
    for (String network : new HashSet<>(announced.keySet())) {
      if (!here.containsKey(network)) {
        announced.remove(network);
        var _ = gossip.unfollow(network).thenRun(() -> table.forgetNetwork(network));
      }
    }
    here.forEach(
        (network, presences) -> {
          if (!announced.containsKey(network)) {
            announced.put(network, new HashMap<>());
            var _ = gossip.follow(network);
          }
          announceNetwork(network, announced.get(network), presences);
        });
    synchronized (this) {
      hasAnnounced = true;
      startWhenReady();
    }
  }

  private void announceNetwork(
      String network, Map<String, Presence> before, Map<String, Presence> presences) {
    for (String id : new HashSet<>(before.keySet())) {
      if (!presences.containsKey(id)) {
        before.remove(id);
        var _ = gossip.withdraw(network, PresenceCodec.BACKEND + id);
        var _ = gossip.withdraw(network, PresenceCodec.ENDPOINT + id);
      }
    }
    presences.forEach(
        (id, presence) -> {
          if (presence.equals(before.put(id, presence))) {
            return;
          }
          var _ =
              gossip.publish(
                  network, PresenceCodec.ENDPOINT + id, PresenceCodec.endpoint(presence));
          Bytes backend = PresenceCodec.backend(presence);
          var _ =
              backend == null
                  ? gossip.withdraw(network, PresenceCodec.BACKEND + id)
                  : gossip.publish(network, PresenceCodec.BACKEND + id, backend);
        });
  }

  /** Announces a text for each floating address of the cluster, and withdraws all others. */
  public void announceFloating(Map<String, String> byAddress) {
    table.floating().publish(gossip, byAddress);
  }

  /** What the other nodes have announced for a floating address, by node ID. */
  public Map<String, String> floating(String address) {
    return table.floating().of(address);
  }

  /** Gossip's verdict on a node; null if it was not heard of since this daemon started. */
  public @Nullable Life life(String nodeId) {
    return table.facts().nodes().get(nodeId);
  }

  /** Checks whether another node's gossip answers this node's packets, and its streams. */
  public CompletableFuture<Reachability> reach(String nodeId, Duration timeout) {
    return gossip.reach(nodeId, timeout);
  }

  /** Waits for {@link #reach}. One protocol is enough, as for gossip's own probes. */
  public boolean answersPing(String nodeId, Duration timeout) throws InterruptedException {
    try {
      Reachability ways =
          reach(nodeId, timeout).get(timeout.multipliedBy(2).toMillis(), TimeUnit.MILLISECONDS);
      return ways.packets() || ways.streams();
    } catch (java.util.concurrent.ExecutionException | TimeoutException _) {
      return false; // gossip is closed
    }
  }

  /**
   * The newest state as the managers agreed on it; null before there is one. After a restart it may
   * be only this node's part.
   */
  public synchronized @Nullable ClusterState wholeState() {
    return states.newest();
  }

  /** A snapshot of gossip's state; null before there is a cluster state. */
  public Mesh.@Nullable Gossip view() {
    ClusterState state = wholeState();
    Map<String, Long> counters = new HashMap<>(table.counters());
    counters.put("assignments_rejected", own.rejectedAssignments());
    return state == null ? null : GossipView.of(self, gossip.status().join(), counters, state);
  }

  /** Announces that this node leaves for good; waits 5 s at most until the others know. */
  public void leave() {
    try {
      gossip.leave().get(LEAVE_SECONDS, TimeUnit.SECONDS);
    } catch (java.util.concurrent.ExecutionException | TimeoutException e) {
      return; // the others will declare this node dead
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends without an announcement: this node's tasks keep running without the daemon. */
  @Override
  public void close() {
    rounds.close();
    gossip.close();
    table.close();
  }
}
