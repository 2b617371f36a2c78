package io.meshd.daemon.http;

import io.meshd.daemon.host.socket.TcpInfo;
import io.meshd.daemon.host.socket.VanishedPeers;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Closes a TCP connection whose peer has vanished while bytes were on their way to it, as they
 * always are for logs, exec and port-forward. Keepalive finds only the peers of idle connections.
 */
final class VanishedPeerWatch {
  private VanishedPeerWatch() {}

  static void start(EpollSocketChannel channel) {
    long millis = VanishedPeers.CHECK_INTERVAL.toMillis();
    Future<?> timer =
        channel
            .eventLoop()
            .scheduleWithFixedDelay(() -> check(channel), millis, millis, TimeUnit.MILLISECONDS);
    var _ = channel.closeFuture().addListener(_ -> timer.cancel(false));
  }

  private static void check(EpollSocketChannel channel) {
    int fd = channel.fd().intValue();
    if (channel.isOpen() && VanishedPeers.check(fd, TcpInfo.of(fd), VanishedPeers.SILENCE)) {
      channel.config().setOption(ChannelOption.SO_LINGER, 0); // discards the undelivered bytes
      var _ = channel.close();
    }
  }
}
