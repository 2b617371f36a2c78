package io.meshd.gossip.membership;

import io.meshd.gossip.spi.Timers.Timer;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.Message.Versions;
import io.meshd.gossip.wire.PushPull.Liveness;
import io.meshd.gossip.wire.PushPull.NodeState;
import io.meshd.gossip.wire.Tags;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A row of the member table; this node has one too. Only {@link MemberTable} changes it. */
public final class GossipPeer {
  /** A member that has paused answers late too, which must not hide its death for long. */
  private static final long LONGEST_ROUND_TRIP = 3_000_000_000L;

  final String name;
  Address address;
  Bytes meta = Bytes.EMPTY;
  Versions versions = Versions.UNKNOWN;
  long incarnation = -1;
  Liveness state = Liveness.DEAD;
  long changedAt;
  private long roundTripNanos = -1;
  @Nullable Suspicion suspicion;
  private @Nullable Map<String, String> tags;

  /** The members that suspect this one, and the timer that declares it dead. */
  static final class Suspicion {
    final Set<String> suspectedBy = new HashSet<>();
    final long since;
    Timer timer;

    Suspicion(String first, long since, Timer timer) {
      suspectedBy.add(first);
      this.since = since;
      this.timer = timer;
    }
  }

  GossipPeer(String name, Address address) {
    this.name = name;
    this.address = address;
  }

  public String name() {
    return name;
  }

  public Address address() {
    return address;
  }

  public Liveness state() {
    return state;
  }

  public long incarnation() {
    return incarnation;
  }

  public Versions versions() {
    return versions;
  }

  /** Whether the state is alive or suspect. */
  public boolean lives() {
    return state == Liveness.ALIVE || state == Liveness.SUSPECT;
  }

  /** Time of the last change of state, by the gossip clock. */
  public long changedAt() {
    return changedAt;
  }

  public void answeredAfter(long nanos) {
    roundTripNanos = nanos;
  }

  /** Time from the last direct ping to its ack, in nanoseconds; -1 before the first. */
  public long roundTripNanos() {
    return roundTripNanos;
  }

  /** Nanoseconds that a time limit allows for one round trip to this member. */
  public long allowance() {
    return Math.clamp(roundTripNanos, 0, LONGEST_ROUND_TRIP) * 3 / 2;
  }

  /** Tags from the meta data; empty for a memberlist node without serf. */
  public Map<String, String> tags() {
    Map<String, String> known = tags;
    if (known == null) {
      known = Tags.decode(meta);
      tags = known;
    }
    return known;
  }

  void meta(Bytes meta) {
    if (!this.meta.equals(meta)) {
      this.meta = meta;
      tags = null;
    }
  }

  NodeState toNodeState() {
    return new NodeState(name, address.ip(), address.port(), meta, incarnation, state, versions);
  }

  @Override
  public String toString() {
    return name + " " + address + " " + state + " " + incarnation;
  }
}
