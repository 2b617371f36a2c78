package io.meshd.gossip.transport;

import io.meshd.gossip.membership.GossipPeer;
import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.protocol.Counters;
import io.meshd.gossip.protocol.GossipCounter;
import io.meshd.gossip.protocol.GossipNode;
import io.meshd.gossip.protocol.NoPayload;
import io.meshd.gossip.protocol.NodeConfig;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.KeyRing;
import io.meshd.gossip.wire.PushPull.Liveness;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A meshd member on real sockets. */
final class LiveMember implements AutoCloseable {
  private static final Timing LAN = Timing.lan();

  /**
   * The timing of a local network, but with five seconds for the answer to a probe. A busy machine
   * may need more than the usual second, and some tests allow no member to be suspected.
   */
  static final Timing PATIENT =
      new Timing(
          Duration.ofSeconds(5),
          Duration.ofSeconds(3),
          LAN.indirectProbes(),
          LAN.gossipInterval(),
          LAN.gossipFanout(),
          LAN.gossipToTheDead(),
          LAN.pushPullInterval(),
          LAN.reconnectInterval(),
          LAN.forgetAfter(),
          LAN.forgetLeftAfter(),
          LAN.retransmitMult(),
          LAN.suspicionMult(),
          LAN.suspicionMaxMult(),
          LAN.awarenessMax());

  final NettyTransport transport;
  final GossipNode node;

  /** State changes of other members, as "name STATE", in order. */
  final List<String> seen = new CopyOnWriteArrayList<>();

  /** How many {@link #probes} this member had begun at each change in {@link #seen}. */
  private final Map<String, Long> probesAt = new ConcurrentHashMap<>();

  LiveMember(String name, String ip, @Nullable KeyRing keys, String... seeds) throws IOException {
    this(name, ip, "", keys, seeds);
  }

  LiveMember(String name, String ip, String label, @Nullable KeyRing keys, String... seeds)
      throws IOException {
    this(Timing.lan(), name, ip, label, keys, seeds);
  }

  LiveMember(
      Timing timing, String name, String ip, String label, @Nullable KeyRing keys, String... seeds)
      throws IOException {
    InetSocketAddress bind = new InetSocketAddress(ip, 7946);
    List<Address> others =
        List.of(seeds).stream().map(s -> Address.of(new InetSocketAddress(s, 7946))).toList();
    transport = new NettyTransport(bind, label, keys, () -> others);
    node =
        new GossipNode(
            new NodeConfig(name, Address.of(bind), Map.of("rack", "7"), timing),
            transport.timers(),
            transport,
            new SplittableRandom(),
            () -> others,
            new Counters(),
            self ->
                new NoPayload() {
                  @Override
                  public void changed(GossipPeer peer, Liveness before) {
                    String change = peer.name() + " " + peer.state().name();
                    probesAt.put(change, self.counters().get(GossipCounter.PROBES));
                    seen.add(change);
                  }
                });
    open();
    transport.thread().execute(node::start);
  }

  /** Retries, since a process that another test just starts may still hold the address. */
  private void open() throws IOException {
    long until = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (true) {
      try {
        transport.open(node);
        return;
      } catch (IOException e) {
        if (System.nanoTime() > until) {
          transport.close();
          throw e;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      }
    }
  }

  /** Runs work on the gossip thread. */
  <T> T call(Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    transport
        .thread()
        .execute(
            () -> {
              try {
                result.complete(work.call());
              } catch (Exception e) {
                result.completeExceptionally(e);
              }
            });
    return result.orTimeout(90, TimeUnit.SECONDS).join();
  }

  @Nullable Liveness state(String name) {
    return call(
        () -> {
          GossipPeer peer = node.members().peer(name);
          return peer == null ? null : peer.state();
        });
  }

  /** How many probes this member has begun. */
  long probes() {
    return call(() -> node.counters().get(GossipCounter.PROBES));
  }

  /** How many it had begun when it saw a change, given as in {@link #seen}. */
  long probesAt(String change) {
    return Objects.requireNonNull(probesAt.get(change));
  }

  int living() {
    return call(() -> node.members().living());
  }

  void leave() {
    CompletableFuture<@Nullable Void> left = new CompletableFuture<>();
    transport.thread().execute(() -> node.leave(() -> left.complete(null)));
    left.orTimeout(90, TimeUnit.SECONDS).join();
  }

  @Override
  public void close() {
    transport.close();
  }
}
