package io.meshd.gossip.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Feeds the bytes of a connection to a {@link StreamInput}, and closes it after a fixed time. */
final class StreamHandler extends ChannelInboundHandlerAdapter {
  private final long timeoutNanos;
  private final TransportCounters counters;
  private final ByteBudget budget;
  private final OpenListener listener;
  private long held;
  private @Nullable StreamInput input;
  private @Nullable ScheduledFuture<?> deadline;

  /** Called on the event loop when the connection is open. */
  interface OpenListener {
    void opened(ChannelHandlerContext context, StreamInput input);
  }

  StreamHandler(
      long timeoutNanos, TransportCounters counters, ByteBudget budget, OpenListener listener) {
    this.timeoutNanos = timeoutNanos;
    this.counters = counters;
    this.budget = budget;
    this.listener = listener;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    StreamInput fresh = new StreamInput(context.channel());
    input = fresh;
    deadline =
        context.executor().schedule(() -> timedOut(context), timeoutNanos, TimeUnit.NANOSECONDS);
    listener.opened(context, fresh);
  }

  private void timedOut(ChannelHandlerContext context) {
    counters.add(TransportCounter.STREAMS_TIMED_OUT);
    end("timed out");
    var _ = context.close();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    try {
      int size = bytes.readableBytes();
      counters.add(TransportCounter.STREAM_BYTES_RECEIVED, size);
      if (!budget.reserve(size)) {
        counters.add(TransportCounter.STREAMS_OUT_OF_MEMORY);
        end("the memory limit for gossip streams is reached");
        var _ = context.close();
      } else if (input != null) {
        held += size;
        input.received(bytes);
      }
    } finally {
      bytes.release();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (deadline != null) {
      deadline.cancel(false);
    }
    budget.release(held);
    held = 0;
    end(null);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    end(String.valueOf(cause.getMessage()));
    var _ = context.close();
  }

  private void end(@Nullable String error) {
    if (input != null) {
      input.end(error);
    }
  }
}
