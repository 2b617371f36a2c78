package io.meshd.daemon.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import io.meshd.api.Swarm;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.IdleStateHandler;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An exchange on a {@link HttpConnection}, used by one virtual thread and the event loop. */
final class NettyExchange implements Exchange {
  private static final int MAX_ERROR = 8000;

  private final HttpConnection connection;
  private final Channel channel;
  private final RawRequest request;
  private final Map<String, String> headers = new HashMap<>();
  private final AtomicBoolean answered = new AtomicBoolean();
  private final AtomicBoolean disconnected = new AtomicBoolean();
  private volatile boolean inputEnded;
  private final AtomicReference<@Nullable Runnable> onDisconnect = new AtomicReference<>();
  private volatile @Nullable ChunkedOutput streaming;
  private volatile boolean upgraded;
  private volatile boolean longResponse;
  private volatile @Nullable RawStreams unreadBody;
  private String path = "";
  private String rawQuery = "";
  private @Nullable String version;
  private @Nullable QueryString query;
  private Map<String, String> params = Map.of();
  private @Nullable Caller peer;

  NettyExchange(HttpConnection connection, Channel channel, RawRequest request) {
    this.connection = connection;
    this.channel = channel;
    this.request = request;
    int question = request.target().indexOf('?');
    path = question < 0 ? request.target() : request.target().substring(0, question);
    rawQuery = question < 0 ? "" : request.target().substring(question + 1);
  }

  Channel channel() {
    return channel;
  }

  /** Checks the API version of the path, and puts {@code root} in its place; returns that path. */
  String route(ApiVersions versions, Caller caller, String root) {
    peer = caller;
    ApiVersions.Target target = versions.split(path);
    path = root + target.path();
    version = target.version();
    return path;
  }

  void setParams(Map<String, String> values) {
    params = values;
  }

  @Override
  public String method() {
    return request.method();
  }

  @Override
  public String path() {
    return path;
  }

  @Override
  public String rawQuery() {
    return rawQuery;
  }

  @Override
  public @Nullable String apiVersion() {
    return version;
  }

  @Override
  public String param(String name) {
    String value = params.get(name);
    if (value == null) {
      throw new IllegalArgumentException("the route has no parameter " + name);
    }
    return value;
  }

  @Override
  public void replaceParam(String name, String value) {
    String old = param(name);
    String encoded = URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
    path =
        Arrays.stream(path.split("/", -1))
            .map(part -> RouteTable.decode(part).equals(old) ? encoded : part)
            .collect(Collectors.joining("/"));
    params = new HashMap<>(params);
    params.put(name, value);
  }

  @Override
  public @Nullable String query(String name) {
    return parsedQuery().get(name);
  }

  @Override
  public boolean flag(String name) {
    return parsedQuery().flag(name);
  }

  private QueryString parsedQuery() {
    QueryString parsed = query;
    if (parsed == null) {
      parsed = QueryString.parse(rawQuery);
      query = parsed;
    }
    return parsed;
  }

  @Override
  public @Nullable String header(String name) {
    return request.headers().get(name);
  }

  @Override
  public List<Map.Entry<String, String>> headers() {
    return request.headers().entries();
  }

  @Override
  public boolean bodyUnread() {
    return unreadBody != null;
  }

  @Override
  public byte[] body() {
    return request.body();
  }

  @Override
  public <T> T json(Class<T> type) {
    return JsonBody.read(request.body(), type);
  }

  @Override
  public Caller peer() {
    if (peer == null) {
      throw new IllegalStateException("the peer is not known yet");
    }
    return peer;
  }

  @Override
  public void setHeader(String name, String value) {
    headers.put(name, value);
  }

  @Override
  public void onDisconnect(Runnable action) {
    onDisconnect.set(action);
    if (disconnected.get()) {
      runOnGone();
    }
  }

  @Override
  public boolean hasPeerClosed() {
    return inputEnded || disconnected.get();
  }

  private void runOnGone() {
    Runnable action = onDisconnect.getAndSet(null);
    if (action != null) {
      action.run();
    }
  }

