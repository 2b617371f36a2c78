package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.http.RequestHead;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** This node's Docker Engine, which may start and stop at any time. Every call blocks. */
public final class Engine {
  /**
   * Held while a network is looked up and made: two such requests at once would give the Engine two
   * networks of one name, or an error. Shared by all objects of this class, as they are for the
   * same Engine.
   */
  public static final ReentrantLock MAKING_NETWORK = new ReentrantLock();

  /**
   * Read-locked while a container gets a network that was made for it, and write-locked to remove
   * networks without containers. The Engine knows the networks of a new container only after it has
   * filled the container's volumes from the image.
   */
  public static final ReentrantReadWriteLock JOINING_NETWORK = new ReentrantReadWriteLock();

  /**
   * How often {@link EngineEvents} found or lost the Engine, or looked for it in vain. Shared by
   * all objects of this class, as they are for the same Engine.
   */
  private static final AtomicLong CHANGES = new AtomicLong();

  private static final long VERSION_NANOS = Duration.ofSeconds(20).toNanos();

  private static final Duration DOCUMENT_LIMIT = Duration.ofSeconds(30);

  /** How long an Engine that did not answer in time is not asked for its version again. */
  private static final long HUNG_NANOS = Duration.ofSeconds(20).toNanos();

  private static final Pattern COMMAND_STREAM =
      Pattern.compile("/exec/[^/]+/start|/containers/[^/]+/attach");

  private final AttachedRuns attachedRuns = new AttachedRuns();
  private final MovedSocket socket;
  private final Path own;
  private final Duration documentLimit;
  private final Path children;
  private @Nullable EngineVersion version;
  private long versionRead;

  /** When the Engine last accepted a connection and did not answer in time. */
  private @Nullable Long hungSince;

  /**
   * @param socket the Engine's, unless it is {@linkplain MovedSocket moved}
   * @param own meshd's socket, which must not be taken for the Engine's
   */
  public Engine(Path socket, Path own) {
    this(socket, own, DOCUMENT_LIMIT, DockerdSocket.CHILDREN);
  }

  /**
   * @param documentLimit longer than any Engine that works needs for a document
   * @param children as {@link DockerdSocket#CHILDREN}
   */
  Engine(Path socket, Path own, Duration documentLimit, Path children) {
    this.socket = new MovedSocket(socket);
    this.own = own;
    this.documentLimit = documentLimit;
    this.children = children;
  }

  /**
   * The API versions that the Engine speaks, at most 20 s old. Waits for an Engine that is slow, as
   * it is while it starts.
   *
   * @throws NoEngineException in a sentence
   * @throws IOException when the Engine hangs
   */
  public synchronized EngineVersion version() throws IOException {
    EngineVersion known = version;
    // Connects each time, because the Engine may have been replaced by another version.
    try (EngineSocket connection = connect()) {
      if (known == null || !hasRecentVersion()) {
        known = readVersion(connection);
        version = known;
        versionRead = System.nanoTime();
      }
      return known;
    } catch (NoEngineException e) {
      forgetVersion();
      throw e;
    }
  }

  private synchronized void forgetVersion() {
    version = null;
    hungSince = null;
  }

  private synchronized boolean hasRecentVersion() {
    return version != null && System.nanoTime() - versionRead <= VERSION_NANOS;
  }

  private EngineVersion readVersion(EngineSocket connection) throws IOException {
    if (hungSince != null && System.nanoTime() - hungSince < HUNG_NANOS) {
      throw new IOException(EngineSocket.SILENT);
    }
    hungSince = null;
    long asked = System.nanoTime();
    connection.closeAfterSilence(documentLimit);
    try (EngineAnswer answer = call(connection, "GET", "/version", null, Map.of())) {
      return Json.MAPPER.treeToValue(answer.json(), EngineVersion.class);
    } catch (IOException e) {
      if (System.nanoTime() - asked >= documentLimit.toNanos()) {
        hungSince = System.nanoTime();
      }
      throw e;
    }
  }

  /**
   * Whether an Engine may run: its socket is there, and nobody has stopped dockerd behind it. Costs
   * less than a vain {@link #version}.
   */
  public boolean hasSocket() {
    return Files.exists(socket.engine()) && !DockerdSocket.isAbandoned(socket, children);
  }

