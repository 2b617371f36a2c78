package io.meshd.daemon.http;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One request and its response, on the virtual thread that handles it. The handler calls one of
 * {@link #respond}, {@link #respondRaw}, {@link #stream}, {@link #upgrade} and {@link #takeOver},
 * once.
 */
public interface Exchange {

  String method();

  /** The path as sent (not decoded), without query and {@code /vX.Y} prefix. */
  String path();

  /** The raw query, or empty. */
  String rawQuery();

  /** The request's {@code /vX.Y}, for example 1.47, or null when it had none. */
  @Nullable String apiVersion();

  /** A {@code {name}} of the route's pattern, decoded. */
  String param(String name);

  /** Puts another value into the path, for this handler and for the node that it forwards to. */
  void replaceParam(String name, String value);

  /** The first value of a query parameter, or null. */
  @Nullable String query(String name);

  /** Docker's boolean: false for an absent or empty value, 0, no, false and none; else true. */
  boolean flag(String name);

  @Nullable String header(String name);

  /** All request headers, in order. */
  List<Map.Entry<String, String>> headers();

  /** Whether the handler has to read the body through {@link #takeOver}. */
  boolean bodyUnread();

  /** The request's body; empty when {@link #bodyUnread}. It is not a copy. */
  byte[] body();

  /**
   * Parses the body as JSON.
   *
   * @throws ApiException 400 with the place and the reason when it does not fit the type
   */
  <T> T json(Class<T> type);

  Caller peer();

  /** Sets a response header, in place of the server's own. To be called before responding. */
  void setHeader(String name, String value);

  /**
   * Runs an action once, on any thread, when the peer disconnects before the response ends; at once
   * when it has disconnected already. For handlers that wait for something other than the peer.
   */
  void onDisconnect(Runnable action);

  /**
   * Whether the peer has closed its side of the connection. Before a response, a client that has
   * exited cannot be told from one that has only finished sending, so that is no disconnect.
   */
  default boolean hasPeerClosed() {
    return false;
  }

  /**
   * Responds with a JSON body, or with none when {@code json} is null. A body of more than 1 MiB is
   * sent in chunks while it is encoded, and blocks while the peer does not read.
   */
  void respond(int status, @Nullable Object json);

  /** Responds with raw bytes. */
  void respondRaw(int status, String contentType, byte[] body);

  /**
   * Starts a chunked response. Every write is sent at once and blocks while the peer does not read;
   * it throws IOException after the peer has disconnected. Closing the stream ends the response.
   */
  OutputStream stream(int status, String contentType);

  /** Responds 101 and takes the connection over (Docker's hijack); both streams block. */
  Upgraded upgrade(String contentType);

  /**
   * Takes the connection over without a response: the handler writes it with status line and
   * headers. The input begins with the body when {@link #bodyUnread}, else after it.
   */
  RawConnection takeOver();

  /**
   * A connection as two independent directions, both blocking. {@code in} ends when the peer
   * half-closes; {@code endOutput} waits until all is sent, and half-closes from this side; closing
   * {@code out} closes the connection.
   */
  record RawConnection(InputStream in, OutputStream out, Runnable endOutput) {}

  /** An upgraded connection. {@code in} ends when the peer half-closes the connection. */
  record Upgraded(InputStream in, OutputStream out) {}
}
