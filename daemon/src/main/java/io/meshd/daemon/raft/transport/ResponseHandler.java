package io.meshd.daemon.raft.transport;

import io.meshd.daemon.raft.transport.Frames.Frame;
import io.meshd.daemon.raft.transport.Frames.Kind;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Receives the answers on a connection that this node opened, and completes their requests. */
final class ResponseHandler extends SimpleChannelInboundHandler<ByteBuf> {
  private final ManagerCounters counters;
  private final Map<Long, CompletableFuture<byte[]>> pending = new ConcurrentHashMap<>();

  private final long createdAt = System.nanoTime();
  private volatile long lastReadAt = createdAt;

  ResponseHandler(ManagerCounters counters) {
    this.counters = counters;
  }

  /** Registers a request. Call before it is written. */
  void expect(long request, CompletableFuture<byte[]> answer) {
    pending.put(request, answer);
    var _ = answer.whenComplete((_, _) -> pending.remove(request));
  }

  /** Whether this connection existed at that time and has received nothing since. */
  boolean silentSince(long nanoTime) {
    return createdAt - nanoTime <= 0 && lastReadAt - nanoTime <= 0;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf in) {
    lastReadAt = System.nanoTime();
    Frame frame = Frames.decode(in);
    CompletableFuture<byte[]> answer = frame == null ? null : pending.remove(frame.request());
    if (frame == null || answer == null) {
      return;
    }
    if (frame.kind() == Kind.ANSWER) {
      answer.complete(frame.payload());
    } else {
      fail(answer, new String(frame.payload(), StandardCharsets.UTF_8));
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    pending.values().forEach(answer -> fail(answer, "the connection was lost"));
  }

  /** Fails a request after a delay, because Raft's client repeats it at once. */
  static void fail(CompletableFuture<byte[]> answer, String message) {
    ManagerTransport.LATER.execute(
        () -> answer.completeExceptionally(new ConnectException(message)));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException) {
      counters.count(ManagerCounter.MALFORMED);
    }
    var _ = context.close();
  }
}
