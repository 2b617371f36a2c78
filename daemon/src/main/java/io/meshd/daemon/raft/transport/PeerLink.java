package io.meshd.daemon.raft.transport;

import io.meshd.api.HostAndPort;
import io.meshd.daemon.raft.transport.Frames.Frame;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection to one other manager. It is opened for the first frame, and again after it broke
 * or stopped answering: on the old connection TCP would retransmit ever more rarely. Frames wait
 * while the connection is being opened or the peer does not read, each up to {@value #MAX_WAITING}
 * bytes; further frames are refused.
 */
final class PeerLink {
  private static final int MAX_WAITING = 4 << 20;

  /** Time after which unacknowledged data closes the connection (TCP_USER_TIMEOUT, RFC 5482). */
  private static final int UNACKNOWLEDGED_MILLIS = 2000;

  /** How long a peer that is no longer a manager can still be told so. */
  private static final int LAST_WORDS_SECONDS = 2;

  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  private final String node;
  private final Function<String, @Nullable String> addresses;
  private final Supplier<SSLEngine> tls;
  private final EventLoopGroup loops;
  private final Admission admission;
  private final ManagerCounters counters;
  private final int connectMillis;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private int waitingBytes;
  private @Nullable Channel channel;
  private boolean connecting;

  /** The connection that is about to be closed, as the peer is no longer a manager. */
  private @Nullable Channel ending;

  /** Why the last connection attempt failed; empty while connected. */
  private String lastError = "";

  private record Waiting(Frame frame, CompletableFuture<byte[]> answer) {}

  PeerLink(
      String node,
      Function<String, @Nullable String> addresses,
      Supplier<SSLEngine> tls,
      EventLoopGroup loops,
      Admission admission,
      ManagerCounters counters,
      Duration connect) {
    this.node = node;
    this.addresses = addresses;
    this.tls = tls;
    this.loops = loops;
    this.admission = admission;
    this.counters = counters;
    connectMillis = Math.toIntExact(connect.toMillis());
  }

  /**
   * Sends a frame, or queues it until connected. {@code answer} of a one-way message only fails.
   */
  void send(Frame frame, CompletableFuture<byte[]> answer) {
    Channel open;
    synchronized (this) {
      open = channel;
      if (open == null || !open.isActive()) {
        if (waitingBytes + frame.bytes() > MAX_WAITING) {
          counters.count(ManagerCounter.DROPPED_FULL);
          ResponseHandler.fail(answer, "the send queue is full for manager " + node);
          return;
        }
        waiting.add(new Waiting(frame, answer));
        waitingBytes += frame.bytes();
        if (!connecting) {
          connecting = true;
          connect();
        }
        return;
      }
    }
    write(open, frame, answer);
  }

  private void write(Channel open, Frame frame, CompletableFuture<byte[]> answer) {
    ResponseHandler end = open.pipeline().get(ResponseHandler.class);
    if (end == null || !open.isWritable()) {
      counters.count(ManagerCounter.DROPPED_FULL);
      ResponseHandler.fail(answer, "manager " + node + " is not reading from its connection");
      return;
    }
    end.expect(frame.request(), answer);
    var _ = open.writeAndFlush(Frames.encode(open.alloc(), frame));
    if (!open.isActive()) {
      ResponseHandler.fail(answer, "the connection was lost");
    }
  }

  private void connect() {
    InetSocketAddress address = address();
    if (address == null) {
      failAll("the address of manager " + node + " is not known");
      return;
    }
    new Bootstrap()
        .group(loops)
        .channel(EpollSocketChannel.class)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMillis)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(EpollChannelOption.TCP_USER_TIMEOUT, UNACKNOWLEDGED_MILLIS)
        .option(
            ChannelOption.WRITE_BUFFER_WATER_MARK,
            new WriteBufferWaterMark(MAX_WAITING / 2, MAX_WAITING))
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel opened) {
                SslHandler handler = new SslHandler(tls.get());
                handler.setHandshakeTimeoutMillis(10L * connectMillis);
                opened
                    .pipeline()
                    .addLast(handler, Frames.splitter(), new ResponseHandler(counters));
              }
            })
        .connect(address)
        .addListener(
            (ChannelFuture connected) -> {
              if (connected.isSuccess()) {
                Channel opened = connected.channel();
                opened
                    .pipeline()
                    .get(SslHandler.class)
                    .handshakeFuture()
                    .addListener(
                        handshake ->
                            finishConnecting(
                                opened,
                                handshake.isSuccess()
                                    ? refusal(opened)
                                    : String.valueOf(handshake.cause())));
              } else {
                failAll("manager " + node + " is unreachable: " + connected.cause().getMessage());
              }
            });
  }

  private @Nullable InetSocketAddress address() {
    HostAndPort address = HostAndPort.split(Objects.requireNonNullElse(addresses.apply(node), ""));
    return address.port() == null
        ? null
        : new InetSocketAddress(address.host(), address.portNumber());
  }

  private @Nullable String refusal(Channel opened) {
    String protocol = opened.pipeline().get(SslHandler.class).engine().getApplicationProtocol();
    return ManagerTransport.PROTOCOL.equals(protocol)
        ? admission.refusal(opened, node)
        : "it does not support " + ManagerTransport.PROTOCOL;
  }

  private void finishConnecting(Channel opened, @Nullable String why) {
    if (why != null) {
      var _ = opened.close();
      failAll("manager " + node + " is refused: " + why);
      return;
    }
    counters.count(ManagerCounter.CONNECTIONS_OPENED);
    Deque<Waiting> queued;
    boolean wasUnreachable;
    synchronized (this) {
      wasUnreachable = !lastError.isEmpty();
      lastError = "";
      channel = opened;
      connecting = false;
      queued = new ArrayDeque<>(waiting);
      waiting.clear();
      waitingBytes = 0;
    }
    if (wasUnreachable) {
      LOG.info("manager {} is reachable again", node);
    }
    queued.forEach(each -> write(opened, each.frame(), each.answer()));
  }

  private void failAll(String message) {
    Deque<Waiting> queued;
    boolean isNew;
    synchronized (this) {
      isNew = !lastError.equals(message);
      lastError = message;
      connecting = false;
      queued = new ArrayDeque<>(waiting);
      waiting.clear();
      waitingBytes = 0;
    }
    if (isNew) {
      LOG.warn("{}", message);
    }
    queued.forEach(
        each -> {
          counters.count(ManagerCounter.UNREACHABLE);
          ResponseHandler.fail(each.answer(), message);
        });
  }

  /**
   * Handles a request that got no answer in time: closes the connection if nothing at all has
   * arrived since the request.
   *
   * @param sentAt time of the request by {@link System#nanoTime}
   */
  void onTimeout(long sentAt) {
    Channel open;
    synchronized (this) {
      open = channel;
    }
    ResponseHandler end = open == null ? null : open.pipeline().get(ResponseHandler.class);
    if (open != null && end != null && end.silentSince(sentAt)) {
      LOG.warn("manager {} does not respond: reconnecting", node);
      var _ = open.close();
    }
  }

  /**
   * Closes the connection if the peer is no longer a manager, but not at once: by this connection
   * it learns that it was demoted and removed from the log.
   */
  void recheck() {
    Channel open;
    synchronized (this) {
      open = channel;
      if (open == null || open.equals(ending) || !open.isActive() || admission.stillAdmits(open)) {
        return;
      }
      ending = open;
    }
    var _ = open.eventLoop().schedule(() -> end(open), LAST_WORDS_SECONDS, TimeUnit.SECONDS);
  }

  private void end(Channel open) {
    synchronized (this) {
      ending = null;
    }
    if (!admission.stillAdmits(open)) {
      var _ = open.close();
    }
  }

  void close() {
    Channel open;
    synchronized (this) {
      open = channel;
    }
    if (open != null) {
      var _ = open.close();
    }
  }
}