  /** The peer has closed the connection. Event loop. */
  void disconnected() {
    disconnected.set(true);
    if (streaming != null) {
      streaming.disconnected();
    }
    runOnGone();
  }

  /** The peer has half-closed the connection, which ends a stream. Event loop. */
  void inputEnded() {
    inputEnded = true;
    if (streaming != null && !longResponse) {
      disconnected();
    }
  }

  @Override
  public void respond(int status, @Nullable Object json) {
    if (json == null) {
      write(status, null, new byte[0]);
      return;
    }
    send(
        status,
        "application/json",
        out -> {
          Json.MAPPER.writeValue(out, json);
          out.write('\n');
        });
  }

  @Override
  public void respondRaw(int status, String contentType, byte[] body) {
    if (body.length <= ResponseBody.LONGEST_WHOLE) {
      write(status, contentType, body);
    } else {
      send(status, contentType, out -> out.write(body));
    }
  }

  @FunctionalInterface
  private interface BodyWriter {
    void writeTo(OutputStream out) throws IOException;
  }

  private void send(int status, String contentType, BodyWriter writer) {
    ResponseBody body =
        new ResponseBody(
            whole -> write(status, contentType, whole),
            () -> {
              longResponse = true;
              return stream(status, contentType);
            });
    try {
      writer.writeTo(body);
      body.finish();
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    } catch (IOException _) {
      connection.gate().end(); // the peer has disconnected
    }
  }