  /**
   * Another number than before if an Engine may have come or gone since. Asks only for its socket,
   * and relies on {@link EngineEvents} for the rest.
   */
  public long changes() {
    return 2 * CHANGES.get() + (hasSocket() ? 1 : 0);
  }

  static void noteChange() {
    CHANGES.incrementAndGet();
  }

  /** Whether an Engine accepts connections. */
  public boolean answers() {
    try (EngineSocket _ = connect()) {
      return true;
    } catch (NoEngineException _) {
      return false;
    }
  }

  /**
   * Whether an Engine has run, and left its socket, and none accepts connections there. False where
   * this process may not connect.
   */
  public boolean isDown() {
    try {
      return Files.isWritable(socket.engine())
          && !answers()
          && !(Files.exists(own) && Files.isSameFile(socket.engine(), own));
    } catch (IOException _) {
      return false; // the socket has just been removed
    }
  }

  /**
   * Requests a document, with a time limit of half a minute.
   *
   * @param apiVersion of the client that asks, or null
   * @param pathAndQuery without version
   * @param json the body, or null for none
   * @throws NoEngineException in a sentence
   */
  public EngineAnswer call(
      String method, @Nullable String apiVersion, String pathAndQuery, byte @Nullable [] json)
      throws IOException {
    return call(method, apiVersion, pathAndQuery, json, Map.of(), documentLimit);
  }

  /**
   * Makes a call that may take long, in the newest version that the Engine speaks.
   *
   * @param headers in addition to those of the body
   * @param limit the longest time without a byte of the Engine, after which the call is cancelled
   */
  public EngineAnswer ask(
      String method,
      String pathAndQuery,
      byte @Nullable [] json,
      Map<String, String> headers,
      Duration limit)
      throws IOException {
    return call(method, null, pathAndQuery, json, headers, limit);
  }

  /** Requests a stream without a time limit; closing the answer ends it. */
  public EngineAnswer stream(String pathAndQuery) throws IOException {
    return call("GET", null, pathAndQuery, null, Map.of(), null);
  }

  /** Like {@link #stream(String)}, but reading fails if the Engine stops before the end. */
  public EngineAnswer streamWhole(String pathAndQuery) throws IOException {
    return call("GET", null, pathAndQuery, null, Map.of("Connection", "close"), null);
  }

  /**
   * Requests a document, in the newest version that the Engine speaks.
   *
   * @throws ApiException with the Engine's own words
   * @throws NoEngineException in a sentence
   */
  public JsonNode document(String pathAndQuery) throws IOException {
    try (EngineAnswer answer = call("GET", null, pathAndQuery, null)) {
      return answer.json();
    }
  }

  /** Requests a document that may take long, in that version or the nearest one. */
  JsonNode document(String apiVersion, String pathAndQuery, Duration limit) throws IOException {
    try (EngineAnswer answer = call("GET", apiVersion, pathAndQuery, null, Map.of(), limit)) {
      return answer.json();
    }
  }

  /**
   * Requests a document as {@link #document(String)} does; null when the Engine does not have it.
   */
  public @Nullable JsonNode find(String pathAndQuery) throws IOException {
    try {
      return document(pathAndQuery);
    } catch (ApiException e) {
      if (e.status() == 404) {
        return null;
      }
      throw e;
    }
  }

  /**
   * Requests the Engine's events: JSON objects, without end. Blocks until the first event, because
   * the Engine sends no header before it; an interrupt of the calling thread ends that.
   *
   * @param filters as in the Engine's API, {@code {"type": ["network"]}}
   * @param since seconds since 1970; earlier events are left out
   */
  public EngineAnswer events(Map<String, List<String>> filters, long since) throws IOException {
    return call(
        "GET", null, "/events?since=" + since + "&filters=" + query(filters), null, Map.of(), null);
  }

  /** Encodes a query's value as JSON. */
  public static String query(Object value) {
    return URLEncoder.encode(Json.text(value), StandardCharsets.UTF_8);
  }

  /** Encodes a query's value or a segment of a path. */
  public static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Sends a client's request, with its method, path, query and body, and reads the answer. */
  public EngineAnswer call(Exchange exchange) throws IOException {
    byte[] body = exchange.body();
    return call(
        exchange.method(), exchange.apiVersion(), target(exchange), body.length == 0 ? null : body);
  }

