package io.meshd.cli.registry;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FileErrors;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the logins of {@code docker login}: from {@code config.json} in {@code $DOCKER_CONFIG} or
 * {@code ~/.docker}, or from the program that this file names for a registry ({@code credHelpers})
 * or for all ({@code credsStore}). Those of {@link EnvironmentLogins} take precedence.
 */
public final class RegistryLogins {
  private static final String DEFAULT_REGISTRY = "docker.io";

  /** The key under which Docker stores the login for its own registry. */
  private static final String DEFAULT_KEY = "https://index.docker.io/v1/";

  private final JsonNode config;
  private final Map<String, String> environment;
  private final Map<String, Login> ofEnvironment;

  private RegistryLogins(
      JsonNode config, Map<String, String> environment, Map<String, Login> ofEnvironment) {
    this.config = config;
    this.environment = environment;
    this.ofEnvironment = ofEnvironment;
  }

  /**
   * @param environment the user's variables: HOME, DOCKER_CONFIG, DOCKER_AUTH_CONFIG and PATH are
   *     read, helpers get all
   * @param warn takes a line if the file or the variable cannot be read, and so has no logins
   */
  public static RegistryLogins read(Map<String, String> environment, Consumer<String> warn) {
    return new RegistryLogins(
        config(environment, warn), environment, EnvironmentLogins.read(environment, warn));
  }

  /** The content of {@code config.json}; empty if it is missing or cannot be read. */
  public static JsonNode config(Map<String, String> environment, Consumer<String> warn) {
    Path file = folder(environment).resolve("config.json");
    JsonNode config = Json.MAPPER.createObjectNode();
    try {
      if (Files.exists(file)) {
        config = Json.MAPPER.readTree(Files.readAllBytes(file));
      }
    } catch (com.fasterxml.jackson.core.JsonProcessingException e) {
      warn.accept(
          "WARNING: Error loading config file: parsing config file (%s): invalid JSON at line %d"
              .formatted(file, e.getLocation() == null ? 1 : e.getLocation().getLineNr()));
    } catch (IOException e) {
      warn.accept("WARNING: Error loading config file: " + FileErrors.text(file.toString(), e));
    }
    return config;
  }

  private static Path folder(Map<String, String> environment) {
    String chosen = environment.getOrDefault("DOCKER_CONFIG", "");
    if (!chosen.isEmpty()) {
      return Path.of(chosen);
    }
    String home = environment.getOrDefault("HOME", "");
    return Path.of(home.isEmpty() ? System.getProperty("user.home") : home, ".docker");
  }

  /**
   * Returns the value of {@code X-Registry-Auth} for pulling an image. Without a login it is an
   * empty one, which replaces what a service had before.
   *
   * @throws Failure in Docker's words if a login cannot be read
   */
  public String header(String image) {
    String registry = registry(image);
    String key = registry.equals(DEFAULT_REGISTRY) ? DEFAULT_KEY : registry;
    Login preferred = ofEnvironment.get(key);
    if (preferred != null) {
      return preferred.header();
    }
    Login fromFile = fromFile(key);
    // An empty helper for a registry means the file.
    String helper =
        config.path("credHelpers").path(key).asText(config.path("credsStore").asText(""));
    Login login =
        helper.isEmpty() ? fromFile : new CredentialHelper(helper, environment).get(key, fromFile);
    return login.header();
  }

  /** Returns the image's registry: its name up to the first slash, if that can be a host. */
  private static String registry(String image) {
    int slash = image.indexOf('/');
    String first = slash < 0 ? "" : image.substring(0, slash);
    boolean host =
        first.contains(".")
            || first.contains(":")
            || first.equals("localhost")
            || !first.equals(first.toLowerCase(java.util.Locale.ROOT));
    return !host || first.equals("index.docker.io") ? DEFAULT_REGISTRY : first;
  }

  private Login fromFile(String key) {
    JsonNode auths = config.path("auths");
    if (auths.has(key)) {
      return login(key, auths.path(key));
    }
    // Older clients wrote a URL.
    for (Map.Entry<String, JsonNode> each : auths.properties()) {
      if (key.equals(host(each.getKey()))) {
        return login(each.getKey(), each.getValue());
      }
    }
    return Login.NONE;
  }

  private static @Nullable String host(String written) {
    try {
      URI uri = written.contains("://") ? URI.create(written) : null;
      if (uri != null && uri.getHost() != null) {
        return uri.getPort() < 0 ? uri.getHost() : uri.getHost() + ":" + uri.getPort();
      }
    } catch (IllegalArgumentException _) {
      // Not a URL: used unchanged below.
    }
    return written.replaceFirst("/.*", "");
  }

  private static Login login(String address, JsonNode entry) {
    String user = entry.path("username").asText("");
    String password = entry.path("password").asText("");
    String userAndPassword = entry.path("auth").asText("");
    if (!userAndPassword.isEmpty()) {
      Login decoded = Login.ofAuth(address, userAndPassword);
      user = decoded.username();
      password = decoded.password();
    }
    return new Login(
        user,
        password,
        entry.path("email").asText(""),
        address,
        entry.path("identitytoken").asText(""),
        entry.path("registrytoken").asText(""));
  }
}
