package io.meshd.cli.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.meshd.api.Json;
import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Reads {@code DOCKER_AUTH_CONFIG}, which is {@code {"auths": {"REGISTRY": {"auth": "BASE64"}}}}
 * and has no other field (docker/cli, cli/config/configfile/file.go).
 */
final class EnvironmentLogins {
  private static final String VARIABLE = "DOCKER_AUTH_CONFIG";

  private EnvironmentLogins() {}

  /**
   * Returns the logins by registry.
   *
   * @param warn takes a line if the variable is invalid, which means no logins
   */
  static Map<String, Login> read(Map<String, String> environment, Consumer<String> warn) {
    try {
      return parse(environment.getOrDefault(VARIABLE, ""));
    } catch (Failure e) {
      warn.accept("Failed to create credential store from " + VARIABLE + ": " + e.text());
      return Map.of();
    }
  }

  private static Map<String, Login> parse(String text) {
    JsonNode root;
    try {
      root = Json.MAPPER.readTree(text);
    } catch (IOException _) {
      // The parser's message could quote a password.
      throw new Failure("invalid JSON");
    }
    Map<String, Login> logins = new HashMap<>();
    for (Map.Entry<String, JsonNode> entry : object(onlyField(root, "auths")).properties()) {
      String auth = onlyField(entry.getValue(), "auth").asText("");
      if (auth.isEmpty()) {
        throw new Failure("missing key `auth` for " + entry.getKey());
      }
      logins.put(entry.getKey(), Login.ofAuth(entry.getKey(), auth));
    }
    return logins;
  }

  /** The value of the only field that an object may have. Its name matches in any case. */
  private static JsonNode onlyField(JsonNode parent, String name) {
    JsonNode value = MissingNode.getInstance();
    for (Map.Entry<String, JsonNode> field : object(parent).properties()) {
      if (!field.getKey().equalsIgnoreCase(name)) {
        throw new Failure("json: unknown field \"" + field.getKey() + "\"");
      }
      value = field.getValue();
    }
    return value;
  }

  private static JsonNode object(JsonNode value) {
    if (!value.isObject() && !value.isNull() && !value.isMissingNode()) {
      throw new Failure("expected a JSON object");
    }
    return value;
  }
}
