package io.meshd.gossip.membership;

import io.meshd.gossip.membership.GossipPeer.Suspicion;
import io.meshd.gossip.spi.Timers;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.Message.Alive;
import io.meshd.gossip.wire.Message.Dead;
import io.meshd.gossip.wire.Message.Suspect;
import io.meshd.gossip.wire.Message.Versions;
import io.meshd.gossip.wire.PacketCodec;
import io.meshd.gossip.wire.PushPull.Liveness;
import io.meshd.gossip.wire.PushPull.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The table of members and the rules that change it (memberlist state.go).
 *
 * <pre>
 *            alive, higher incarnation
 *   +-----------------------------------------+
 *   v             suspect                     |
 * ALIVE --------------------> SUSPECT --------+
 *   ^                            | suspicion timed out, or dead
 *   | alive, higher incarnation  v
 *   +-------------------------- DEAD      LEFT: dead, announced by the member itself
 * </pre>
 *
 * <p>Only a member itself raises its incarnation, and only to refute a suspicion. Messages about an
 * older incarnation are ignored. Each change of the table is gossiped on.
 */
public final class MemberTable {
  /** Above this a member could not refute any more; only forged messages have more. */
  private static final long MAX_INCARNATION = 0xffff_fffeL;

  /** Bound on memory, far above the size of any real cluster. */
  private static final int MAX_MEMBERS = 20_000;

  private final Timing timing;
  private final Timers timers;
  private final MembershipListener listener;
  private final BroadcastQueue broadcasts;
  private final Awareness awareness;
  private final GossipPeer self;

  /** Sorted, so that a simulation with the same seed takes the same course. */
  private final Map<String, GossipPeer> peers = new TreeMap<>();

  private final PeerSampler sampler;
  private int living = 1;
  private boolean leaving;
  private long refutations;

  /** Creates a table with this node alone, at incarnation 1. */
  public MemberTable(
      String name,
      Address address,
      Bytes meta,
      Timing timing,
      Timers timers,
      RandomGenerator random,
      MembershipListener listener) {
    this.timing = timing;
    this.timers = timers;
    this.listener = listener;
    this.sampler = new PeerSampler(random);
    this.broadcasts = new BroadcastQueue(Integer.MAX_VALUE, listener::broadcastQueued);
    awareness = new Awareness(timing.awarenessMax());
    self = new GossipPeer(name, address);
    self.meta(meta);
    self.versions = Versions.OURS;
    self.incarnation = 1;
    self.state = Liveness.ALIVE;
    self.changedAt = timers.nanos();
    peers.put(name, self);
  }

  /** Broadcasts that this node is alive. */
  public void announce() {
    broadcasts.add(self.name, PacketCodec.encode(self.toNodeState().toAlive()), true);
  }

  /** Replaces the meta data of this node, and broadcasts it with a new incarnation. */
  public void announce(Bytes meta) {
    self.meta(meta);
    self.incarnation++;
    announce();
  }

  /** Ends refutation: from now on this node may be declared dead. */
  public void leave() {
    leaving = true;
  }

  /**
   * Broadcasts that this node leaves.
   *
   * @param done called when the message was sent often enough
   */
  public void broadcastDeparture(Runnable done) {
    broadcasts.add(
        self.name,
        PacketCodec.encode(new Dead(self.incarnation, self.name, self.name)),
        true,
        done);
    setState(self, Liveness.LEFT);
  }

  public void alive(Alive alive) {
    if (alive.incarnation() > MAX_INCARNATION
        || alive.address().isEmpty()
        || alive.node().isEmpty()) {
      return;
    }
    if (alive.node().equals(self.name)) {
      aliveSelf(alive);
      return;
    }
    if (!alive.versions().acceptable()) {
      // Push/pull fails in the whole cluster while one member has such versions.
      return;
    }
    Address address = new Address(alive.address(), alive.port());
    GossipPeer peer = peers.get(alive.node());
    Liveness before = Liveness.LEFT;
    if (peer == null) {
      if (peers.size() >= MAX_MEMBERS) {
        return;
      }
      peer = new GossipPeer(alive.node(), address);
      peer.state = Liveness.LEFT;
      peers.put(alive.node(), peer);
      sampler.add(peer);
    } else {
      before = peer.state;
      boolean moved = !peer.address.equals(address);
      long oldest = moved ? peer.incarnation : peer.incarnation + 1;
      if (alive.incarnation() < oldest || (moved && peer.lives())) {
        return;
      }
    }
    endSuspicion(peer);
    peer.address = address;
    peer.meta(alive.meta());
    peer.versions = alive.versions();
    peer.incarnation = alive.incarnation();
    broadcasts.add(peer.name, PacketCodec.encode(alive), false);
    if (peer.state != Liveness.ALIVE) {
      setState(peer, Liveness.ALIVE);
    }
    listener.changed(peer, before);
  }

  private void aliveSelf(Alive alive) {
    boolean same =
        alive.incarnation() == self.incarnation
            && alive.meta().equals(self.meta)
            && alive.versions().equals(self.versions);
    if (alive.incarnation() >= self.incarnation && !same) {
      refute(alive.incarnation());
    }
  }

  public void suspect(Suspect suspect) {
    GossipPeer peer = peers.get(suspect.node());
    if (peer == null
        || suspect.incarnation() < peer.incarnation
        || suspect.incarnation() > MAX_INCARNATION) {
      return;
    }
    if (peer == self) {
      refute(suspect.incarnation());
      return;
    }
    Suspicion suspicion = peer.suspicion;
    if (suspicion != null) {
      confirm(peer, suspicion, suspect);
      return;
    }
    if (peer.state != Liveness.ALIVE) {
      return;
    }
    peer.incarnation = suspect.incarnation();
    broadcasts.add(peer.name, PacketCodec.encode(suspect), suspect.from().equals(self.name));
    setState(peer, Liveness.SUSPECT);
    peer.suspicion =
        new Suspicion(
            suspect.from(), timers.nanos(), declareDeadAfter(peer, timing.suspicion(0, living)));
    listener.changed(peer, Liveness.ALIVE);
  }

