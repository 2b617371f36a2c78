package io.meshd.daemon.http;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the parts of a request into one {@link RawRequest}. An invalid request becomes a {@link
 * Malformed}; the rest of the connection's input is then received and dropped, so that the peer
 * gets to read the response.
 */
final class RequestReader extends ChannelInboundHandlerAdapter {

  /** Most bytes of a request's body. */
  static final int MAX_BODY = 4 << 20;

  /** Most bytes of a backup. Restoring one takes up to five times as much memory. */
  private static final int MAX_BACKUP =
      Math.clamp(Runtime.getRuntime().maxMemory() / 5, MAX_BODY, 1 << 30);

  /** An invalid or refused request: the error to send before closing. */
  record Malformed(int status, String message) {}

  /** A request whose handler reads the body itself: this reader stops after the headers. */
  record Unread(RawRequest head) {}

  /** Most bytes of an unauthenticated peer's body, a certificate request at the most. */
  static final int MAX_UNAUTHENTICATED_BODY = 64 << 10;

  private final @Nullable Malformed refusal;
  private final @Nullable RequestDeadline deadline;
  private final BooleanSupplier unauthenticated;
  private final BiPredicate<String, String> leaveUnread;
  private final Predicate<String> takesBackup;
  private @Nullable HttpRequest head;
  private ByteArrayOutputStream body = new ByteArrayOutputStream(0);
  private int maxBody;
  private boolean done;

  /**
   * @param refusal the error for every request of this connection, or null to read them
   * @param deadline bounds the time of each part of a request, or null
   * @param unauthenticated whether the peer is limited to one short request
   * @param leaveUnread by method and target, whether the handler reads the body itself
   * @param takesBackup by target, whether the body may be a backup
   */
  RequestReader(
      @Nullable Malformed refusal,
      @Nullable RequestDeadline deadline,
      BooleanSupplier unauthenticated,
      BiPredicate<String, String> leaveUnread,
      Predicate<String> takesBackup) {
    this.leaveUnread = leaveUnread;
    this.takesBackup = takesBackup;
    this.refusal = refusal;
    this.deadline = deadline;
    this.unauthenticated = unauthenticated;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws IOException {
    try {
      if (done) {
        return;
      }
      if (message instanceof HttpRequest request) {
        begin(context, request);
      }
      if (message instanceof HttpContent content && !done) {
        append(context, content);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void begin(ChannelHandlerContext context, HttpRequest request) {
    if (failed(context, request.decoderResult())) {
      return;
    }
    if (refusal != null) {
      reject(context, refusal);
      return;
    }
    if (deadline != null) {
      deadline.headRead();
    }
    if (leaveUnread.test(request.method().name(), request.uri())) {
      done = true;
      context.fireChannelRead(new Unread(rawRequest(request, new byte[0], false)));
      return;
    }
    maxBody = maxBody(request.uri());
    if (HttpUtil.getContentLength(request, 0L) > maxBody) {
      rejectTooLarge(context);
      return;
    }
    if (HttpUtil.is100ContinueExpected(request)) {
      context
          .writeAndFlush(
              new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE))
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
    head = request;
    body = new ByteArrayOutputStream(0);
  }

  private void append(ChannelHandlerContext context, HttpContent content) throws IOException {
    HttpRequest request = head;
    if (request == null || failed(context, content.decoderResult())) {
      return;
    }
    if (body.size() + content.content().readableBytes() > maxBody) {
      rejectTooLarge(context);
      return;
    }
    content.content().readBytes(body, content.content().readableBytes());
    if (content instanceof LastHttpContent) {
      head = null;
      if (deadline != null) {
        deadline.requestRead();
      }
      byte[] whole = body.toByteArray();
      body = new ByteArrayOutputStream(0);
      context.fireChannelRead(
          rawRequest(
              request, whole, HttpUtil.isKeepAlive(request) && !unauthenticated.getAsBoolean()));
    }
  }

  private static RawRequest rawRequest(HttpRequest request, byte[] body, boolean keepAlive) {
    return new RawRequest(
        request.method().name(),
        request.uri(),
        request.headers(),
        body,
        keepAlive,
        request.protocolVersion().compareTo(HttpVersion.HTTP_1_1) >= 0);
  }

  private boolean failed(ChannelHandlerContext context, DecoderResult result) {
    if (!result.isFailure()) {
      return false;
    }
    if (result.cause() instanceof TooLongHttpLineException) {
      reject(context, new Malformed(414, "the request line is too long"));
    } else if (result.cause() instanceof TooLongHttpHeaderException) {
      reject(context, new Malformed(431, "the request's headers are too long"));
    } else {
      reject(context, new Malformed(400, "malformed HTTP request"));
    }
    return true;
  }

  private void rejectTooLarge(ChannelHandlerContext context) {
    reject(
        context,
        new Malformed(
            413,
            "the request's body is larger than "
                + (maxBody >= 1 << 20 ? (maxBody >> 20) + " MiB" : (maxBody >> 10) + " KiB")
                + (maxBody > MAX_BODY
                    ? ", one fifth of meshd's heap: set a larger -Xmx in MESHD_OPTS to restore it"
                    : "")));
  }

  private int maxBody(String target) {
    if (unauthenticated.getAsBoolean()) {
      return MAX_UNAUTHENTICATED_BODY;
    }
    return takesBackup.test(target) ? MAX_BACKUP : MAX_BODY;
  }

  private void reject(ChannelHandlerContext context, Malformed malformed) {
    done = true;
    head = null;
    body = new ByteArrayOutputStream(0);
    context.fireChannelRead(malformed);
  }
}
