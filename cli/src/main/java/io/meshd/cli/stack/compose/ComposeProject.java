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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A project as Compose resolves it under the stack's name. */
final class ComposeProject {
  private static final List<String> DEFAULT_FILES =
      List.of("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml");

  private final ComposeProgram compose;
  private final ComposeOptions options;
  private final JsonNode model;
  private @Nullable JsonNode probed;
  private @Nullable String defaultName;

  ComposeProject(DockerClient docker, ComposeOptions options, Consumer<String> warn) {
    this.compose = ComposeProgram.find(docker);
    this.options = options;
    this.model =
        compose.config(flags(options.files(), "--project-name=" + options.stack()), null, warn);
  }

  JsonNode model() {
    return model;
  }

  private List<String> flags(List<String> files, String... more) {
    List<String> flags = new ArrayList<>(List.of(more));
    files.forEach(file -> flags.add("--file=" + DockerClient.fileForChild(file)));
    options.envFiles().forEach(file -> flags.add("--env-file=" + DockerClient.fileForChild(file)));
    options.profiles().forEach(profile -> flags.add("--profile=" + profile));
    return flags;
  }

  /** The name under which {@code docker compose up} runs the project, or else the stack's. */
  String defaultName() {
    if (defaultName == null) {
      try {
        defaultName = compose.config(flags(options.files()), "", _ -> {}).path("name").asText();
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
        options.files().isEmpty()
            ? System.getenv().getOrDefault("COMPOSE_FILE", "").split(":", -1)[0]
            : options.files().getFirst();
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

  /** The value of a variable that is the source of a secret or config; empty if it has none. */
  String variable(String name) {
    return probe().path("environment").path(name).asText("");
  }

  /** What a missing {@code create_host_path} means: old versions omit false, and new ones true. */
  boolean createsHostPathsByDefault() {
    return probe().at("/volumes/0/bind/create_host_path").isMissingNode();
  }

  /** Lets Compose resolve a service that shows what the model leaves out. */
  private JsonNode probe() {
    if (probed == null) {
      ObjectNode file = Json.MAPPER.createObjectNode();
      ObjectNode service = file.withObject("/services/probe").put("image", "probe");
      service.putArray("volumes").add("/probe:/probe");
      Stream.of("secrets", "configs")
          .flatMap(kind -> model.path(kind).valueStream())
          .filter(payload -> payload.has("environment"))
          .forEach(
              payload ->
                  service.withObject("/environment").putNull(payload.path("environment").asText()));
      List<String> flags =
          flags(
              List.of("-"),
              "--project-name=" + options.stack(),
              "--project-directory=" + directory());
      probed = compose.config(flags, file.toString(), _ -> {}).at("/services/probe");
    }
    return probed;
  }
}
