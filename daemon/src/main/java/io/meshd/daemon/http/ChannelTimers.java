package io.meshd.daemon.http;

import io.meshd.daemon.host.epoll.PeerDeadline;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Timers that end with their connection. A pending timer keeps its channel in the heap. */
final class ChannelTimers {
  private ChannelTimers() {}

  /** Runs the task on the channel's loop after the delay, unless the channel closes before. */
  static void schedule(Channel channel, Duration delay, Runnable task) {
    Future<?> timer = channel.eventLoop().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    var _ = channel.closeFuture().addListener(_ -> timer.cancel(false));
  }

  /** The same for a {@link PeerDeadline}; on the channel's loop. */
  static void deadline(Channel channel, Duration limit, Runnable expired) {
    PeerDeadline deadline = new PeerDeadline(channel.eventLoop(), limit, expired);
    var _ = channel.closeFuture().addListener(_ -> deadline.cancel());
  }
}
