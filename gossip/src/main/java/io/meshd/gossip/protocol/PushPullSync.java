package io.meshd.gossip.protocol;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.membership.MemberTable;
import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.spi.GossipTransport;
import io.meshd.gossip.spi.Timers;
import io.meshd.gossip.spi.Timers.Timer;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.PushPull;
import io.meshd.gossip.wire.PushPull.Liveness;
import io.meshd.gossip.wire.Serf;
import io.meshd.gossip.wire.StreamMessage;
import io.meshd.gossip.wire.WireException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges full state over streams: with every seed to join, now and then with a random member,
 * and again and again with dead members and with seeds at whose address no member lives. The last
 * is how the halves of a split cluster find each other again.
 */
final class PushPullSync {
  private static final long TIMEOUT_NANOS = 10_000_000_000L;

  /**
   * How long an attempt to reconnect holds up the next one. Most such members are still away, but
   * the attempt goes on, because one may be behind a slow link.
   */
  private static final long RECONNECT_TURN_NANOS = 2_000_000_000L;

  private final MemberTable members;
  private final PayloadDelegate payload;
  private final LamportTime time;
  private final GossipTransport transport;
  private final Timers timers;
  private final Timing timing;
  private final RandomGenerator random;
  private final Supplier<Collection<Address>> seeds;
  private final Counters counters;
  private @Nullable Timer periodic;
  private @Nullable Timer reconnect;

  /** Ends the turn of the running attempt to reconnect; null without one. */
  private @Nullable Timer turn;

  /**
   * The seeds of the last search that found no seed missing and no member dead. Null after a change
   * of a member, which makes another search necessary.
   */
  private @Nullable Collection<Address> completeSeeds;

  PushPullSync(
      MemberTable members,
      PayloadDelegate payload,
      LamportTime time,
      GossipTransport transport,
      Timers timers,
      Timing timing,
      RandomGenerator random,
      Supplier<Collection<Address>> seeds,
      Counters counters) {
    this.members = members;
    this.payload = payload;
    this.time = time;
    this.transport = transport;
    this.timers = timers;
    this.timing = timing;
    this.random = random;
    this.seeds = seeds;
    this.counters = counters;
  }

  /** Exchanges state with every seed at once, and later again with those that did not answer. */
  void start() {
    for (Address seed : missingSeeds()) {
      exchange(seed, true, TIMEOUT_NANOS, joined -> {});
    }
    long first = random.nextLong(timing.pushPullInterval().toNanos());
    periodic = timers.after(first, this::periodic);
    reconnect = timers.after(timing.reconnectInterval().toNanos(), this::reconnect);
  }

  void stop() {
    if (periodic != null) {
      periodic.cancel();
    }
    if (reconnect != null) {
      reconnect.cancel();
    }
  }

  private void periodic() {
    periodic = timers.after(timing.pushPullNanos(members.living()), this::periodic);
    for (GossipPeer peer : members.sampler().sample(1, p -> p.state() == Liveness.ALIVE)) {
      exchange(peer.address(), false, TIMEOUT_NANOS, done -> {});
    }
  }

  /**
   * Begins to reach for dead members and missing seeds, if there are any. To be called when a
   * member has died, and with each probe: so no timer wakes a node that misses nobody.
   */
  @SuppressWarnings("ReferenceEquality") // seeds that change come in another collection
  void reconnectIfNeeded() {
    Collection<Address> now = seeds.get();
    if (reconnect != null || now == completeSeeds) {
      return;
    }
    if (members.sampler().has(peer -> peer.state() == Liveness.DEAD) || !missingSeeds().isEmpty()) {
      reconnectLater();
    } else {
      completeSeeds = now;
    }
  }

  /** Notes that a member's state or address has changed: it may be missed from now on. */
  void memberChanged() {
    completeSeeds = null;
  }

  private void reconnectLater() {
    long interval = timing.reconnectInterval().toNanos();
    reconnect = timers.after(interval / 2 + random.nextLong(interval), this::reconnect);
  }

  private void reconnect() {
    reconnect = null;
    Set<Address> missing = missingSeeds();
    List<Address> absent = new ArrayList<>(missing);
    for (GossipPeer peer : members.sampler().sample(1, p -> p.state() == Liveness.DEAD)) {
      absent.add(peer.address());
    }
    if (absent.isEmpty()) {
      return;
    }
    reconnectLater();
    if (turn == null) {
      Timer own = timers.after(RECONNECT_TURN_NANOS, () -> turn = null);
      turn = own;
      Address address = absent.get(random.nextInt(absent.size()));
      exchange(address, true, TIMEOUT_NANOS, _ -> endTurn(own));
      // A seed that was a member lately is the likeliest to be back, among any number of others.
      List<GossipPeer> lost =
          members
              .sampler()
              .sample(1, peer -> peer.state() == Liveness.DEAD && missing.contains(peer.address()));

      if (!lost.isEmpty() && !lost.getFirst().address().equals(address)) {
        exchange(lost.getFirst().address(), true, TIMEOUT_NANOS, _ -> {});
      }
    }
  }

  private void endTurn(Timer own) {
    if (own.equals(turn)) {
      own.cancel();
      turn = null;
    }
  }

  private Set<Address> missingSeeds() {
    Set<Address> missing = new HashSet<>(seeds.get());
    for (GossipPeer peer : members.peers()) {
      if (peer.lives()) {
        missing.remove(peer.address());
      }
    }
    return missing;
  }

  /** Exchanges state with one node; {@code done} is told whether it succeeded. */
  void exchange(Address with, boolean join, long timeoutNanos, Consumer<Boolean> done) {
    transport.request(
        with,
        state(join),
        timeoutNanos,
        new GossipTransport.Answer() {
          @Override
          public void received(StreamMessage answer) {
            boolean state = answer instanceof StreamMessage.State;
            counters.add(state ? GossipCounter.EXCHANGES : GossipCounter.EXCHANGES_FAILED);
            if (answer instanceof StreamMessage.State(PushPull theirs)) {
              merge(theirs);
            }
            done.accept(state);
          }

          @Override
          public void failed(String reason) {
            counters.add(GossipCounter.EXCHANGES_FAILED);
            done.accept(false);
          }
        });
  }

  /** Answers another node with the state from before its own is merged. */
  StreamMessage answer(PushPull theirs) {
    StreamMessage ours = state(false);
    counters.add(GossipCounter.EXCHANGES_ANSWERED);
    merge(theirs);
    return ours;
  }

  private StreamMessage state(boolean join) {
    return new StreamMessage.State(
        new PushPull(join, members.states(), Serf.state(time.now(), payload.state())));
  }

  private void merge(PushPull theirs) {
    members.merge(theirs.nodes());
    try {
      Serf.State state = Serf.readState(theirs.userState());
      time.witness(state.time());
      if (!state.payload().isEmpty()) {
        payload.merge(state.payload());
      }
    } catch (WireException e) {
      counters.add(GossipCounter.BAD_PAYLOADS);
    }
  }
}
