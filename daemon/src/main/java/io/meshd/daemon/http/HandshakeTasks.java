package io.meshd.daemon.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of a connection's SslHandler off the event loop, and holds back the peer's FIN
 * until they are done. At a FIN the SslHandler drops the records that wait for a task: the rest of
 * the handshake, and a request that came with it. Stands before the SslHandler.
 */
final class HandshakeTasks extends ChannelInboundHandlerAdapter implements Executor {
  private final Channel channel;
  private final Executor threads;
  private int running;
  private @Nullable Runnable heldBack;

  HandshakeTasks(Channel channel, Executor threads) {
    this.channel = channel;
    this.threads = threads;
  }

  /** Skips the tasks of a closed connection, so that a flood of handshakes leaves no backlog. */
  @Override
  public void execute(Runnable task) {
    running++;
    threads.execute(
        () -> {
          if (channel.isOpen()) {
            task.run();
            // The task has queued the decoding of further records, which may start the next task.
            channel.eventLoop().execute(this::taskDone);
          }
        });
  }

  private void taskDone() {
    Runnable inputEnd = heldBack;
    if (--running == 0 && inputEnd != null) {
      heldBack = null;
      inputEnd.run();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent && running > 0) {
      heldBack = () -> context.fireUserEventTriggered(event);
    } else {
      context.fireUserEventTriggered(event);
    }
  }
}
