package io.meshd.daemon.http;

import io.meshd.ipam.Ipv6;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.unix.PeerCredentials;
import java.io.IOException;
import java.net.InetSocketAddress;

/** Identifies the peer of a channel without a certificate. */
final class CallerIdentity {
  private CallerIdentity() {}

  /** The process on a unix socket, by SO_PEERCRED (unix(7)). */
  static Caller local(Channel channel, boolean task) {
    try {
      PeerCredentials credentials = ((EpollDomainSocketChannel) channel).peerCredentials();
      int[] gids = credentials.gids();
      return new Caller.Local(
          credentials.uid(), gids.length == 0 ? -1 : gids[0], credentials.pid(), task);
    } catch (IOException e) {
      throw new ApiException(403, "cannot read the client's credentials");
    }
  }

  /** The peer of a listener without TLS, of which only the address is known. */
  static Caller anyone(Channel channel) {
    return new Caller.Remote(null, null, address(channel));
  }

  private static String address(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress inet
        ? Ipv6.textOf(inet.getAddress())
        : "";
  }
}
