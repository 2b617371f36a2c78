package io.meshd.daemon.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;

/**
 * Makes a TLS connection half-close as a plain one does. One direction ends with the alert
 * close_notify (RFC 8446 section 6.1), after which Docker's client sends no FIN. In TLS 1.2 the
 * peer's alert ends both directions. Stands behind the SslHandler.
 */
final class TlsHalfClose extends ChannelInboundHandlerAdapter {

  /** Ends the output of a connection, with or without TLS, once everything queued is sent. */
  static void endOutput(DuplexChannel channel) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    ChannelFuture sent =
        tls == null ? channel.writeAndFlush(Unpooled.EMPTY_BUFFER) : tls.closeOutbound();
    sent.addListener(
        _ -> channel.shutdownOutput().addListener(ChannelFutureListener.CLOSE_ON_FAILURE));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    boolean inputEnded = event instanceof SslCloseCompletionEvent closed && closed.isSuccess();
    context.fireUserEventTriggered(inputEnded ? ChannelInputShutdownEvent.INSTANCE : event);
  }
}
