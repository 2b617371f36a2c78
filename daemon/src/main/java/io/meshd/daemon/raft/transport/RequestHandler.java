package io.meshd.daemon.raft.transport;

import io.meshd.daemon.raft.transport.Frames.Frame;
import io.meshd.daemon.raft.transport.Frames.Kind;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the requests that arrive on an accepted connection. Pauses reading while the peer does not
 * read its answers, or while {@value #MAX_RUNNING} requests are running.
 */
final class RequestHandler extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(RequestHandler.class);
  private static final int MAX_RUNNING = 1024;

  private final SubjectHandlers handlers;
  private final ManagerCounters counters;
  private int running;

  RequestHandler(SubjectHandlers handlers, ManagerCounters counters) {
    this.handlers = handlers;
    this.counters = counters;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf in) {
    Frame frame = Frames.decode(in);
    if (frame == null || frame.kind() == Kind.ANSWER || frame.kind() == Kind.FAILURE) {
      return;
    }
    running++;
    updateReading(context);
    var _ =
        handlers
            .apply(frame.subject(), frame.payload())
            .whenComplete(
                (answer, error) ->
                    context
                        .executor()
                        .execute(
                            () -> {
                              running--;
                              if (frame.kind() == Kind.REQUEST) {
                                answer(context, frame.request(), answer, error);
                              }
                              updateReading(context);
                            }));
  }

  @SuppressWarnings("NullAway") // exactly one of answer and error is null
  private static void answer(
      ChannelHandlerContext context, long request, byte[] answer, Throwable error) {
    Frame frame =
        error == null
            ? new Frame(Kind.ANSWER, request, "", answer)
            : new Frame(
                Kind.FAILURE, request, "", error.toString().getBytes(StandardCharsets.UTF_8));
    var _ = context.writeAndFlush(Frames.encode(context.alloc(), frame));
  }

  private void updateReading(ChannelHandlerContext context) {
    context.channel().config().setAutoRead(running < MAX_RUNNING && context.channel().isWritable());
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    updateReading(context);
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
    if (cause instanceof DecoderException) {
      counters.count(ManagerCounter.MALFORMED);
      LOG.warn("closing a Raft connection from a manager: {}", cause.getMessage());
    } else if (!(cause instanceof IOException)) {
      LOG.warn("closing a Raft connection from a manager", cause);
    }
    var _ = context.close();
  }
}
