package io.meshd.gossip.protocol;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.spi.GossipTransport;
import io.meshd.gossip.spi.Timers;
import io.meshd.gossip.spi.Timers.Timer;
import io.meshd.gossip.wire.Message.Ack;
import io.meshd.gossip.wire.PacketCodec;
import io.meshd.gossip.wire.StreamMessage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Pings a member by packet and by stream, to tell a caller which of both works. Unlike a probe it
 * needs no other member and does not change the member's state.
 */
final class DirectPing implements Pings.AckListener, GossipTransport.Answer {
  private final Pings pings;
  private final PacketSender packets;
  private final GossipTransport transport;
  private final Timers timers;
  private final Consumer<Reachability> done;
  private long seqNo;
  private boolean byPacket;
  private boolean byStream;
  private boolean streamEnded;
  private @Nullable Timer limit;

  DirectPing(
      Pings pings,
      PacketSender packets,
      GossipTransport transport,
      Timers timers,
      Consumer<Reachability> done) {
    this.pings = pings;
    this.packets = packets;
    this.transport = transport;
    this.timers = timers;
    this.done = done;
  }

  void send(GossipPeer peer, long timeoutNanos) {
    seqNo = pings.open(this);
    limit = timers.deadline(timeoutNanos, this::end);
    packets.send(peer, PacketCodec.encode(pings.ping(seqNo, peer.name())));
    transport.request(
        peer.address(),
        new StreamMessage.Probe(pings.ping(seqNo, peer.name())),
        timeoutNanos,
        this);
  }

  @Override
  public void ack() {
    byPacket = true;
    endIfComplete();
  }

  @Override
  public void nack() {}

  @Override
  public void received(StreamMessage answer) {
    byStream = answer instanceof StreamMessage.Probe(Ack ack) && ack.seqNo() == seqNo;
    streamEnded = true;
    endIfComplete();
  }

  @Override
  public void failed(String reason) {
    streamEnded = true;
    endIfComplete();
  }

  private void endIfComplete() {
    if (byPacket && streamEnded) {
      end();
    }
  }

  private void end() {
    if (limit != null) {
      limit.cancel();
      limit = null;
      pings.forget(seqNo);
      done.accept(new Reachability(byPacket, byStream));
    }
  }
}
