package io.meshd.daemon.http;

import io.meshd.daemon.host.epoll.PeerDeadline;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Closes a connection whose request does not arrive in time, however steadily its bytes trickle in.
 * Stands before the HTTP decoder.
 *
 * <pre>
 *   idle -> (first byte, or handshake of an unauthenticated peer) head
 *        -> (head read) body -> (body read) idle
 * </pre>
 */
final class RequestDeadline extends ChannelInboundHandlerAdapter {
  private final ConnectionLimiter limiter;
  private @Nullable ChannelHandlerContext context;
  private @Nullable PeerDeadline timer;

  RequestDeadline(ConnectionLimiter limiter) {
    this.limiter = limiter;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext removed) {
    requestRead();
  }

  @Override
  public void channelRead(ChannelHandlerContext reading, Object message) {
    expected();
    reading.fireChannelRead(message);
  }

  @Override
  public void channelInactive(ChannelHandlerContext inactive) {
    requestRead();
    inactive.fireChannelInactive();
  }

  /** Starts the time for the head, unless it runs already. */
  void expected() {
    if (timer == null) {
      arm(limiter.limits().head(), RefusalReason.REQUEST_SLOW);
    }
  }

  /** The head is complete: starts the time for the body. */
  void headRead() {
    requestRead();
    arm(limiter.limits().body(), RefusalReason.BODY_SLOW);
  }

  void requestRead() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private void arm(Duration limit, RefusalReason reason) {
    ChannelHandlerContext here = context;
    if (here != null && here.channel().isActive()) {
      timer =
          new PeerDeadline(here.executor(), limit, () -> limiter.refuse(here.channel(), reason));
    }
  }
}
