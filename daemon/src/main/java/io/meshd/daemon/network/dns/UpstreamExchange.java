package io.meshd.daemon.network.dns;

import io.meshd.daemon.host.epoll.PeerDeadline;
import io.meshd.dataplane.sys.Netns;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends one query to upstream resolvers, one attempt after the other, until one answers. Each
 * attempt has its own connected socket, so that only the server's packets arrive, with a port of
 * the kernel's choice and a random ID (RFC 5452). A truncated answer is fetched again over TCP; if
 * that fails, the truncated one is returned. Runs on the forwarder's loop.
 */
final class UpstreamExchange {
  static final int ATTEMPT_MILLIS = 1500;
  private static final int MAX_BYTES = 65535;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final EventLoop loop;
  private final Sockets sockets;
  private final DnsQuery query;
  private final List<InetSocketAddress> servers;
  private final int rounds;
  private final IntSupplier attemptMillis;
  private final DeadResolvers deadResolvers;
  private final DnsCounters counters;
  private final Consumer<@Nullable UpstreamAnswer> callback;

  private long startedNanos;
  private int attempts;
  private int id;
  private boolean overTcp;
  private @Nullable Channel channel;
  private @Nullable PeerDeadline timeout;

  /** The best answer so far: an error of the server, or a truncated answer. */
  private @Nullable UpstreamAnswer best;

  /** Decides where an attempt's socket is opened. */
  interface Sockets {
    /** In the namespace of the loop. */
    Sockets OF_LOOP =
        (_, tcp) ->
            new Bootstrap().channel(tcp ? EpollSocketChannel.class : EpollDatagramChannel.class);

    /** In another network namespace; an attempt fails if that is gone. */
    static Bootstrap in(Path netns, boolean tcp) {
      ChannelFactory<Channel> factory =
          () ->
              Netns.<Channel>socketIn(
                  netns, tcp ? EpollSocketChannel::new : EpollDatagramChannel::new);
      return new Bootstrap().channelFactory(factory);
    }

    Bootstrap bootstrap(InetAddress server, boolean tcp);
  }

  /**
   * @param servers in the order to ask; if empty, the exchange ends at once
   * @param rounds how often each server is asked
   * @param attemptMillis limit for an attempt, {@link #ATTEMPT_MILLIS}; read for each
   * @param deadResolvers records which servers answer
   * @param callback called once, with null when no server answered
   */
  UpstreamExchange(
      EventLoop loop,
      Sockets sockets,
      DnsQuery query,
      List<InetSocketAddress> servers,
      int rounds,
      IntSupplier attemptMillis,
      DeadResolvers deadResolvers,
      DnsCounters counters,
      Consumer<@Nullable UpstreamAnswer> callback) {
    this.loop = loop;
    this.sockets = sockets;
    this.query = query;
    this.servers = servers;
    this.rounds = rounds;
    this.attemptMillis = attemptMillis;
    this.deadResolvers = deadResolvers;
    this.counters = counters;
    this.callback = callback;
  }

  void start() {
    startedNanos = System.nanoTime();
    tryNext();
  }

  private InetSocketAddress server() {
    return servers.get(attempts % servers.size());
  }

  private void attempt(boolean tcp) {
    try {
      ask(tcp);
    } catch (RuntimeException | Error e) {
      finish(best); // else its clients would wait for ever
      throw e;
    }
  }

