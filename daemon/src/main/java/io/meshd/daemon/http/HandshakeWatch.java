package io.meshd.daemon.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Limits the time of a TLS handshake, reports its result to the limiter, and raises the limits of
 * an authenticated peer's requests. Stands behind the SslHandler.
 */
final class HandshakeWatch extends ChannelInboundHandlerAdapter {
  private final ConnectionLimiter limiter;
  private boolean reported;
  private boolean failed;

  HandshakeWatch(ConnectionLimiter limiter) {
    this.limiter = limiter;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    ChannelTimers.deadline(
        context.channel(),
        limiter.limits().handshake(),
        () -> {
          if (!reported) {
            refuse(context, RefusalReason.HANDSHAKE_SLOW);
          }
        });
  }

  private void refuse(ChannelHandlerContext context, RefusalReason reason) {
    reported = true;
    failed = true;
    limiter.refuse(context.channel(), reason);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent done && !reported) {
      reported = true;
      if (done.isSuccess()) {
        limiter.handshakeDone(context.channel());
        if (limiter.isUnauthenticated(context.channel())) {
          context.pipeline().get(RequestDeadline.class).expected();
        } else {
          context.pipeline().replace(HttpServerCodec.class, "codec", ApiServer.codec(true));
        }
      } else {
        failed = true;
        limiter.count(context.channel(), reason(done.cause()));
        var _ = context.close();
      }
    }
    context.fireUserEventTriggered(event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (failed) {
      return; // the handshake's error again, which is counted already
    }
    if (!reported) {
      refuse(context, reason(cause));
    } else if (unwrapped(cause) instanceof SSLException) {
      limiter.refuse(context.channel(), RefusalReason.TLS_MALFORMED);
    } else {
      context.fireExceptionCaught(cause);
    }
  }

  private static Throwable unwrapped(Throwable cause) {
    return cause instanceof DecoderException && cause.getCause() != null ? cause.getCause() : cause;
  }

  static RefusalReason reason(@Nullable Throwable cause) {
    RefusalReason found = null;
    Throwable each = cause;
    for (int depth = 0; each != null && depth < 10; depth++, each = each.getCause()) {
      RefusalReason reason =
          switch (each) {
            case NotSslRecordException _ -> RefusalReason.NOT_TLS;
            case CertificateExpiredException _ -> RefusalReason.CERTIFICATE_EXPIRED;
            case CertificateNotYetValidException _ -> RefusalReason.CERTIFICATE_EXPIRED;
            case CertificateException _ -> RefusalReason.CERTIFICATE_FOREIGN;
            case ClosedChannelException _ -> RefusalReason.HANDSHAKE_BROKEN;
            default -> null;
          };
      // The JDK wraps an expiry in a general CertificateException.
      if (found == null || reason == RefusalReason.CERTIFICATE_EXPIRED) {
        found = reason;
      }
    }
    if (found != null) {
      return found;
    }
    // The JDK tells these apart only in its messages.
    String message = String.valueOf(cause == null ? "" : unwrapped(cause).getMessage());
    String lower = message.toLowerCase(Locale.ROOT);
    if (lower.contains("protocol_version") || lower.contains("protocol version")) {
      return RefusalReason.TLS_VERSION;
    }
    if (lower.contains("empty client certificate chain")) {
      return RefusalReason.CERTIFICATE_MISSING;
    }
    if (lower.matches(".*received fatal alert: .*(certificate|unknown_ca).*")) {
      return RefusalReason.CERTIFICATE_REJECTED;
    }
    if (lower.contains("closed") || lower.contains("reset by peer")) {
      return RefusalReason.HANDSHAKE_BROKEN;
    }
    return RefusalReason.TLS_MALFORMED;
  }
}