  private void write(int status, @Nullable String contentType, byte[] body) {
    markAnswered();
    if (!channel.isActive()) {
      return;
    }
    RawStreams rawStreams = unreadBody;
    if (rawStreams != null) {
      rawStreams.refuse(head(status, contentType, body), body);
      return;
    }
    var response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), Unpooled.wrappedBuffer(body));
    setHeaders(response.headers(), contentType);
    if (status != 204 && status != 304) {
      response.headers().set(HttpHeaderNames.CONTENT_LENGTH, body.length);
    }
    if (!request.keepAlive()) {
      response.headers().set(HttpHeaderNames.CONNECTION, "close");
    }
    connection.finish(this, response, request.keepAlive());
  }

  /** The response's head as bytes, for a pipeline without the HTTP codec. */
  private byte[] head(int status, @Nullable String contentType, byte[] body) {
    HttpHeaders target = new DefaultHttpHeaders();
    setHeaders(target, contentType);
    target.set(HttpHeaderNames.CONTENT_LENGTH, body.length);
    target.set(HttpHeaderNames.CONNECTION, "close");
    StringBuilder head = new StringBuilder("HTTP/1.1 ");
    head.append(HttpResponseStatus.valueOf(status)).append("\r\n");
    for (Map.Entry<String, String> field : target.entries()) {
      head.append(field.getKey()).append(": ").append(field.getValue()).append("\r\n");
    }
    return head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  @Override
  public OutputStream stream(int status, String contentType) {
    markAnswered();
    var response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
    setHeaders(response.headers(), contentType);
    boolean keep = request.keepAlive() && request.chunks();
    if (request.chunks()) {
      response.headers().set(HttpHeaderNames.TRANSFER_ENCODING, "chunked");
    }
    if (!keep) {
      response.headers().set(HttpHeaderNames.CONNECTION, "close");
    }
    ChunkedOutput out =
        new ChunkedOutput(
            connection.gate(),
            () -> connection.finish(this, LastHttpContent.EMPTY_LAST_CONTENT, keep));
    streaming = out;
    if (disconnected.get()) {
      out.disconnected();
    }
    connection.gate().send(response);
    return out;
  }

  @Override
  public Upgraded upgrade(String contentType) {
    markAnswered();
    upgraded = true;
    boolean upgrade = request.wantsUpgrade();
    var response =
        new DefaultHttpResponse(
            HttpVersion.HTTP_1_1,
            upgrade ? new HttpResponseStatus(101, "UPGRADED") : HttpResponseStatus.OK);
    setHeaders(response.headers(), contentType);
    if (upgrade) {
      response.headers().set(HttpHeaderNames.CONNECTION, "Upgrade");
      response.headers().set(HttpHeaderNames.UPGRADE, "tcp");
    }
    RawStreams rawStreams = rawStreams(response);
    return new Upgraded(rawStreams.input(), rawStreams.output());
  }

  @Override
  public RawConnection takeOver() {
    markAnswered();
    upgraded = true;
    RawStreams rawStreams = unreadBody;
    if (rawStreams == null) {
      rawStreams = rawStreams(null);
    }
    return new RawConnection(
        rawStreams.input(), rawStreams.output(), rawStreams::flushAndEndOutput);
  }

  private RawStreams rawStreams(@Nullable DefaultHttpResponse response) {
    if (!channel.isOpen()) { // its event loop may have ended with the server
      throw new ApiException(400, "the connection is closed");
    }
    RawStreams rawStreams = new RawStreams(channel, connection.gate(), this::disconnected);
    CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    channel.eventLoop().execute(() -> swapPipeline(response, rawStreams, done));
    try {
      done.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof ApiException cause ? cause : e;
    }
    return rawStreams;
  }

  private void swapPipeline(
      @Nullable DefaultHttpResponse response,
      RawStreams rawStreams,
      CompletableFuture<@Nullable Void> done) {
    if (!channel.isActive() || connection.hasQueued()) {
      done.completeExceptionally(
          new ApiException(400, "the client sent data before the response to its upgrade request"));
      connection.gate().end();
      return;
    }
    if (response != null) {
      connection.gate().send(response);
    }
    removeHttpHandlers(rawStreams);
    done.complete(null);
  }

  /** Leaves the body, and all that follows on the connection, to the handler. Event loop. */
  void leaveBodyUnread() {
    RawStreams rawStreams = new RawStreams(channel, connection.gate(), this::disconnected);
    unreadBody = rawStreams;
    removeHttpHandlers(rawStreams);
  }

  private void removeHttpHandlers(RawStreams rawStreams) {
    ChannelPipeline pipeline = channel.pipeline();
    pipeline.addLast(rawStreams);
    pipeline.remove(IdleStateHandler.class);
    if (pipeline.get(RequestDeadline.class) != null) {
      pipeline.remove(RequestDeadline.class);
    }
    pipeline.remove(connection);
    pipeline.remove(RequestReader.class);
    pipeline.remove(HttpServerCodec.class);
  }

  /** Ends the response that the handler left open when it returned. */
  void handlerDone() {
    ChunkedOutput out = streaming;
    if (out != null) {
      out.close();
    } else if (upgraded) {
      connection.gate().end();
    } else if (!answered.get()) {
      throw new IllegalStateException("the handler sent no response");
    }
  }

  /** Answers with an error, or closes the connection when the response has begun already. */
  void fail(int status, String text) {
    // Clients print it as it is, and it may quote another node, the Engine or a registry.
    String message = PlainText.line(text, MAX_ERROR);
    if (!answered.get() && ApiVersions.expectsPlainErrors(path)) {
      write(status, "text/plain; charset=utf-8", (message + "\n").getBytes(StandardCharsets.UTF_8));
    } else if (!answered.get()) {
      write(status, "application/json", errorJson(message));
    } else if (streaming != null || upgraded) {
      // The missing last chunk of a stream tells the peer that the response is incomplete.
      connection.gate().end();
    }
  }

  /** An error body as Docker writes it. */
  static byte[] errorJson(String message) {
    return jsonLine(new Swarm.ErrorResponse(message));
  }

  /** Docker's encoder ends every document with a newline. */
  private static byte[] jsonLine(Object json) {
    byte[] document = Json.bytes(json);
    byte[] line = Arrays.copyOf(document, document.length + 1);
    line[document.length] = '\n';
    return line;
  }

  private void markAnswered() {
    if (!answered.compareAndSet(false, true)) {
      throw new IllegalStateException("the response was already sent");
    }
  }

  private void setHeaders(HttpHeaders target, @Nullable String contentType) {
    connection.settings().headers().forEach(target::set);
    if (contentType != null) {
      target.set(HttpHeaderNames.CONTENT_TYPE, contentType);
    }
    headers.forEach(target::set);
  }
}
