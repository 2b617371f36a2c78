package io.meshd.daemon.network.peers;

import io.meshd.daemon.network.peers.PeerFacts.Announcer;
import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.network.peers.PresenceCodec.BackendRecord;
import io.meshd.daemon.network.peers.PresenceCodec.Place;
import io.meshd.daemon.state.RecordMap;
import io.meshd.dataplane.RoundTrip;
import io.meshd.gossip.GossipListener;
import io.meshd.gossip.MemberStatus;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.PushPull.Liveness;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * Collects gossip's events into {@link PeerFacts}. Written by the gossip thread, and by threads
 * that leave a network; any thread may read the newest {@link #facts}.
 */
final class PeerTable implements GossipListener {
  /** How long connections wait for a dead node. There may be no leader to declare it down. */
  static final Duration STALL_LIMIT = Duration.ofSeconds(30);

  private final Duration stallLimit;
  private final String self;
  private final Runnable changed;
  private final Runnable lifeChanged;
  private final FloatingTopic floating = new FloatingTopic();
  private final SilentNodes silent = new SilentNodes(this::publish);

  // Guarded by this.
  private final Map<Key, Place> places = new HashMap<>();
  private final Map<Key, BackendRecord> backends = new HashMap<>();

  /** The endpoints of each announcer whose complete list is known. */
  private final Map<Announcer, PMap<String, Presence>> complete = new HashMap<>();

  /** By node ID; the value tells one death from the next. */
  private final Map<String, Object> recentlyDead = new HashMap<>();

  private PMap<String, Life> nodes = HashTreePMap.empty();

  /** The same as {@link #complete}, in the form of the facts. */
  private PMap<String, Map<String, Presence>> announced = RecordMap.empty();

  private final Map<String, String> rings = new ConcurrentHashMap<>();
  private final LongAdder unreadable = new LongAdder();
  private final LongAdder deaths = new LongAdder();
  private volatile PeerFacts facts = PeerFacts.NONE;

  private record Key(Announcer announcer, String endpoint) {}

  /**
   * @param self this node's ID
   * @param changed called on the gossip thread after each change; must be quick
   * @param lifeChanged called too when the change is gossip's verdict on a node
   */
  PeerTable(String self, Runnable changed, Runnable lifeChanged, Duration stallLimit) {
    this.stallLimit = stallLimit;
    this.lifeChanged = lifeChanged;
    this.self = self;
    this.changed = changed;
  }

  /** Sets the source of the round trip to a node, by its ID. */
  void useRoundTrips(Function<String, RoundTrip> source) {
    silent.useRoundTrips(source);
  }

  PeerFacts facts() {
    return facts;
  }

  FloatingTopic floating() {
    return floating;
  }

  /** Counts unreadable records, as a newer daemon may send, and members declared dead. */
  Map<String, Long> counters() {
    return Map.of("records_unreadable", unreadable.sum(), "members_declared_dead", deaths.sum());
  }

  /** The node's digest of the keys it holds; null if it announced none. */
  @Nullable String rings(String nodeId) {
    return rings.get(nodeId);
  }

  @Override
  public synchronized void member(MemberStatus member) {
    if (member.name().equals(self)) {
      return;
    }
    String held = member.tags().get(Peers.RINGS_TAG);
    if (held == null || member.state() == Liveness.LEFT) {
      rings.remove(member.name());
    } else {
      rings.put(member.name(), held);
    }
    Life life =
        switch (member.state()) {
          case ALIVE -> Life.ALIVE;
          case SUSPECT -> Life.SUSPECTED;
          case DEAD, LEFT -> Life.GONE;
        };
    Life before = nodes.get(member.name());
    if (before != life) {
      if (recentlyDead.containsKey(member.name())) {
        // Gossip shows its records again after this call, one by one. Until then the state counts.
        forget(announcer -> announcer.node().equals(member.name()));
        recentlyDead.remove(member.name());
      }
      follow(member, before, life);
      nodes = nodes.plus(member.name(), life);
      if (member.state() == Liveness.DEAD) {
        deaths.increment();
        beginStall(member.name());
      }
      publish();
      lifeChanged.run();
    }
    if (member.state() == Liveness.LEFT) {
      // If the node returns, it starts without endpoints.
      forget(announcer -> announcer.node().equals(member.name()));
    }
  }

  private void beginStall(String node) {
    Object death = new Object();
    recentlyDead.put(node, death);
    CompletableFuture.delayedExecutor(
            stallLimit.toNanos(), TimeUnit.NANOSECONDS, Thread::startVirtualThread)
        .execute(() -> endStall(node, death));
  }

  private synchronized void endStall(String node, Object death) {
    if (recentlyDead.remove(node, death)) {
      publish();
    }
  }

  private void follow(MemberStatus member, @Nullable Life before, Life now) {
    Duration lease = KernelLease.of(member.tags());
    if (member.state() == Liveness.LEFT) {
      silent.forget(member.name());
    } else if (now == Life.ALIVE) {
      silent.heard(member.name());
    } else if (before == Life.ALIVE && !lease.isZero()) {
      silent.suspected(member.name(), member.address().toSocketAddress(), lease);
    }
  }

  /** Forgets the nodes that are not listed and have been gone for a while, and returns them. */
  synchronized List<String> forgetUnlisted(Set<String> listed) {
    List<String> unlisted =
        nodes.keySet().stream()
            .filter(
                id ->
                    !listed.contains(id)
                        && nodes.get(id) == Life.GONE
                        && !recentlyDead.containsKey(id))
            .toList();
    if (!unlisted.isEmpty()) {
      nodes = nodes.minusAll(unlisted);
      publish();
    }
    return unlisted;
  }

  /** Forgets a network that this node no longer follows. */
  synchronized void forgetNetwork(String network) {
    forget(announcer -> announcer.network().equals(network));
  }

  private void forget(Predicate<Announcer> gone) {
    places.keySet().removeIf(key -> gone.test(key.announcer));
    backends.keySet().removeIf(key -> gone.test(key.announcer));
    for (Announcer announcer : List.copyOf(complete.keySet())) {
      if (gone.test(announcer)) {
        complete.remove(announcer);
        announced = announced.minus(announcer.key());
      }
    }
    publish();
  }

  @Override
  public synchronized void record(String topic, String owner, String key, @Nullable Bytes value) {
    Announcer owned = new Announcer(owner, topic);
    if (topic.equals(FloatingTopic.NAME)) {
      floating.record(owner, key, value);
    } else if (key.startsWith(PresenceCodec.ENDPOINT)) {
      Key endpoint = new Key(owned, key.substring(PresenceCodec.ENDPOINT.length()));
      put(places, endpoint, value == null ? null : PresenceCodec.place(value), value);
    } else if (key.startsWith(PresenceCodec.BACKEND)) {
      Key endpoint = new Key(owned, key.substring(PresenceCodec.BACKEND.length()));
      put(backends, endpoint, value == null ? null : PresenceCodec.backend(value), value);
    } else {
      unreadable.increment();
    }
  }

  private <T> void put(Map<Key, T> into, Key key, @Nullable T read, @Nullable Bytes value) {
    if (read != null) {
      into.put(key, read);
    } else {
      into.remove(key);
      if (value != null) {
        unreadable.increment();
      }
    }
    PMap<String, Presence> all = complete.get(key.announcer);
    if (all != null) {
      Presence presence = presence(key);
      announce(
          key.announcer,
          presence == null ? all.minus(key.endpoint) : all.plus(key.endpoint, presence));
    }
  }

  private void announce(Announcer announcer, PMap<String, Presence> endpoints) {
    complete.put(announcer, endpoints);
    announced = announced.plus(announcer.key(), endpoints);
    publish();
  }

  private @Nullable Presence presence(Key key) {
    Place place = places.get(key);
    BackendRecord backend = backends.getOrDefault(key, BackendRecord.NONE);
    return place == null
        ? null
        : new Presence(
            place.address(), place.mac(), backend.answers(), backend.since(), place.assignment());
  }

  @Override
  public synchronized void complete(String topic, String owner) {
    Announcer owned = new Announcer(owner, topic);
    if (!complete.containsKey(owned) && !topic.equals(FloatingTopic.NAME)) {
      PMap<String, Presence> all = RecordMap.empty();
      for (Key key : places.keySet()) {
        Presence presence = key.announcer.equals(owned) ? presence(key) : null;
        if (presence != null) {
          all = all.plus(key.endpoint, presence);
        }
      }
      announce(owned, all);
    }
  }

  /** Only gossip needs to know who follows a topic. */
  @Override
  public void follows(String topic, String member, boolean follows) {}

  private synchronized void publish() {
    facts = new PeerFacts(nodes, announced, silent.unattended(), Set.copyOf(recentlyDead.keySet()));
    changed.run();
  }

  void close() {
    silent.close();
  }
}