  /**
   * Sends a request for a client, without a body and a time limit. Closing the answer, which may
   * stream, ends it.
   */
  public EngineAnswer stream(Exchange exchange, String pathAndQuery) throws IOException {
    return call(exchange.method(), exchange.apiVersion(), pathAndQuery, null, Map.of(), null);
  }

  private EngineAnswer call(
      String method,
      @Nullable String apiVersion,
      String pathAndQuery,
      byte @Nullable [] json,
      Map<String, String> headers,
      @Nullable Duration limit)
      throws IOException {
    // A call without a version asks for it only from time to time, to notice an Engine that hangs.
    String target =
        apiVersion == null && hasRecentVersion()
            ? pathAndQuery
            : version().path(apiVersion, pathAndQuery);
    EngineSocket connection;
    try {
      connection = connect();
    } catch (NoEngineException e) {
      forgetVersion();
      throw e;
    }
    try {
      if (limit != null) {
        connection.closeAfterSilence(limit);
      }
      return call(connection, method, target, json, headers);
    } catch (IOException e) {
      connection.close();
      throw e;
    }
  }

  private static EngineAnswer call(
      EngineSocket connection,
      String method,
      String target,
      byte @Nullable [] json,
      Map<String, String> headers)
      throws IOException {
    String protocol = headers.containsKey("Connection") ? "HTTP/1.1" : "HTTP/1.0";
    RequestHead head = new RequestHead(method, target, protocol).header("Host", "docker");
    headers.forEach(head::header);
    if (json != null) {
      if (!headers.containsKey("Content-Type")) {
        head.header("Content-Type", "application/json");
      }
      head.header("Content-Length", json.length);
    }
    head.send(connection.out(), StandardCharsets.ISO_8859_1, json);
    return EngineAnswer.read(new BufferedInputStream(connection.in()));
  }

  /**
   * Hands the client's connection over to the Engine: passes the request on unchanged but for the
   * API version, then all bytes in both directions until both sides have ended.
   *
   * @throws NoEngineException before the client got any answer
   */
  public void pass(Exchange exchange) throws IOException, InterruptedException {
    pass(exchange, exchange.path(), exchange.body());
  }

  /** Hands the connection over, with another path and body. */
  public void pass(Exchange exchange, String path, byte[] body)
      throws IOException, InterruptedException {
    pass(exchange, path, body, _ -> {});
  }

  /** {@code onEnd}: learns whether the response is whole, before the client sees its end. */
  public void pass(Exchange exchange, String path, byte[] body, Consumer<Boolean> onEnd)
      throws IOException, InterruptedException {
    String query = exchange.rawQuery().isEmpty() ? "" : "?" + exchange.rawQuery();
    String target = version().path(exchange.apiVersion(), path) + query;
    try (EngineSocket connection = connect()) {
      new EngineRelay(exchange, connection, commandOutput(path), attachedRuns)
          .run(target, body, onEnd);
    }
  }

  /** Null unless the path's response is the output of a command. */
  private @Nullable CommandOutput commandOutput(String path) {
    if (!COMMAND_STREAM.matcher(path).matches()) {
      return null;
    }
    String inspect = path.substring(0, path.lastIndexOf('/')) + "/json";
    String pid = path.startsWith("/exec/") ? "/Pid" : "/State/Pid";
    return new CommandOutput(() -> document(inspect).at(pid).asLong());
  }

  /** Sends a client's request with another body, without a time limit. */
  public EngineAnswer callWith(Exchange exchange, byte[] body) throws IOException {
    return call(exchange.method(), exchange.apiVersion(), target(exchange), body, Map.of(), null);
  }

  private static String target(Exchange exchange) {
    String query = exchange.rawQuery();
    return query.isEmpty() ? exchange.path() : exchange.path() + "?" + query;
  }

  private EngineSocket connect() throws NoEngineException {
    // Nodes without an Engine ask several times a second, and mostly have no such file.
    if (!hasSocket()) {
      throw EngineSocket.noEngine(socket.engine());
    }
    return EngineSocket.connect(socket.engine(), own);
  }
}
