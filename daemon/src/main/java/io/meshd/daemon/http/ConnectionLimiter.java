package io.meshd.daemon.http;

import io.meshd.ipam.Ipv6;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Limits unauthenticated peers on one network listener, and checks every peer's certificate.
 *
 * <p>Stages of a connection: {@link #admit} (limits per source) -> {@link HandshakeWatch} (TLS in
 * time, certificate checked) -> {@link RequestDeadline} (request in time) -> {@link #peer}
 * (certificate checked again, at every request). Until its certificate is accepted, a peer has one
 * request and little time. {@link #recheck} closes the connections, with their streams, of nodes
 * that were removed from the cluster.
 */
final class ConnectionLimiter {
  private static final AttributeKey<PeerStatus> STATUS = AttributeKey.valueOf("meshd.status");

  /** TCP's CLOSE_WAIT as the kernel numbers it: the peer has closed its side. */
  private static final int TCP_CLOSE_WAIT = 8;

  /** Time for streams to tell a removed node that it was removed. */
  private static final Duration CLOSE_DELAY = Duration.ofMillis(300);

  private final ConnectionLimits limits;
  private final @Nullable PeerAuthorizer authorizer;
  private final RefusalLog refusals;
  private final MemberAddresses members;
  private final UnauthenticatedConnections<Channel> unauthenticated;

  /** A connection's source and, after the handshake, its certificate. */
  private static final class PeerStatus {
    final InetAddress source;
    volatile boolean authenticated;
    volatile @Nullable X509Certificate certificate;

    PeerStatus(InetAddress source) {
      this.source = source;
    }
  }

  /**
   * @param refusals counts refusals; it outlives the listener
   * @param authorizer null on a listener without TLS
   */
  ConnectionLimiter(
      RefusalLog refusals,
      ConnectionLimits limits,
      @Nullable PeerAuthorizer authorizer,
      MemberAddresses members) {
    this.members = members;
    this.limits = limits;
    this.authorizer = authorizer;
    this.refusals = refusals;
    this.unauthenticated =
        new UnauthenticatedConnections<>(limits, members::contains, System::nanoTime);
  }

  ConnectionLimits limits() {
    return limits;
  }

  /** The number of connections that are not authenticated yet. */
  int unauthenticated() {
    return unauthenticated.size();
  }

  /** Admits a new connection; false when it was closed at once. */
  boolean admit(Channel channel) {
    InetAddress source = source(channel);
    if (source == null) {
      var _ = channel.close();
      return false;
    }
    if (authorizer != null && peerClosed(channel)) {
      count(channel, RefusalReason.HANDSHAKE_BROKEN);
      var _ = channel.close();
      return false;
    }
    channel.attr(STATUS).set(new PeerStatus(source));
    UnauthenticatedConnections.Admission<Channel> admission =
        unauthenticated.admit(channel, source);
    if (admission.refused() != null) {
      refuse(channel, admission.refused());
      return false;
    }
    if (admission.evicted() != null && admission.why() != null) {
      refuse(admission.evicted(), admission.why());
    }
    var _ = channel.closeFuture().addListener(_ -> unauthenticated.remove(channel, false));
    ChannelTimers.deadline(
        channel,
        limits.unauthenticated(),
        () -> {
          if (isUnauthenticated(channel)) {
            refuse(channel, RefusalReason.STRANGER_SLOW);
          }
        });
    return true;
  }

  /**
   * Whether the peer has closed the connection already. While this process was suspended, the
   * kernel went on accepting connections, and a client that retried for a minute leaves many dead
   * ones. They must not count against the limits of its present connection.
   */
  private static boolean peerClosed(Channel channel) {
    try {
      return channel instanceof EpollSocketChannel socket
          && socket.tcpInfo().state() == TCP_CLOSE_WAIT;
    } catch (ChannelException _) {
      return true;
    }
  }

  /**
   * Counts the refusal and resets the connection, without a TLS alert or what the kernel has
   * buffered.
   */
  void refuse(Channel channel, RefusalReason reason) {
    count(channel, reason);
    try {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
    } catch (ChannelException _) {
      return; // the peer has closed it already
    }
    Channel.Unsafe below = channel.unsafe();
    if (channel.eventLoop().inEventLoop()) {
      below.close(below.voidPromise());
    } else {
      channel.eventLoop().execute(() -> below.close(below.voidPromise()));
    }
  }

  void count(Channel channel, RefusalReason reason) {
    InetAddress source = source(channel);
    refusals.count(reason, source == null ? "an unknown address" : Ipv6.textOf(source));
  }

  /** Marks the connection as authenticated when the handshake has shown an accepted certificate. */
  void handshakeDone(Channel channel) {
    PeerStatus status = channel.attr(STATUS).get();
    X509Certificate certificate = certificate(channel);
    if (status == null || certificate == null) {
      return;
    }
    status.certificate = certificate;
    PeerAuthorizer.Verdict verdict = authorize(certificate);
    if (verdict instanceof PeerAuthorizer.Verdict.Member member) {
      members.authenticated(member.nodeId(), status.source);
    }
    if (!(verdict instanceof PeerAuthorizer.Verdict.Refused)) {
      status.authenticated = true;
      unauthenticated.remove(channel, true);
    }
  }

  /** Whether the peer has not shown an accepted certificate. */
  boolean isUnauthenticated(Channel channel) {
    PeerStatus status = channel.attr(STATUS).get();
    return status == null || !status.authenticated;
  }

  /**
   * Identifies the peer, with its certificate checked against the current state.
   *
   * @throws ApiException with the authorizer's message when the node is not accepted (any more)
   */
  Caller peer(Channel channel) {
    InetAddress source = source(channel);
    String address = source == null ? "" : Ipv6.textOf(source);
    PeerStatus status = channel.attr(STATUS).get();
    X509Certificate certificate = status == null ? null : status.certificate;
    if (certificate == null) {
      return new Caller.Remote(null, null, address);
    }
    return switch (authorize(certificate)) {
      case PeerAuthorizer.Verdict.Member member ->
          new Caller.Remote(member.nodeId(), member.role(), address);
      case PeerAuthorizer.Verdict.User _ -> CallerIdentity.certified(certificate, address);
      case PeerAuthorizer.Verdict.Refused refused -> {
        count(channel, refused.reason());
        throw new ApiException(refused.status(), refused.message());
      }
    };
  }

  private PeerAuthorizer.Verdict authorize(X509Certificate certificate) {
    return authorizer == null
        ? new PeerAuthorizer.Verdict.Refused(
            RefusalReason.CERTIFICATE_FOREIGN,
            403,
            "this listener does not accept client certificates")
        : authorizer.authorize(certificate);
  }

  /** Closes the connections of nodes that are no longer accepted. */
  void recheck(Iterable<Channel> connections) {
    for (Channel channel : connections) {
      PeerStatus status = channel.attr(STATUS).get();
      X509Certificate certificate = status == null ? null : status.certificate;
      if (status == null || !status.authenticated || certificate == null) {
        continue;
      }
      if (authorize(certificate) instanceof PeerAuthorizer.Verdict.Refused refused) {
        status.authenticated = false;
        ChannelTimers.schedule(channel, CLOSE_DELAY, () -> refuse(channel, refused.reason()));
      }
    }
  }

  private static @Nullable InetAddress source(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress inet ? inet.getAddress() : null;
  }

  /** The certificate that the handshake verified, or an earlier one whose session is resumed. */
  private static @Nullable X509Certificate certificate(Channel channel) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls == null) {
      return null;
    }
    try {
      Certificate[] chain = tls.engine().getSession().getPeerCertificates();
      return chain[0] instanceof X509Certificate certificate ? certificate : null;
    } catch (SSLPeerUnverifiedException _) {
      return null;
    }
  }
}
