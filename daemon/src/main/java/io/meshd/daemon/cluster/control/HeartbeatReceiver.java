package io.meshd.daemon.cluster.control;

import io.meshd.daemon.security.TlsContexts;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.ReadTimeoutException;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's side of a {@link HeartbeatConnection}: answers each beat with the same byte. Closes
 * the connection instead when this manager does not lead, or a request of the node would be
 * refused.
 */
public final class HeartbeatReceiver extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatReceiver.class);

  /** Most beats that wait in a connection: more than a node sends before it expects an answer. */
  private static final int MAX_WAITING = 16;

  /** A node that is silent for this long is gone, or uses another connection. */
  private static final Duration SILENCE = Duration.ofSeconds(30);

  private final String node;
  private final Instant expires;
  private final Predicate<String> accepted;
  private final Consumer<String> heard;

  private HeartbeatReceiver(
      String node, Instant expires, Predicate<String> accepted, Consumer<String> heard) {
    this.node = node;
    this.expires = expires;
    this.accepted = accepted;
    this.heard = heard;
  }

  /**
   * Receives beats on a channel with only TLS in its pipeline, after the handshake.
   *
   * @param accepted by node ID, whether this manager leads and the node is in the cluster
   * @param heard receives the node's ID at each beat, on the event loop
   */
  public static void open(Channel channel, Predicate<String> accepted, Consumer<String> heard) {
    SSLSession session = channel.pipeline().get(SslHandler.class).engine().getSession();
    String node = TlsContexts.peerId(session);
    Instant expires = TlsContexts.peerExpiry(session);
    if (node == null || expires == null) {
      var _ = channel.close();
      return;
    }
    channel
        .pipeline()
        .addLast(
            new ReadTimeoutHandler(SILENCE.toSeconds(), TimeUnit.SECONDS),
            new HeartbeatReceiver(node, expires, accepted, heard));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf beats) {
    int count = beats.readableBytes();
    boolean known = count <= MAX_WAITING && context.channel().isWritable();
    for (int i = 0; i < count; i++) {
      known &= beats.getByte(beats.readerIndex() + i) == HeartbeatConnection.BEAT;
    }
    if (!known || Instant.now().isAfter(expires) || !accepted.test(node)) {
      var _ = context.close();
      return;
    }
    heard.accept(node);
    context.writeAndFlush(beats.retain()).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
    if (event instanceof ChannelInputShutdownEvent) {
      var _ = context.close();
    }
    super.userEventTriggered(context, event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException) && !(cause instanceof ReadTimeoutException)) {
      LOG.warn("closing a node's heartbeat connection after an error", cause);
    }
    var _ = context.close();
  }
}