  private void confirm(GossipPeer peer, Suspicion suspicion, Suspect suspect) {
    if (suspicion.suspectedBy.size() > timing.confirmationsWanted(living)
        || !suspicion.suspectedBy.add(suspect.from())) {
      return;
    }
    // Relayed, so that other members reach the shortest time-out too.
    broadcasts.add(peer.name, PacketCodec.encode(suspect), false);
    long whole = timing.suspicion(suspicion.suspectedBy.size() - 1, living);
    suspicion.timer.cancel();
    long left = whole - (timers.nanos() - suspicion.since);
    suspicion.timer = declareDeadAfter(peer, Math.max(0, left));
  }

  private Timers.Timer declareDeadAfter(GossipPeer peer, long nanos) {
    return timers.deadline(
        nanos + peer.allowance(), // the suspicion goes to the member, and its refutation back
        () -> {
          if (peer.state == Liveness.SUSPECT) {
            dead(new Dead(peer.incarnation, peer.name, self.name));
          }
        });
  }

  public void dead(Dead dead) {
    GossipPeer peer = peers.get(dead.node());
    if (peer == null
        || dead.incarnation() < peer.incarnation
        || dead.incarnation() > MAX_INCARNATION) {
      return;
    }
    if (peer == self) {
      refute(dead.incarnation());
      return;
    }
    if (!peer.lives()) {
      return;
    }
    endSuspicion(peer);
    Liveness before = peer.state;
    peer.incarnation = dead.incarnation();
    broadcasts.add(peer.name, PacketCodec.encode(dead), dead.from().equals(self.name));
    setState(peer, dead.left() ? Liveness.LEFT : Liveness.DEAD);
    listener.changed(peer, before);
  }

  private void refute(long suspectedIncarnation) {
    if (leaving) {
      return;
    }
    self.incarnation = Math.max(self.incarnation, suspectedIncarnation) + 1;
    refutations++;
    awareness.add(1);
    announce();
  }

  private void endSuspicion(GossipPeer peer) {
    if (peer.suspicion != null) {
      peer.suspicion.timer.cancel();
      peer.suspicion = null;
    }
  }

  private void setState(GossipPeer peer, Liveness state) {
    boolean lived = peer.lives();
    peer.state = state;
    peer.changedAt = timers.nanos();
    living += (peer.lives() ? 1 : 0) - (lived ? 1 : 0);
  }

  /**
   * Merges another node's members. Its dead become suspects, since they may be alive on our side.
   */
  public void merge(List<NodeState> states) {
    for (NodeState state : states) {
      switch (state.state()) {
        case ALIVE -> alive(state.toAlive());
        case LEFT -> dead(new Dead(state.incarnation(), state.name(), state.name()));
        case SUSPECT, DEAD -> suspect(new Suspect(state.incarnation(), state.name(), self.name));
      }
    }
  }

  /** Adds members as alive without gossiping them; known ones stay as they are. */
  public void restore(List<NodeState> states) {
    for (NodeState state : states) {
      if (!peers.containsKey(state.name())) {
        GossipPeer peer = new GossipPeer(state.name(), new Address(state.address(), state.port()));
        peer.meta(state.meta());
        peer.versions = state.versions();
        peer.incarnation = state.incarnation();
        peer.state = Liveness.LEFT;
        peers.put(peer.name, peer);
        sampler.add(peer);
        setState(peer, Liveness.ALIVE);
        listener.changed(peer, Liveness.LEFT);
      }
    }
  }

  /** Removes dead and departed members whose retention time is over. */
  public void forget() {
    if (living == peers.size()) {
      return; // none is dead or has left
    }
    long now = timers.nanos();
    List<GossipPeer> gone = new ArrayList<>();
    for (GossipPeer peer : peers.values()) {
      long keep =
          switch (peer.state) {
            case ALIVE, SUSPECT -> Long.MAX_VALUE;
            case DEAD -> timing.forgetAfter().toNanos();
            case LEFT -> timing.forgetLeftAfter().toNanos();
          };
      if (peer != self && now - peer.changedAt > keep) {
        gone.add(peer);
      }
    }
    gone.forEach(peer -> forget(peer.name));
  }

  /** Removes a member now, unless it lives. */
  public void forget(String name) {
    GossipPeer peer = peers.get(name);
    if (peer != null && peer != self && !peer.lives()) {
      peers.remove(peer.name);
      sampler.remove(peer);
      listener.forgotten(peer);
    }
  }

  public List<NodeState> states() {
    return peers.values().stream().map(GossipPeer::toNodeState).toList();
  }

  public GossipPeer self() {
    return self;
  }

  public @Nullable GossipPeer peer(String name) {
    return peers.get(name);
  }

  /** All members, this node included, by name. */
  public Iterable<GossipPeer> peers() {
    return peers.values();
  }

  /** Picks random members, and the next one to probe. */
  public PeerSampler sampler() {
    return sampler;
  }

  /** Number of alive and suspected members, this node included. */
  public int living() {
    return living;
  }

  public BroadcastQueue broadcasts() {
    return broadcasts;
  }

  public Awareness awareness() {
    return awareness;
  }

  /** How often this node refuted a suspicion. */
  public long refutations() {
    return refutations;
  }
}
