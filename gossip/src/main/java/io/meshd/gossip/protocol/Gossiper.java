package io.meshd.gossip.protocol;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.membership.MemberTable;
import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.spi.Timers;
import io.meshd.gossip.spi.Timers.Timer;
import io.meshd.gossip.wire.PushPull.Liveness;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends changes to random members in rounds. A new change starts a quick round, so it spreads
 * through the cluster in milliseconds; regular rounds repeat changes until each was sent as often
 * as {@link Timing#retransmits} says, since packets get lost. Without changes or receivers no timer
 * runs.
 */
final class Gossiper {
  /** Wait before a quick round, so that changes made together share a packet. */
  private static final long BATCH_NANOS = 5_000_000;

  /** Shortest time between two quick rounds. */
  private static final long QUICK_INTERVAL_NANOS = 40_000_000;

  /**
   * Quick rounds for application data alone. While such changes keep coming, the regular rounds
   * carry most of them, many in a packet. Changes of members always get a quick round.
   */
  private static final int QUICK_DATA_ROUNDS = 8;

  private static final Duration QUICK_DATA_INTERVAL = Duration.ofSeconds(1);

  private final TokenBucket quickDataRounds;
  private final MemberTable members;
  private final PayloadDelegate payload;
  private final PacketSender packets;
  private final Timers timers;
  private final Timing timing;
  private boolean running;
  private long lastQuick;

  /** Next moment for a regular round; none takes place while there are no changes. */
  private long nextRegular;

  private @Nullable Timer quick;
  private @Nullable Timer regular;

  Gossiper(
      MemberTable members,
      PayloadDelegate payload,
      PacketSender packets,
      Timers timers,
      Timing timing) {
    this.members = members;
    this.payload = payload;
    this.packets = packets;
    this.timers = timers;
    this.timing = timing;
    lastQuick = timers.nanos() - QUICK_INTERVAL_NANOS;
    quickDataRounds = new TokenBucket(QUICK_DATA_ROUNDS, QUICK_DATA_INTERVAL, timers.nanos());
  }

  void start(RandomGenerator random) {
    running = true;
    nextRegular = timers.nanos() + random.nextLong(timing.gossipInterval().toNanos());
    scheduleRegular();
  }

  void stop() {
    running = false;
    if (regular != null) {
      regular.cancel();
      regular = null;
    }
    if (quick != null) {
      quick.cancel();
      quick = null;
    }
  }

  /** Starts a quick round soon. */
  void gossipSoon() {
    if (!running) {
      return;
    }
    scheduleRegular();
    if (quick == null
        && (!members.broadcasts().isEmpty() || quickDataRounds.tryTake(timers.nanos()))) {
      long due = lastQuick + QUICK_INTERVAL_NANOS - timers.nanos();
      quick = timers.after(Math.max(BATCH_NANOS, due), this::quick);
    }
  }

  private void quick() {
    quick = null;
    lastQuick = timers.nanos();
    gossip();
  }

  private void scheduleRegular() {
    if (regular != null) {
      return;
    }
    long interval = timing.gossipInterval().toNanos();
    long late = timers.nanos() - nextRegular;
    if (late >= 0) {
      nextRegular += (late / interval + 1) * interval;
    }
    regular = timers.after(nextRegular - timers.nanos(), this::regular);
  }

  private void regular() {
    regular = null;
    gossip();
    boolean changes = !members.broadcasts().isEmpty() || payload.hasBroadcasts();
    // Without receivers the changes stay; a new member is another one, and starts the rounds again.
    if (running && changes && members.sampler().has(this::receivesGossip)) {
      scheduleRegular();
    }
  }

  private void gossip() {
    Set<GossipPeer> recipients = new LinkedHashSet<>();
    if (!members.broadcasts().isEmpty()) {
      recipients.addAll(members.sampler().sample(timing.gossipFanout(), this::receivesGossip));
    }
    recipients.addAll(payload.recipients());
    for (GossipPeer peer : recipients) {
      packets.send(peer);
    }
  }

  private boolean receivesGossip(GossipPeer peer) {
    return peer.lives()
        || (peer.state() == Liveness.DEAD
            && timers.nanos() - peer.changedAt() < timing.gossipToTheDead().toNanos());
  }
}
