package io.meshd.cli.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.http.HttpAnswer;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An HTTP/1.1 request (RFC 9112) of Docker's client.
 *
 * @param version the path's prefix, such as /v1.47; may be empty
 * @param target the rest of the path, with the query
 * @param headers by their names in lower case
 */
public record ClientRequest(
    String method, String version, String target, Map<String, String> headers, JsonNode body) {
  private static final Pattern REQUEST_LINE =
      Pattern.compile("([A-Z]+) (/v[0-9.]+)?(/\\S*) HTTP/1[.]1");
  private static final String LOGIN = "x-registry-auth";

  static ClientRequest read(InputStream in) throws IOException {
    Matcher line = REQUEST_LINE.matcher(HttpAnswer.readLine(in));
    if (!line.matches()) {
      throw new IOException("the docker client has sent no HTTP/1.1 request");
    }
    Map<String, String> headers = new HashMap<>();
    for (String header = HttpAnswer.readLine(in);
        !header.isEmpty();
        header = HttpAnswer.readLine(in)) {
      String[] parts = header.split(":", 2);
      headers.put(parts[0].toLowerCase(Locale.ROOT), parts[parts.length - 1].strip());
    }
    if (headers.containsKey("transfer-encoding")) {
      throw new IOException("the docker client has sent a body without a length");
    }
    byte[] body = in.readNBytes(Integer.parseInt(headers.getOrDefault("content-length", "0")));
    return new ClientRequest(
        line.group(1),
        Objects.requireNonNullElse(line.group(2), ""),
        line.group(3),
        headers,
        Json.MAPPER.readTree(body));
  }

  /** Without the query. */
  public String path() {
    return target.split("[?]", 2)[0];
  }

  /** The objects that it concerns, such as /services. */
  public String collection() {
    return path().replaceFirst("(?<=.)/.*", "");
  }

  public boolean creates() {
    return path().equals(collection() + "/create");
  }

  /** The name in the body of a request that creates or updates. */
  public String name() {
    return body.path("Name").asText();
  }

  /** The header with the registry's credentials, if it has one. */
  public Map<String, String> login() {
    String login = headers.getOrDefault(LOGIN, "");
    return login.isEmpty() ? Map.of() : Map.of("X-Registry-Auth", login);
  }

  /**
   * The daemon completes a spec by its sender and by the API's version, so meshctl uses the
   * client's.
   */
  public ApiClient sender(ApiClient api) {
    return api.as(headers.getOrDefault("user-agent", ""), version);
  }
}
