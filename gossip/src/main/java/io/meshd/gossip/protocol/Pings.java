package io.meshd.gossip.protocol;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.membership.MemberTable;
import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.spi.Timers;
import io.meshd.gossip.spi.Timers.Timer;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.Message.Ack;
import io.meshd.gossip.wire.Message.IndirectPing;
import io.meshd.gossip.wire.Message.Nack;
import io.meshd.gossip.wire.Message.Ping;
import io.meshd.gossip.wire.Message.Source;
import io.meshd.gossip.wire.PacketCodec;
import io.meshd.gossip.wire.StreamMessage;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends pings, matches acks to them and answers other members' pings. Also pings a third node for a
 * member, which gets that node's ack. After the time-out it gets a nack, which shows that at least
 * this node is reachable.
 */
final class Pings {
  private static final int MAX_RELAYED = 1024;

  private final MemberTable members;
  private final PacketSender packets;
  private final Timers timers;
  private final Timing timing;
  private final Counters counters;
  private final Map<Long, AckListener> listeners = new HashMap<>();
  private int relayed;
  private long nextSeqNo;

  /** Receives the answers to a ping. */
  interface AckListener {
    void ack();

    void nack();
  }

  Pings(
      MemberTable members,
      PacketSender packets,
      Timers timers,
      Timing timing,
      Counters counters,
      long firstSeqNo) {
    this.members = members;
    this.packets = packets;
    this.timers = timers;
    this.timing = timing;
    this.counters = counters;
    this.nextSeqNo = firstSeqNo;
  }

  /** Reserves a sequence number, whose answers go to {@code listener} until {@link #forget}. */
  long open(AckListener listener) {
    long seqNo = nextSeqNo++ & 0xffff_ffffL;
    listeners.put(seqNo, listener);
    return seqNo;
  }

  void forget(long seqNo) {
    listeners.remove(seqNo);
  }

  Ping ping(long seqNo, String node) {
    return new Ping(seqNo, node, source());
  }

  Source source() {
    GossipPeer self = members.self();
    return new Source(self.address().ip(), self.address().port(), self.name());
  }

  void received(Ack ack) {
    AckListener listener = listeners.get(ack.seqNo());
    if (listener != null) {
      listener.ack();
    }
  }

  void received(Nack nack) {
    AckListener listener = listeners.get(nack.seqNo());
    if (listener != null) {
      listener.nack();
    }
  }

  void received(Ping ping, Address from) {
    if (isForThisNode(ping)) {
      answer(from, ping.source(), PacketCodec.encode(new Ack(ping.seqNo(), Bytes.EMPTY)));
    }
  }

  /** Answers a ping that came over a stream. */
  @Nullable StreamMessage answer(Ping ping) {
    return isForThisNode(ping) ? new StreamMessage.Probe(new Ack(ping.seqNo(), Bytes.EMPTY)) : null;
  }

  private boolean isForThisNode(Ping ping) {
    if (ping.node().isEmpty() || ping.node().equals(members.self().name())) {
      return true;
    }
    counters.add(GossipCounter.PINGS_FOR_ANOTHER_NAME);
    return false;
  }

  void received(IndirectPing request, Address from) {
    if (relayed >= MAX_RELAYED || request.target().isEmpty()) {
      counters.add(GossipCounter.RELAYED_PINGS_REFUSED);
      return;
    }
    relayed++;
    new RelayedPing(request, from);
  }

  private final class RelayedPing implements AckListener {
    private final IndirectPing request;
    private final Address from;
    private final long seqNo;
    private final Timer timeout;

    RelayedPing(IndirectPing request, Address from) {
      this.request = request;
      this.from = from;
      seqNo = open(this);
      GossipPeer target = members.peer(request.node());
      long allowance = target == null ? 0 : target.allowance();
      timeout = timers.after(Math.max(timing.probeTimeout().toNanos(), allowance), this::timedOut);
      byte[] ping = PacketCodec.encode(ping(seqNo, request.node()));
      send(request.node(), new Address(request.target(), request.port()), ping);
    }

    @Override
    public void ack() {
      timeout.cancel();
      end();
      answer(from, request.source(), PacketCodec.encode(new Ack(request.seqNo(), Bytes.EMPTY)));
    }

    @Override
    public void nack() {}

    private void timedOut() {
      end();
      if (request.nack()) {
        answer(from, request.source(), PacketCodec.encode(new Nack(request.seqNo())));
      }
    }

    private void end() {
      forget(seqNo);
      relayed--;
    }
  }

  private void answer(Address from, Source source, byte[] message) {
    Address to =
        source.address().isEmpty() || source.port() == 0
            ? from
            : new Address(source.address(), source.port());
    send(source.node(), to, message);
  }

  private void send(String node, Address to, byte[] message) {
    GossipPeer peer = members.peer(node);
    if (peer != null && peer.address().equals(to)) {
      packets.send(peer, message);
    } else {
      packets.send(to, message);
    }
  }
}
