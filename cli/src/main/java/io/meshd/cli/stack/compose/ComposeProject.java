package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.grammar.Failure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A project as Compose resolves it under the stack's name. */
final class ComposeProject {
  private static final List<String> DEFAULT_FILES =
      List.of("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml");

  private final ComposeProgram compose;
  private final ComposeOptions options;
  private final List<String> profiles;
  private JsonNode model;
  private @Nullable JsonNode probedHere;
  private @Nullable JsonNode probed;
  private @Nullable String defaultName;

  ComposeProject(DockerClient docker, ComposeOptions options, Consumer<String> warn) {
    this.compose = ComposeProgram.find(docker);
    this.options = options;
    profiles = new ArrayList<>(options.profiles());
    model = read(List.of(), warn);
    if (!options.services().stream().allMatch(model.path("services")::has)) {
      // Naming a service activates its profiles. Compose refuses an unknown name.
      JsonNode named = read(options.services(), warn).path("services");
      if (profiles.isEmpty()) {
        // With --profile, Compose ignores this variable.
        Stream.of(variable("COMPOSE_PROFILES").split(",", -1))
            .map(String::strip)
            .filter(name -> !name.isEmpty())
            .forEach(profiles::add);
      }
      named.forEach(one -> one.path("profiles").forEach(name -> profiles.add(name.asText())));
      model = read(List.of(), warn);
      // Further secrets may need their variables.
      probedHere = null;
      probed = null;
    }
  }

  private JsonNode read(List<String> services, Consumer<String> warn) {
    return compose.config(
        flags(options.files(), "--project-name=" + options.stack()), services, null, warn);
  }

  JsonNode model() {
    return model;
  }

  /**
   * The project with its paths and variables as the files write them; empty if Compose cannot tell.
   */
  Stream<JsonNode> unresolved(Consumer<String> warn) {
    if (!options.files().stream().allMatch(DockerClient::canReadAgain)) {
      return Stream.empty();
    }
    try {
      return Stream.of(
          compose.unresolved(flags(options.files(), "--project-name=" + options.stack())));
    } catch (Failure e) {
      warn.accept("cannot tell which bind sources are written as absolute paths: " + e.text());
      return Stream.empty();
    }
  }

  private List<String> flags(List<String> files, String... more) {
    List<String> flags = new ArrayList<>(List.of(more));
    files.forEach(file -> flags.add("--file=" + DockerClient.fileForChild(file)));
    options.envFiles().forEach(file -> flags.add("--env-file=" + DockerClient.fileForChild(file)));
    profiles.forEach(profile -> flags.add("--profile=" + profile));
    return flags;
  }

  /** The name under which {@code docker compose up} runs the project, or else the stack's. */
  String defaultName() {
    if (defaultName == null) {
      try {
        defaultName =
            compose.config(flags(options.files()), List.of(), "", _ -> {}).path("name").asText();
      } catch (Failure _) {
        defaultName = options.stack(); // a pipe can be read only once
      }
    }
    return defaultName;
  }

  /** The directory of the first file, which Compose does not print. */
  Path directory() {
    Path here = Path.of("").toAbsolutePath();
    String first =
        options.files().isEmpty() ? firstFileOfEnvironment() : options.files().getFirst();
    if (!first.isEmpty()) {
      return here.resolve(first, "..").normalize();
    }
    for (Path above = here; above != null; above = above.getParent()) {
      if (DEFAULT_FILES.stream().map(above::resolve).anyMatch(Files::exists)) {
        return above;
      }
    }
    return here;
  }

  private String firstFileOfEnvironment() {
    JsonNode variables = probeHere().path("environment");
    String separator = variables.path("COMPOSE_PATH_SEPARATOR").asText("");
    return variables
        .path("COMPOSE_FILE")
        .asText("")
        .split(Pattern.quote(separator.isEmpty() ? ":" : separator), -1)[0];
  }

  /**
   * The value of a variable that {@link #probe} asks for, such as the source of a secret; empty if
   * it has none. Without a named file, Compose reads the .env of the current directory before that
   * of the project's.
   */
  String variable(String name) {
    String ofProject = probe().path("environment").path(name).asText("");
    return options.files().isEmpty()
        ? probeHere().path("environment").path(name).asText(ofProject)
        : ofProject;
  }

  /** What Compose puts between the names of project and service in that of a built image. */
  String separator() {
    return variable("COMPOSE_COMPATIBILITY").strip().matches("(?i)1|t|true|y") ? "_" : "-";
  }

  /** What a missing {@code create_host_path} means: old versions omit false, and new ones true. */
  boolean createsHostPathsByDefault() {
    return probe().at("/volumes/0/bind/create_host_path").isMissingNode();
  }

  private JsonNode probeHere() {
    if (probedHere == null) {
      probedHere = probe(Path.of("").toAbsolutePath());
    }
    return probedHere;
  }

  private JsonNode probe() {
    if (probed == null) {
      probed = directory().equals(Path.of("").toAbsolutePath()) ? probeHere() : probe(directory());
    }
    return probed;
  }

  /** Lets Compose resolve a service that shows what the model leaves out. */
  private JsonNode probe(Path directory) {
    ObjectNode file = Json.MAPPER.createObjectNode();
    ObjectNode service = file.withObject("/services/probe").put("image", "probe");
    service.putArray("volumes").add("/probe:/probe");
    ObjectNode variables =
        service
            .putObject("environment")
            .putNull("COMPOSE_FILE")
            .putNull("COMPOSE_PROFILES")
            .putNull("COMPOSE_PATH_SEPARATOR")
            .putNull("COMPOSE_COMPATIBILITY");
    Stream.of("secrets", "configs")
        .flatMap(kind -> model.path(kind).valueStream())
        .filter(payload -> payload.has("environment"))
        .forEach(payload -> variables.putNull(payload.path("environment").asText()));
    List<String> flags =
        flags(
            List.of("-"), "--project-name=" + options.stack(), "--project-directory=" + directory);
    return compose.config(flags, List.of(), file.toString(), _ -> {}).at("/services/probe");
  }
}
