package io.meshd.gossip.transport;

import io.meshd.gossip.spi.Receiver;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.StreamMessage;
import io.meshd.gossip.wire.WireException;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Accepts streams from other nodes: one request each, one answer or none, then the stream is
 * closed. The deadline counts from the start of a stream, so that a peer cannot hold one by sending
 * slowly.
 *
 * <p>A sender is authenticated only when its whole request is decrypted. So the members' addresses
 * have a {@link StreamShare} of their own, which other senders cannot use up.
 */
final class StreamServer {
  private static final long MEMBERS_BYTES = 256L << 20;
  private static final long OTHERS_BYTES = 64L << 20;
  private static final long DEADLINE_NANOS = 10_000_000_000L;

  private final EventLoopGroup loop;
  private final Executor parsers;
  private final Supplier<Codecs> codecs;
  private final TransportCounters counters;
  private final Receiver receiver;
  private final Supplier<Collection<Address>> members;
  private final StreamShare ofMembers = new StreamShare(MEMBERS_BYTES);
  private final StreamShare ofOthers = new StreamShare(OTHERS_BYTES);

  StreamServer(
      EventLoopGroup loop,
      Executor parsers,
      Supplier<Codecs> codecs,
      TransportCounters counters,
      Receiver receiver,
      Supplier<Collection<Address>> members) {
    this.loop = loop;
    this.parsers = parsers;
    this.codecs = codecs;
    this.counters = counters;
    this.receiver = receiver;
    this.members = members;
  }

  Channel bind(InetSocketAddress address) throws IOException {
    var bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, StreamShare.MAX_STREAMS)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    accept(channel);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException("cannot listen on " + address + ": " + reason(bound.cause()));
    }
    return bound.channel();
  }

  static String reason(Throwable cause) {
    return String.valueOf(cause.getMessage());
  }

  private void accept(SocketChannel channel) {
    Bytes ip = Address.of(channel.remoteAddress()).ip();
    StreamShare share =
        members.get().stream().anyMatch(member -> member.ip().equals(ip)) ? ofMembers : ofOthers;
    InetAddress from = channel.remoteAddress().getAddress();
    if (!share.open(from)) {
      counters.add(TransportCounter.STREAMS_TOO_MANY);
      var _ = channel.close();
      return;
    }
    counters.add(TransportCounter.STREAMS_ACCEPTED);
    var _ = channel.closeFuture().addListener(_ -> share.closed(from));
    channel
        .pipeline()
        .addLast(new StreamHandler(DEADLINE_NANOS, counters, share.budget(), this::opened));
  }

  private void opened(ChannelHandlerContext context, StreamInput input) {
    parsers.execute(() -> parse(context, input));
  }

  private void parse(ChannelHandlerContext context, StreamInput input) {
    try {
      StreamMessage request = codecs.get().streams().decode(input);
      context.executor().execute(() -> answer(context, request));
    } catch (WireException e) {
      counters.refused(e);
      var _ = context.close();
    } catch (IOException e) {
      var _ = context.close();
    }
  }

  private void answer(ChannelHandlerContext context, StreamMessage request) {
    StreamMessage answer = context.channel().isActive() ? receiver.stream(request) : null;
    if (answer == null) {
      var _ = context.close();
    } else {
      parsers.execute(() -> write(context, answer));
    }
  }

  private void write(ChannelHandlerContext context, StreamMessage answer) {
    byte[] bytes = codecs.get().streams().encode(answer);
    counters.add(TransportCounter.STREAM_BYTES_SENT, bytes.length);
    context.writeAndFlush(Unpooled.wrappedBuffer(bytes)).addListener(ChannelFutureListener.CLOSE);
  }
}
