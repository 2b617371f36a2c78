package io.meshd.gossip.protocol;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.membership.MemberTable;
import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.spi.GossipTransport;
import io.meshd.gossip.spi.Timers;
import io.meshd.gossip.spi.Timers.Timer;
import io.meshd.gossip.wire.Message.Ack;
import io.meshd.gossip.wire.Message.IndirectPing;
import io.meshd.gossip.wire.Message.Suspect;
import io.meshd.gossip.wire.PacketCodec;
import io.meshd.gossip.wire.PushPull.Liveness;
import io.meshd.gossip.wire.StreamMessage;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Probes the members in turn, one per interval. A member that has just sent a ping gets its probe
 * too: it may have ended since, and it may be one that sends but receives nothing.
 *
 * <pre>
 *    0 ms   ping by packet; an ack ends the probe
 *  500 ms   three other members are asked to ping, and a ping goes over a stream;
 *           an ack on either way ends the probe
 *  700 ms   if the machine refused the stream, no process listens there: the member is
 *           suspected, as acks through others had time to arrive
 * 1000 ms   no ack: the member is suspected, and each asked member that sent no nack raises
 *           this node's health score; with a score of n it takes n seconds longer
 * </pre>
 *
 * <p>An ack still measures the round trip when its probe has ended. Both waits follow that
 * measurement, so a slow member is suspected once at most. The next probe does not wait for it.
 */
final class Prober {
  private static final int NACKS_SINCE_PROTOCOL = 4;

  /** Wait after a refused stream, for acks through other members. */
  private static final long REFUSED_WAIT_NANOS = 200_000_000;

  /** How long an ack may come after its ping. */
  private static final long LATE_ACK_NANOS = 10_000_000_000L;

  private final MemberTable members;
  private final Pings pings;
  private final PacketSender packets;
  private final GossipTransport transport;
  private final Timers timers;
  private final Timing timing;
  private final Counters counters;
  private final Runnable beside;
  private boolean stopped;

  /** {@code beside}: runs with each probe, when the node is awake anyway. */
  Prober(
      MemberTable members,
      Pings pings,
      PacketSender packets,
      GossipTransport transport,
      Timers timers,
      Timing timing,
      Counters counters,
      Runnable beside) {
    this.members = members;
    this.pings = pings;
    this.packets = packets;
    this.transport = transport;
    this.timers = timers;
    this.timing = timing;
    this.counters = counters;
    this.beside = beside;
  }

  /** Starts at a random moment, so that the members of a cluster do not probe in step. */
  void start(RandomGenerator random) {
    timers.after(random.nextLong(timing.probeInterval().toNanos()), this::probeNext);
  }

  void stop() {
    stopped = true;
  }

  private void probeNext() {
    if (stopped) {
      return;
    }
    members.forget();
    beside.run();
    GossipPeer peer = members.sampler().nextToProbe();
    if (peer == null) {
      timers.after(timing.probeInterval().toNanos(), this::probeNext);
    } else {
      counters.add(GossipCounter.PROBES);
      new Probe(peer).begin();
    }
  }

  private final class Probe implements Pings.AckListener {
    private final GossipPeer peer;
    private final long began = timers.nanos();
    private final long incarnation;
    private long directSeqNo;
    private boolean acked;

    /** Of the pings through others and over a stream; -1 before them. */
    private long seqNo = -1;

    private boolean followed;
    private int nacksMissing;
    private boolean nacksWanted;
    private @Nullable Timer step;

    Probe(GossipPeer peer) {
      this.peer = peer;
      this.incarnation = peer.incarnation();
    }

