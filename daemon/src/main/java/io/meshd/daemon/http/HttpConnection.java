package io.meshd.daemon.http;

import io.meshd.api.Paths;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One HTTP connection. Requests are answered in order, one at a time, each on its own virtual
 * thread. Up to {@link #MAX_QUEUED} requests may wait; one more closes the connection. All fields
 * belong to the event loop.
 *
 * <p>States: idle (no exchange) -> busy (an exchange runs) -> idle or closed; an upgrade takes this
 * handler out of the pipeline. The server's idle handler closes an idle connection, never a busy
 * one. When the peer half-closes while busy, a plain response is still sent, but a stream ends: the
 * peer is taken to have stopped reading.
 */
final class HttpConnection extends ChannelInboundHandlerAdapter {

  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);
  private static final int MAX_QUEUED = 256;

  private final ApiServer.Settings settings;
  private final ApiVersions versions;
  private final RouteTable routes;
  private final BodyBudget bodies;
  private final Function<Channel, Caller> peers;
  private final @Nullable ConnectionLimiter limiter;
  private final boolean discovery;
  private final WriteGate gate;
  private final Deque<RawRequest> queued = new ArrayDeque<>();
  private @Nullable NettyExchange running;
  private int queuedBytes;
  private boolean inputEnded;
  private boolean closing;

  HttpConnection(
      Channel channel,
      ApiServer.Settings settings,
      RouteTable routes,
      BodyBudget bodies,
      Function<Channel, Caller> peers,
      @Nullable ConnectionLimiter limiter,
      boolean discovery) {
    this.settings = settings;
    this.versions = new ApiVersions(settings.oldestVersion(), settings.newestVersion());
    this.routes = routes;
    this.bodies = bodies;
    this.peers = peers;
    this.limiter = limiter;
    this.discovery = discovery;
    this.gate = new WriteGate(channel);
  }

  ApiServer.Settings settings() {
    return settings;
  }

  WriteGate gate() {
    return gate;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    switch (message) {
      case RawRequest _ when closing -> {}
      case RawRequest request when discovery -> {
        closing = true;
        start(
            context,
            new RawRequest(
                request.method(),
                request.target(),
                EmptyHttpHeaders.INSTANCE,
                new byte[0],
                false,
                request.chunks()));
      }
      case RawRequest request when running == null -> start(context, request);
      case RawRequest request -> {
        queued.add(request);
        queuedBytes += request.body().length;
        if (queued.size() > MAX_QUEUED || queuedBytes > RequestReader.MAX_BODY) {
          LOG.warn("closing a connection with too many pipelined requests ({})", queued.size());
          gate.end();
        }
      }
      case RequestReader.Unread unread -> {
        if (running == null && !closing) {
          startUnread(context, unread.head());
        }
        // A request with an unread body cannot wait behind another one.
        closing = true;
      }
      case RequestReader.Malformed malformed -> {
        if (limiter != null) {
          limiter.count(context.channel(), RefusalReason.REQUEST_MALFORMED);
        }
        if (running == null) {
          refuse(context, malformed);
        } else {
          // The response of the running request is still sent, then the connection closes.
          closing = true;
        }
      }
      default -> context.fireChannelRead(message);
    }
  }

  // 1. A request starts: version, route and access are checked on the virtual thread.
  private void start(ChannelHandlerContext context, RawRequest request) {
    NettyExchange exchange = new NettyExchange(this, context.channel(), request);
    running = exchange;
    Thread.ofVirtual().name("http-", 0).start(() -> run(exchange));
  }

  /** Starts a request whose handler reads the body, and all that follows, itself. */
  private void startUnread(ChannelHandlerContext context, RawRequest head) {
    NettyExchange exchange = new NettyExchange(this, context.channel(), head);
    running = exchange;
    exchange.leaveBodyUnread();
    Thread.ofVirtual().name("http-", 0).start(() -> run(exchange));
  }

  private void run(NettyExchange exchange) {
    try {
      answer(exchange);
    } catch (RuntimeException | Error e) {
      // Without a response, only the end of the connection keeps the client from waiting forever.
      gate.end();
      LOG.error(
          "{} {} failed, and its error could not be sent", exchange.method(), exchange.path(), e);
    }
  }

  private void answer(NettyExchange exchange) {
    try {
      Caller peer = peers.apply(exchange.channel());
      String path = exchange.route(versions, peer, discovery ? Paths.DISCOVERY : "");
      Handler handler = exchange.bodyUnread() ? routes.fallback(exchange.method(), path) : null;
      if (handler == null) {
        RouteTable.Match match = find(exchange, path, peer);
        exchange.setParams(match.params());
        handler = match.handler();
      }
      bodies.handle(handler, exchange);
      exchange.handlerDone();
    } catch (ApiException e) {
      exchange.fail(e.status(), e.text());
    } catch (IOException e) {
      // Either a message of this daemon (tasks, files), or the peer has disconnected and reads no
      // response.
      exchange.fail(500, e.getMessage() == null ? "I/O error" : e.getMessage());
    } catch (InterruptedException _) {
      exchange.fail(503, "the daemon is stopping");
    } catch (Exception | Error e) {
      LOG.error("{} {} failed", exchange.method(), exchange.path(), e);
      exchange.fail(500, "internal error, see the meshd log");
    }
  }

  private RouteTable.Match find(NettyExchange exchange, String path, Caller peer) {
    try {
      return routes.find(exchange.method(), path, peer);
    } catch (ApiException e) {
      if (discovery && e.status() != 400) {
        throw new ApiException(
            403,
            "with io.meshd.socket=discovery, this socket serves only GET /_ping, /version,"
                + " /services, /tasks, /networks, /nodes and /nodes/{id}");
      }
      if (e.status() == 403 && limiter != null) {
        limiter.count(exchange.channel(), RefusalReason.ROLE);
      }
      throw e;
    }
  }

  // 2. The response ends; then the next request starts, or the connection closes. Any thread. Both
  // happen in one task of the event loop: a peer that has the response may send its next request at
  // once, which must find no running exchange.
  void finish(NettyExchange exchange, Object last, boolean keep) {
    Channel channel = exchange.channel();
    if (!channel.isOpen()) {
      ReferenceCountUtil.release(last); // its event loop may have ended with the server
      return;
    }
    channel
        .eventLoop()
        .execute(
            () -> {
              gate.send(last);
              next(channel, exchange, keep);
            });
  }

  private void next(Channel channel, NettyExchange exchange, boolean keep) {
    if (running != exchange) {
      return;
    }
    running = null;
    if (!keep || closing || (inputEnded && queued.isEmpty())) {
      closing = true;
      gate.end();
      return;
    }
    RawRequest request = queued.poll();
    if (request != null) {
      queuedBytes -= request.body().length;
      start(channel.pipeline().context(this), request);
    }
  }

  /** Whether a request waits behind the running one, which forbids an upgrade. Event loop. */
  boolean hasQueued() {
    return !queued.isEmpty() || closing;
  }

  private void refuse(ChannelHandlerContext context, RequestReader.Malformed malformed) {
    closing = true;
    byte[] json = NettyExchange.errorJson(malformed.message());
    ByteBuf body = Unpooled.wrappedBuffer(json);
    var response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(malformed.status()), body);
    settings.headers().forEach((name, value) -> response.headers().set(name, value));
    response.headers().set(HttpHeaderNames.CONTENT_TYPE, "application/json");
    response.headers().set(HttpHeaderNames.CONTENT_LENGTH, json.length);
    response.headers().set(HttpHeaderNames.CONNECTION, "close");
    // Half-closed, so that a peer that still sends can read the response; the idle handler closes.
    context
        .writeAndFlush(response)
        .addListener(
            future -> {
              if (inputEnded) {
                gate.end();
              } else if (context.channel() instanceof DuplexChannel duplex) {
                duplex.shutdownOutput().addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
              }
            });
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    switch (event) {
      case IdleStateEvent _ when running == null -> gate.end();
      case ChannelInputShutdownEvent _ -> {
        inputEnded = true;
        if (running == null) {
          gate.end();
        } else {
          running.inputEnded();
        }
      }
      default -> context.fireUserEventTriggered(event);
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    gate.signal();
    context.fireChannelWritabilityChanged();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    gate.signal();
    queued.clear();
    if (running != null) {
      running.disconnected();
    }
    context.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("closing the connection from {}", context.channel().remoteAddress(), cause);
    gate.end();
  }
}
