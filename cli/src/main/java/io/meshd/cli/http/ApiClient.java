package io.meshd.cli.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import io.meshd.api.FixedText;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Tasks;
import io.meshd.api.http.HttpWire;
import io.meshd.api.http.UnixHttp;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Calls the API with JSON in both directions. Every error is a {@link Failure}. */
public final class ApiClient {

  /**
   * Commands that the daemon's errors advise are for the stock client. meshctl names its own: typed
   * into docker, they might create another swarm.
   */
  private static final String DOCKER_ADVICE = "\"docker swarm ";

  private static final String MESHCTL_ADVICE = "\"meshctl swarm ";

  private static final String UNIX = "unix://";
  private static final String TCP = "tcp://";

  /** The daemon's address as the user has given it. */
  private final String name;

  private final String host;
  private final UnixHttp http;
  private final String prefix;

  /** The headers of all requests, shared with the clients that are made from this one. */
  private final Map<String, String> standing;

  /**
   * @param host {@code unix:///path} or {@code tcp://host[:port]}
   */
  public ApiClient(String host) {
    this(host, host);
  }

  public ApiClient(SshTunnel tunnel) {
    this(tunnel.url(), UNIX + tunnel.socket());
  }

  private ApiClient(String name, String host) {
    this(
        name,
        host,
        httpOf(host, ServiceSetting.USER_AGENT),
        "/v" + Paths.COMMON_API_VERSION,
        new ConcurrentHashMap<>());
  }

  /** The address for Docker's client. Over SSH it is a local socket, so see {@link #isRemote}. */
  public String host() {
    return host;
  }

  /** Whether the daemon may be on another machine, whose files and images are not meshctl's. */
  public boolean isRemote() {
    return !name.startsWith(UNIX);
  }

  /** A client that asks in the daemon's newest API version. */
  public ApiClient newest() {
    return new ApiClient(name, host, http, "", standing);
  }

  /** A client that gets tasks as Docker's clients do; see {@link Tasks#keepsDesiredState}. */
  public ApiClient forDisplay() {
    return new ApiClient(name, host, httpOf(host, "meshctl-ps"), prefix, standing);
  }

  /** A client that asks as another program would; {@code version} is a prefix such as /v1.47. */
  ApiClient as(String agent, String version) {
    return new ApiClient(name, host, httpOf(host, agent), version, standing);
  }

  /** Opens the response to a GET whatever its status is, to pass it on. */
  UnixHttp.Answer relay(String path, Map<String, String> headers) {
    return send("GET", path, headers, null, false);
  }

  /** Sends this header with all further requests, also those of the clients made from this one. */
  public void addHeader(String name, String value) {
    standing.put(name, value);
  }

  private ApiClient(
      String name, String host, UnixHttp http, String prefix, Map<String, String> standing) {
    this.name = name;
    this.standing = standing;
    this.prefix = prefix;
    this.host = host;
    this.http = http;
  }

  private static UnixHttp httpOf(String host, String agent) {
    if (host.startsWith(UNIX) && host.length() > UNIX.length()) {
      return new UnixHttp(Path.of(host.substring(UNIX.length())), agent);
    }
    HttpWire.Dialer dialer =
        host.startsWith(TCP) ? TcpDialer.of(host.substring(TCP.length()), System.getenv()) : null;
    if (dialer == null) {
      throw new Failure(
          "unable to parse meshd host \"%s\": expected unix:///path, ssh://user@host or tcp://host:port"
              .formatted(host));
    }
    return new UnixHttp(dialer, agent);
  }

  public <T> T get(String path, Class<T> type) {
    return read(exchange("GET", path, Map.of(), null), type);
  }

  /** Returns the objects at a path that pass the filters. */
  public <T> List<T> list(String path, List<FilterSpec> filters, Class<T[]> type) {
    return Arrays.asList(get(filtered(path, FilterSpec.json(filters)), type));
  }

  public JsonNode getTree(String path) {
    return get(path, JsonNode.class);
  }

  /**
   * Returns an object by its name or ID, or null if there is none.
   *
   * @param path of the objects
   * @param query with its question mark, or empty
   */
  public @Nullable JsonNode find(String path, String name, String query) {
    try {
      return getTree(path + "/" + encode(name) + query);
    } catch (ApiFailure e) {
      if (e.notFound()) {
        return null;
      }
      throw e;
    }
  }

  public JsonNode getTree(String path, Map<String, String> headers) {
    return read(exchange("GET", path, headers, null), JsonNode.class);
  }

  public <T> T post(String path, @Nullable Object body, Class<T> type) {
    return post(path, Map.of(), body, type);
  }

  public <T> T post(
      String path, Map<String, String> headers, @Nullable Object body, Class<T> type) {
    return read(exchange("POST", path, headers, bytes(body)), type);
  }

  /** Returns the response, which is a null node if it is empty. */
  public JsonNode delete(String path) {
    return read(exchange("DELETE", path, Map.of(), null), JsonNode.class);
  }

  /** Returns the raw response body. */
  public byte[] getBytes(String path) {
    return exchange("GET", path, Map.of(), null);
  }

