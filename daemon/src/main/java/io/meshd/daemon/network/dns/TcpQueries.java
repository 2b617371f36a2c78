package io.meshd.daemon.network.dns;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.timeout.IdleStateHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * DNS over TCP (RFC 7766): two bytes of length before each message, several queries on a
 * connection, answered in any order. A connection that is idle for {@value #IDLE_SECONDS} s is
 * closed. A client has {@value #MAX_PER_CLIENT} connections at most, and all together have {@value
 * #MAX_CONNECTIONS}; further ones are closed at once.
 */
final class TcpQueries extends ChannelInitializer<Channel> {
  static final int IDLE_SECONDS = 10;
  private static final int MAX_QUERY_BYTES = 4096;
  private static final int MAX_ANSWER_BYTES = 65535;

  /** Limit for a listening address. */
  private static final int MAX_CONNECTIONS = 1024;

  private static final int MAX_PER_CLIENT = 64;

  /** Unanswered queries of a connection; at the limit no more are read from it. */
  private static final int MAX_UNANSWERED = 64;

  private final QueryHandler questions;
  private final int idleSeconds;
  private final int maxConnections;
  private final Map<InetAddress, Integer> byAsker = new HashMap<>();
  private int connections;

  /**
   * @param idleSeconds after which a connection is closed, {@link #IDLE_SECONDS}
   * @param oneClient whether all addresses are one client's, as on a container's loopback
   */
  TcpQueries(QueryHandler questions, int idleSeconds, boolean oneClient) {
    this.maxConnections = oneClient ? MAX_PER_CLIENT : MAX_CONNECTIONS;
    this.questions = questions;
    this.idleSeconds = idleSeconds;
  }

  @Override
  protected void initChannel(Channel channel) {
    InetAddress client =
        channel.remoteAddress() instanceof InetSocketAddress from ? from.getAddress() : null;
    if (client == null
        || connections >= maxConnections
        || byAsker.getOrDefault(client, 0) >= MAX_PER_CLIENT) {
      questions.counters().count(DnsCounter.TCP_REJECTED);
      var _ = channel.close();
      return;
    }
    connections++;
    byAsker.merge(client, 1, Integer::sum);
    var _ =
        channel
            .closeFuture()
            .addListener(
                closed -> {
                  connections--;
                  byAsker.computeIfPresent(client, (a, count) -> count == 1 ? null : count - 1);
                });
    channel
        .pipeline()
        .addLast(new IdleStateHandler(0, 0, idleSeconds))
        .addLast(new LengthFieldBasedFrameDecoder(MAX_QUERY_BYTES + 2, 0, 2, 0, 2))
        .addLast(new LengthFieldPrepender(2))
        .addLast(new TcpConnection());
  }

  private final class TcpConnection extends SimpleChannelInboundHandler<ByteBuf> {
    private int open;

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf message) {
      questions.counters().count(DnsCounter.QUERIES_TCP);
      Channel channel = context.channel();
      if (channel.remoteAddress() instanceof InetSocketAddress client) {
        open++;
        update(channel);
        questions.handle(
            message, client, MAX_ANSWER_BYTES, channel, answer -> answer(context, answer));
      }
    }

    private void answer(ChannelHandlerContext context, ByteBuf answer) {
      var _ =
          context
              .writeAndFlush(answer)
              .addListener(
                  written -> {
                    open--;
                    update(context.channel());
                  });
    }

    private void update(Channel channel) {
      channel.config().setAutoRead(open < MAX_UNANSWERED);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      var _ = context.close(); // idle
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }
  }
}
