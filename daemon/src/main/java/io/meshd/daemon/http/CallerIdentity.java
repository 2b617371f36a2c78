package io.meshd.daemon.http;

import io.meshd.ipam.Ipv6;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.unix.PeerCredentials;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.Map;
import javax.security.auth.x500.X500Principal;

/** Identifies a peer that is no node of the cluster. */
final class CallerIdentity {
  private CallerIdentity() {}

  /** The process on a unix socket, by SO_PEERCRED (unix(7)). */
  static Caller.Unix local(Channel channel, boolean task) {
    try {
      PeerCredentials credentials = ((EpollDomainSocketChannel) channel).peerCredentials();
      int[] gids = credentials.gids();
      return new Caller.Unix(
          credentials.uid(), gids.length == 0 ? -1 : gids[0], credentials.pid(), task);
    } catch (IOException e) {
      throw new ApiException(403, "cannot read the client's credentials");
    }
  }

  /** The peer of a listener without TLS, of which only the address is known. */
  static Caller anyone(Channel channel) {
    return new Caller.Remote(null, null, address(channel));
  }

  /** The client that has presented this certificate of the user's CA. */
  static Caller certified(X509Certificate certificate, String address) {
    String serial = certificate.getSerialNumber().abs().toString(16).toUpperCase(Locale.ROOT);
    return new Caller.Certified(
        certificate
            .getSubjectX500Principal()
            .getName(X500Principal.RFC2253, Map.of("1.2.840.113549.1.9.1", "emailAddress")),
        serial.length() % 2 == 0 ? serial : "0" + serial,
        address);
  }

  private static String address(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress inet
        ? Ipv6.textOf(inet.getAddress())
        : "";
  }
}