  /** Sends bytes unchanged and reads JSON from the response. */
  public <T> T postBytes(String path, Map<String, String> headers, byte[] body, Class<T> type) {
    return read(exchange("POST", path, headers, body), type);
  }

  /** Sends a request and ignores the response body. */
  public void call(String method, String path, @Nullable Object body) {
    exchange(method, path, Map.of(), bytes(body));
  }

  /**
   * Opens a streaming response, or with {@code upgrade} a raw connection. An error status is thrown
   * immediately.
   */
  public UnixHttp.Answer open(String method, String path, @Nullable Object body, boolean upgrade) {
    return checked(send(method, path, Map.of(), bytes(body), upgrade));
  }

  /** Opens the streaming response to a request without a body. */
  public UnixHttp.Answer open(String method, String path, Map<String, String> headers) {
    return checked(send(method, path, headers, null, false));
  }

  private UnixHttp.Answer checked(UnixHttp.Answer answer) {
    if (answer.status() < 400) {
      return answer;
    }
    try (answer) {
      throw refusal(answer.status(), answer.body().readAllBytes());
    } catch (IOException e) {
      throw broken(e);
    }
  }

  private byte[] exchange(
      String method, String path, Map<String, String> headers, byte @Nullable [] body) {
    try (UnixHttp.Answer answer = checked(send(method, path, headers, body, false))) {
      return answer.body().readAllBytes();
    } catch (IOException e) {
      throw broken(e);
    }
  }

  private static byte @Nullable [] bytes(@Nullable Object body) {
    return body == null ? null : Json.bytes(body);
  }

  private UnixHttp.Answer send(
      String method,
      String path,
      Map<String, String> headers,
      byte @Nullable [] body,
      boolean upgrade) {
    try {
      Map<String, String> all = new HashMap<>(standing);
      all.putAll(headers);
      return http.send(method, prefix + path, all, body, upgrade);
    } catch (NoSuchFileException | ConnectException e) {
      throw absent();
    } catch (SocketException e) {
      if (!isRemote() && String.valueOf(e.getMessage()).contains("Permission denied")) {
        throw new Failure(FixedText.SOCKET_DENIED.text(host));
      }
      throw e.getMessage() != null && e.getMessage().contains("No such file")
          ? absent()
          : broken(e);
    } catch (IOException e) {
      throw broken(e);
    }
  }

  private Failure absent() {
    return new Failure(
        "Cannot connect to the meshd daemon at %s. Is the meshd daemon running?".formatted(name));
  }

  private Failure broken(IOException e) {
    String reason = String.valueOf(e.getMessage());
    // With TLS 1.3 a client hears only after its handshake that the server refuses it.
    if (reason.matches(".*Received fatal alert: .*(certificate|unknown_ca).*")) {
      reason = "it refused the client certificate: " + reason.replaceFirst(".*: ", "");
    }
    return new Failure(
        "error during connect to the meshd daemon at %s: %s".formatted(name, reason));
  }

  private static Failure refusal(int status, byte[] body) {
    String message = null;
    try {
      JsonNode tree = Json.MAPPER.readTree(body);
      message = tree == null ? null : tree.path("message").textValue();
    } catch (IOException e) {
      // Not JSON: the text itself is the message.
    }
    if (message == null) {
      message = new String(body, StandardCharsets.UTF_8).strip();
    }
    if (FixedText.SOCKET_DENIED.matches(message)) { // printed as if the kernel had refused
      return new Failure(message);
    }
    return new ApiFailure(
        status,
        message.isEmpty()
            ? "HTTP status " + status
            : message.replace(DOCKER_ADVICE, MESHCTL_ADVICE));
  }

  private <T> T read(byte[] body, Class<T> type) {
    T record = RecordReader.read(body, type);
    if (record != null) {
      return record;
    }
    try {
      T value =
          Json.MAPPER.readValue(
              body.length == 0 ? "null".getBytes(StandardCharsets.UTF_8) : body, type);
      if (value == null) {
        if (type == JsonNode.class) {
          return type.cast(NullNode.getInstance());
        }
        throw new Failure("the meshd daemon at %s sent an empty response".formatted(name));
      }
      return value;
    } catch (IOException e) {
      throw new Failure("the meshd daemon at %s sent an invalid response".formatted(name));
    }
  }

  /** Converts a response that was read as a tree. */
  public static <T> T convert(JsonNode answer, Class<T> type) {
    T record = RecordReader.read(answer.traverse(), type);
    try {
      return record != null ? record : Json.MAPPER.treeToValue(answer, type);
    } catch (JsonProcessingException e) {
      throw new Failure("error reading response from daemon: " + e.getOriginalMessage());
    }
  }

  /** Percent-encodes a path segment or the value of a parameter. */
  public static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Returns {@code path?filters=...}, or the path alone for empty filters. */
  public static String filtered(String path, String filters) {
    if (filters.isEmpty()) {
      return path;
    }
    return path + (path.indexOf('?') < 0 ? "?" : "&") + "filters=" + encode(filters);
  }
}