    void begin() {
      directSeqNo = pings.open(new DirectAck());
      byte[] ping = PacketCodec.encode(pings.ping(directSeqNo, peer.name()));
      if (peer.state() == Liveness.ALIVE) {
        packets.send(peer, ping);
      } else {
        // Tells the suspect of the suspicion, so that it can refute.
        String self = members.self().name();
        Suspect suspect = new Suspect(peer.incarnation(), peer.name(), self);
        packets.send(peer, ping, PacketCodec.encode(suspect));
      }
      long timeout = timing.probeTimeout().toNanos();
      step = timers.after(Math.max(timeout, peer.allowance()), this::askOthers);
      if (isSlow(peer)) {
        follow();
      }
    }

    private boolean isSlow(GossipPeer member) {
      return 2 * member.allowance() > timing.probeTimeout().toNanos();
    }

    /** Only the ack to the first ping has not come through another member. */
    private final class DirectAck implements Pings.AckListener {
      @Override
      public void ack() {
        acked = true;
        pings.forget(directSeqNo);
        peer.answeredAfter(timers.nanos() - began);
        Probe.this.ack();
      }

      @Override
      public void nack() {}
    }

    private void askOthers() {
      seqNo = pings.open(this);
      counters.add(GossipCounter.PROBES_LATE);
      List<GossipPeer> helpers =
          members
              .sampler()
              .sample(timing.indirectProbes(), p -> p != peer && p.state() == Liveness.ALIVE);
      for (GossipPeer helper : helpers) {
        boolean nack = helper.versions().protocolMax() >= NACKS_SINCE_PROTOCOL;
        if (nack) {
          nacksWanted = true;
          nacksMissing += isSlow(helper) ? 0 : 1;
        }
        packets.send(
            helper,
            PacketCodec.encode(
                new IndirectPing(
                    seqNo,
                    peer.address().ip(),
                    peer.address().port(),
                    peer.name(),
                    nack,
                    pings.source())));
      }
      long whole = members.awareness().scale(timing.probeInterval().toNanos());
      // Not by the clock: a pause of this process must not shorten the second attempt.
      // A stream takes two round trips.
      long left =
          Math.max(Math.max(1, whole - timing.probeTimeout().toNanos()), 2 * peer.allowance());
      step = timers.deadline(left, this::fail);
      transport.request(
          peer.address(),
          new StreamMessage.Probe(pings.ping(seqNo, peer.name())),
          left,
          new StreamAck());
    }

    private final class StreamAck implements GossipTransport.Answer {
      @Override
      public void received(StreamMessage answer) {
        if (answer instanceof StreamMessage.Probe(Ack ack) && ack.seqNo() == seqNo && isPending()) {
          counters.add(GossipCounter.PROBES_BY_STREAM_ONLY);
          end();
        }
      }

      @Override
      public void failed(String reason) {
        // An ack by packet, or the time-out, still decides.
      }

      @Override
      public void refused() {
        if (step != null) {
          step.cancel();
          step = timers.deadline(REFUSED_WAIT_NANOS, Probe.this::suspect);
        }
      }
    }

    @Override
    public void ack() {
      if (isPending()) {
        members.awareness().add(-1);
        end();
      }
    }

    @Override
    public void nack() {
      nacksMissing--;
    }

    private void fail() {
      members.awareness().add(nacksWanted ? Math.max(0, nacksMissing) : 1);
      suspect();
    }

    private void suspect() {
      counters.add(GossipCounter.PROBES_FAILED);
      end();
      if (peer.lives()) {
        members.suspect(new Suspect(incarnation, peer.name(), members.self().name()));
      }
    }

    private boolean isPending() {
      return step != null;
    }

    private void end() {
      if (step != null) {
        step.cancel();
        step = null;
      }
      pings.forget(seqNo);
      if (!acked) {
        timers.after(LATE_ACK_NANOS, () -> pings.forget(directSeqNo));
      }
      follow();
    }

    /** Schedules the next probe, once. */
    private void follow() {
      if (!followed) {
        followed = true;
        long due = began + timing.probeInterval().toNanos() - timers.nanos();
        timers.after(Math.max(0, due), Prober.this::probeNext);
      }
    }
  }
}
