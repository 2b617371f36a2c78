package io.meshd.gossip.transport;

import io.meshd.gossip.spi.GossipTransport;
import io.meshd.gossip.spi.Receiver;
import io.meshd.gossip.spi.Timers;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.KeyRing;
import io.meshd.gossip.wire.StreamMessage;
import io.meshd.gossip.wire.WireException;
import io.netty.channel.Channel;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutorGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * UDP and TCP on one address. One event loop runs the sockets, the timers and the protocol. Virtual
 * threads encode and decode streams, since they may wait for a slow peer.
 */
public final class NettyTransport implements GossipTransport, AutoCloseable {
  /** Largest datagram, with encryption and label; fits IPv6's minimum MTU of 1280. */
  public static final int MAX_DATAGRAM_BYTES = 1232;

  /**
   * How long to try to bind. A program that this process has just started keeps copies of all its
   * sockets open for a moment, also of those that were closed since.
   */
  private static final Duration UNTIL_FREE = Duration.ofSeconds(1);

  private static final Duration PAUSE = Duration.ofMillis(20);

  /** Checksum, and header of a packet with several messages. */
  private static final int CRC_AND_COMPOUND_BYTES = 5 + 2;

  private final MultiThreadIoEventLoopGroup group;
  private final LoopTimers timers;
  private final TransportCounters counters = new TransportCounters();
  private final Executor parsers = task -> Thread.ofVirtual().name("gossip-stream").start(task);
  private final Supplier<Collection<Address>> members;
  private final StreamClient client;
  private volatile Codecs codecs;
  private volatile InetSocketAddress bind;
  private volatile @Nullable PacketSocket packets;
  private @Nullable Channel streams;

  /**
   * Creates a transport; {@link #open} binds it.
   *
   * @param label of the cluster, empty for none
   * @param keys null turns encryption off
   * @param members addresses whose streams have their own limits; read on the event loop
   */
  public NettyTransport(
      InetSocketAddress bind,
      String label,
      @Nullable KeyRing keys,
      Supplier<Collection<Address>> members) {
    this.members = members;
    this.bind = bind;
    codecs = Codecs.of(label, keys);
    group =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("gossip", true), NioIoHandler.newFactory());
    timers = new LoopTimers(group.next());
    client = new StreamClient(group.next(), parsers, () -> codecs, counters, this::source);
  }

  private @Nullable InetSocketAddress source() {
    InetAddress ip = bind.getAddress();
    return ip.isAnyLocalAddress() ? null : new InetSocketAddress(ip, 0);
  }

  /**
   * Binds both sockets.
   *
   * @throws IOException with the address and the kernel's reason; then neither is bound
   */
  public void open(Receiver receiver) throws IOException {
    long until = System.nanoTime() + UNTIL_FREE.toNanos();
    while (true) {
      try {
        bind(receiver);
        return;
      } catch (IOException e) {
        if (System.nanoTime() - until >= 0) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  /**
   * Binds both sockets to another IP address. Must not be called on the event loop.
   *
   * @throws IOException as {@link #open} does
   */
  public void reopen(InetAddress ip, Receiver receiver) throws IOException {
    closeSockets();
    bind = new InetSocketAddress(ip, bind.getPort());
    open(receiver);
  }

  private void bind(Receiver receiver) throws IOException {
    Channel listening =
        new StreamServer(group, parsers, () -> codecs, counters, receiver, members).bind(bind);
    try {
      packets = PacketSocket.open(bind, group, (from, bytes) -> received(receiver, from, bytes));
    } catch (IOException e) {
      listening.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
      throw new IOException("cannot receive on " + bind + ": " + StreamServer.reason(e));
    }
    streams = listening;
  }

  /** Replaces the keys, from the next packet and stream on; null turns encryption off. */
  public void keys(@Nullable KeyRing keys) {
    codecs = Codecs.of(codecs.label(), keys);
  }

  private void received(Receiver receiver, Address from, byte[] bytes) {
    counters.add(TransportCounter.DATAGRAMS_RECEIVED);
    counters.add(TransportCounter.DATAGRAM_BYTES_RECEIVED, bytes.length);
    try {
      receiver.packet(from, codecs.packets().decode(bytes));
    } catch (WireException e) {
      counters.refused(e);
    }
  }

  @Override
  public void send(Address to, List<byte[]> messages, boolean crc) {
    byte[] bytes = codecs.packets().encode(messages, crc);
    PacketSocket socket = packets;
    if (socket == null || !socket.send(to, bytes)) {
      counters.add(TransportCounter.DATAGRAMS_NOT_SENT);
      return;
    }
    counters.add(TransportCounter.DATAGRAMS_SENT);
    counters.add(TransportCounter.DATAGRAM_BYTES_SENT, bytes.length);
  }

  @Override
  public int room() {
    return MAX_DATAGRAM_BYTES - codecs.packets().overhead() - CRC_AND_COMPOUND_BYTES;
  }

  @Override
  public void request(Address to, StreamMessage request, long timeoutNanos, Answer answer) {
    client.request(to.toSocketAddress(), request, timeoutNanos, answer);
  }

  /** Clock and timers of the event loop. */
  public Timers timers() {
    return timers;
  }

  /** The gossip thread. */
  public EventExecutorGroup thread() {
    return group;
  }

  public TransportCounters counters() {
    return counters;
  }

  /** Closes the sockets and ends the thread, within two seconds. */
  @Override
  public void close() {
    closeSockets();
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }

  private void closeSockets() {
    PacketSocket socket = packets;
    if (socket != null) {
      // The descriptor is free when the thread has ended, as its selector has it until then.
      socket.close();
    }
    if (streams != null) {
      streams.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
    }
  }
}
