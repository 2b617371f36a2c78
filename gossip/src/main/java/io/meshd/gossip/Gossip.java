package io.meshd.gossip;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.protocol.Counters;
import io.meshd.gossip.protocol.GossipNode;
import io.meshd.gossip.protocol.NodeConfig;
import io.meshd.gossip.protocol.Reachability;
import io.meshd.gossip.records.RecordReplicator;
import io.meshd.gossip.transport.NettyTransport;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.KeyRing;
import io.meshd.gossip.wire.PushPull.Liveness;
import io.netty.util.concurrent.EventExecutorGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * This node's gossip on real sockets: members, and records by topic. Any thread may call the
 * methods; their work runs on the gossip thread, and so does the listener.
 *
 * <pre>
 * Gossip gossip = Gossip.open(config, listener);
 * gossip.follow("network-1");
 * gossip.publish("network-1", "endpoint-7", bytes);
 * gossip.start();
 * </pre>
 *
 * <p>Other members take over in one piece what was published before {@link #start}. So a record
 * that exists before and after a restart does not disappear in between.
 */
public final class Gossip implements AutoCloseable {
  private final NettyTransport transport;
  private final GossipNode node;
  private final RecordReplicator records;

  private Gossip(NettyTransport transport, GossipNode node, RecordReplicator records) {
    this.transport = transport;
    this.node = node;
    this.records = records;
  }

  /**
   * Binds the sockets. The node sends and answers nothing before {@link #start}.
   *
   * @throws IOException when the address cannot be bound
   * @throws IllegalArgumentException when the name, the label or the tags are too long
   */
  public static Gossip open(GossipConfig config, GossipListener unguarded) throws IOException {
    GossipListener listener = new GuardedListener(unguarded);
    NettyTransport transport =
        new NettyTransport(config.bind(), config.label(), config.keys(), config.seeds());
    try {
      RecordReplicator[] created = new RecordReplicator[1];
      GossipNode node =
          new GossipNode(
              new NodeConfig(config.name(), config.advertised(), config.tags(), config.timing()),
              transport.timers(),
              transport,
              new SplittableRandom(new SecureRandom().nextLong()),
              config.seeds(),
              new Counters(),
              self -> {
                created[0] = new Payload(self, config, listener);
                return created[0];
              });
      transport.open(node);
      return new Gossip(transport, node, created[0]);
    } catch (IOException | RuntimeException e) {
      transport.close();
      throw e;
    }
  }

  /** The records, whose listener learns of member changes too. */
  private static final class Payload extends RecordReplicator {
    private final GossipListener listener;

    Payload(GossipNode node, GossipConfig config, GossipListener listener) {
      super(node, config.timing(), config.epoch(), listener);
      this.listener = listener;
    }

    @Override
    public void changed(GossipPeer peer, Liveness before) {
      listener.member(MemberStatus.of(peer));
      super.changed(peer, before);
    }

    @Override
    public void forgotten(GossipPeer peer) {
      MemberStatus last = MemberStatus.of(peer);
      listener.member(
          new MemberStatus(
              last.name(), last.address(), last.tags(), Liveness.LEFT, last.incarnation()));
      super.forgotten(peer);
    }
  }

  /** Joins the cluster through the seeds; seeds that do not answer are asked again and again. */
  public CompletableFuture<@Nullable Void> start() {
    return run(node::start);
  }

  /** Starts to follow a topic: its records reach the listener. */
  public CompletableFuture<@Nullable Void> follow(String topic) {
    return run(() -> records.follow(topic));
  }

  /** Stops following a topic, and withdraws what this node published there. */
  public CompletableFuture<@Nullable Void> unfollow(String topic) {
    return run(() -> records.unfollow(topic));
  }

  /**
   * Publishes a record of this node. Fails with IllegalArgumentException when the topic is not
   * followed, a name has more than 255 bytes or the value more than 64 KiB.
   */
  public CompletableFuture<@Nullable Void> publish(String topic, String key, Bytes value) {
    return run(() -> records.publish(topic, key, value));
  }

  /** Withdraws a record of this node. */
  public CompletableFuture<@Nullable Void> withdraw(String topic, String key) {
    return run(() -> records.withdraw(topic, key));
  }

  /** Forgets a dead member before its time, because it will not return. */
  public CompletableFuture<@Nullable Void> forget(String member) {
    return run(() -> node.members().forget(member));
  }

  /** Replaces the tags of this node. */
  public CompletableFuture<@Nullable Void> retag(Map<String, String> tags) {
    return run(() -> node.retag(tags));
  }

  /**
   * Moves the sockets to another IP address; the advertised one stays. Not for the gossip thread.
   *
   * @throws IOException when the address cannot be bound; then none is
   */
  public void listenOn(InetAddress ip) throws IOException {
    transport.reopen(ip, node);
  }

  /** Replaces the keys, from the next packet on; null turns encryption off. */
  public void keys(@Nullable KeyRing keys) {
    transport.keys(keys);
  }

  /**
   * Tests whether a member answers a packet and a stream; its state does not change.
   *
   * @param timeout for the answers; both are false for an unknown member
   */
  public CompletableFuture<Reachability> reach(String member, Duration timeout) {
    CompletableFuture<Reachability> found = new CompletableFuture<>();
    transport.thread().execute(() -> node.reach(member, timeout.toNanos(), found::complete));
    return found;
  }

  /** A snapshot of this node's members, records and counters. */
  public CompletableFuture<GossipStatus> status() {
    return CompletableFuture.supplyAsync(this::statusNow, transport.thread());
  }

  private GossipStatus statusNow() {
    List<MemberStatus> members = new ArrayList<>();
    Map<String, Duration> roundTrips = new HashMap<>();
    for (GossipPeer peer : node.members().peers()) {
      members.add(MemberStatus.of(peer));
      if (peer.lives() && peer.roundTripNanos() >= 0) {
        roundTrips.put(peer.name(), Duration.ofNanos(peer.roundTripNanos()));
      }
    }
    long now = node.timers().nanos();
    Map<String, Duration> compared = new HashMap<>();
    records.compared().forEach((name, at) -> compared.put(name, Duration.ofNanos(now - at)));
    return new GossipStatus(
        List.copyOf(members),
        node.members().awareness().score(),
        node.members().broadcasts().size(),
        records.depth(),
        records.streams(),
        Map.copyOf(compared),
        Map.copyOf(roundTrips),
        node.counters().snapshot(),
        transport.counters().snapshot());
  }

  /** Tells the other members that this node leaves; done when they know, or after four seconds. */
  public CompletableFuture<@Nullable Void> leave() {
    CompletableFuture<@Nullable Void> left = new CompletableFuture<>();
    transport.thread().execute(() -> node.leave(() -> left.complete(null)));
    return left;
  }

  /** The gossip thread, for the owner to supervise. */
  public EventExecutorGroup thread() {
    return transport.thread();
  }

  /** Stops without telling the other members, like a crash, and ends the gossip thread. */
  @Override
  public void close() {
    run(node::stop).join();
    transport.close();
  }

  private CompletableFuture<@Nullable Void> run(Runnable work) {
    return CompletableFuture.runAsync(work, transport.thread());
  }
}