  private void ask(boolean tcp) {
    overTcp = tcp;
    id = RANDOM.nextInt(0x1_0000);
    counters.count(DnsCounter.FORWARDED);
    int limit = attemptMillis.getAsInt();
    timeout = new PeerDeadline(loop, Duration.ofMillis(limit), this::timedOut);
    Bootstrap bootstrap = sockets.bootstrap(server().getAddress(), tcp).group(loop);
    if (tcp) {
      bootstrap.handler(new TcpAnswers());
    } else {
      bootstrap.handler(
          new ChannelInitializer<EpollDatagramChannel>() {
            @Override
            protected void initChannel(EpollDatagramChannel udp) {
              udp.config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(MAX_BYTES));
              udp.pipeline().addLast(new UdpAnswers());
            }
          });
    }
    ChannelFuture connected = bootstrap.connect(server());
    channel = connected.channel();
    var _ =
        connected.addListener(
            (ChannelFuture done) -> {
              if (loop.inEventLoop()) {
                connected(done);
              } else {
                loop.execute(
                    () -> connected(done)); // Netty reports a failed socket() on another thread
              }
            });
  }

  private void connected(ChannelFuture done) {
    if (!done.channel().equals(channel)) {
      return; // timed out meanwhile
    }
    if (done.isSuccess()) {
      var _ = done.channel().writeAndFlush(encodeQuery());
    } else {
      failAttempt();
    }
  }

  /** The query as received, with an OPT record if the client sent one (RFC 6891). */
  private ByteBuf encodeQuery() {
    ByteBuf out = Unpooled.buffer(DnsQuery.PLAIN_UDP_SIZE);
    out.writeShort(id)
        .writeShort(
            DnsQuery.FLAG_RECURSION_DESIRED
                | (query.authenticData() ? DnsQuery.FLAG_AUTHENTIC_DATA : 0)
                | (query.checkingDisabled() ? DnsQuery.FLAG_CHECKING_DISABLED : 0))
        .writeShort(1)
        .writeInt(0)
        .writeShort(query.edns() ? 1 : 0)
        .writeBytes(query.question());
    if (query.edns()) {
      out.writeByte(0)
          .writeShort(DnsRecordType.OPT.intValue())
          .writeShort(DnsQuery.MAX_UDP_SIZE)
          .writeShort(0)
          .writeShort(query.dnssecOk() ? 0x8000 : 0)
          .writeShort(0);
    }
    return out;
  }

  private void handleAnswer(ByteBuf message) {
    deadResolvers.answered(server(), System.nanoTime());
    byte[] bytes = new byte[message.readableBytes()];
    message.readBytes(bytes);
    UpstreamAnswer answer = UpstreamAnswer.read(bytes, query, id, System.nanoTime());
    if (answer == null) {
      // Perhaps a forged packet: the right answer may still come.
      counters.count(DnsCounter.FORWARD_BAD_ANSWER);
      return;
    }
    if (answer.isTruncated() && !overTcp) {
      best = answer;
      close();
      attempt(true);
    } else if (answer.responseCode() == DnsResponseCode.SERVFAIL.intValue()
        || answer.responseCode() == DnsResponseCode.REFUSED.intValue()) {
      best = answer;
      failAttempt();
    } else {
      finish(answer);
    }
  }

  private void timedOut() {
    counters.count(DnsCounter.FORWARD_TIMEOUT);
    // A TCP time-out does not mean a dead server: a firewall may pass UDP only.
    if (!overTcp && lastRound()) {
      deadResolvers.timedOut(server(), startedNanos, System.nanoTime());
    }
    failAttempt();
  }

  private boolean lastRound() {
    return attempts >= servers.size() * (rounds - 1);
  }

  private void failAttempt() {
    close();
    attempts++;
    tryNext();
  }

  private void tryNext() {
    boolean cut = best != null && best.isTruncated();
    if (attempts >= servers.size() * rounds || (cut && attempts >= servers.size())) {
      finish(best);
    } else {
      attempt(false);
    }
  }

  private void finish(@Nullable UpstreamAnswer answer) {
    close();
    callback.accept(answer);
  }

  /** Ends the exchange without a call to {@link #callback}. */
  void close() {
    if (timeout != null) {
      timeout.cancel();
      timeout = null;
    }
    Channel old = channel;
    channel = null;
    // Netty cannot close the placeholder for a socket that could not be opened.
    if (old != null && old.isRegistered()) {
      var _ = old.close();
    }
  }

  private final class UdpAnswers extends SimpleChannelInboundHandler<DatagramPacket> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
      if (context.channel().equals(channel)) {
        handleAnswer(packet.content());
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (context.channel().equals(channel)) {
        failAttempt();
      }
    }
  }

  private final class TcpAnswers extends ChannelInitializer<Channel> {
    @Override
    protected void initChannel(Channel tcp) {
      tcp.pipeline()
          .addLast(new LengthFieldBasedFrameDecoder(MAX_BYTES + 2, 0, 2, 0, 2))
          .addLast(new LengthFieldPrepender(2))
          .addLast(
              new SimpleChannelInboundHandler<ByteBuf>() {
                @Override
                protected void channelRead0(ChannelHandlerContext context, ByteBuf message) {
                  if (tcp.equals(channel)) {
                    handleAnswer(message);
                  }
                }

                @Override
                public void channelInactive(ChannelHandlerContext context) {
                  if (tcp.equals(channel)) {
                    failAttempt();
                  }
                }

                @Override
                public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                  if (tcp.equals(channel)) {
                    failAttempt();
                  }
                }
              });
    }
  }
}
