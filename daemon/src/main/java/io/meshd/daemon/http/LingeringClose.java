package io.meshd.daemon.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.time.Duration;

/**
 * Delays the close after a failed TLS handshake, and drops the input meanwhile. A refused client is
 * still sending, so after a reset it would report a broken pipe instead of the alert. The
 * connection still counts as unauthenticated. Stands before the SslHandler.
 */
final class LingeringClose extends ChannelDuplexHandler {
  private static final Duration DELAY = Duration.ofSeconds(2);

  private final Future<?> handshake;
  private boolean inputEnded;
  private boolean lingering;

  LingeringClose(Future<?> handshake) {
    this.handshake = handshake;
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (handshake.cause() == null || inputEnded || !context.channel().isActive()) {
      var _ = context.close(promise);
      return;
    }
    lingering = true;
    var _ = context.channel().closeFuture().addListener(_ -> promise.trySuccess());
    Runnable close =
        () -> {
          var _ = context.close();
        };
    ChannelTimers.schedule(context.channel(), DELAY, close);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (lingering) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    inputEnded |= event instanceof ChannelInputShutdownEvent;
    if (lingering && inputEnded) {
      var _ = context.close();
    } else {
      context.fireUserEventTriggered(event);
    }
  }
}
