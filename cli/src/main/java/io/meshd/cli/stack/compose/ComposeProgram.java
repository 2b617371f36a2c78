package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.grammar.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the installed Docker Compose. */
final class ComposeProgram {
  private static final Pattern VERSION = Pattern.compile("v?(\\d{1,4})\\.(\\d{1,4})");

  private final DockerClient docker;
  private final List<String> program;

  private ComposeProgram(DockerClient docker, List<String> program) {
    this.docker = docker;
    this.program = program;
  }

  /** Prefers the client's plugin. A build without a version number counts as new. */
  static ComposeProgram find(DockerClient docker) {
    String tooOld = "";
    for (List<String> program : List.of(List.of("docker", "compose"), List.of("docker-compose"))) {
      ComposeProgram compose = new ComposeProgram(docker, program);
      DockerClient.Output output = compose.run(List.of("version", "--short"), "");
      if (output.exitCode() == 0) {
        Matcher version = VERSION.matcher(output.out());
        if (!version.lookingAt()
            || Integer.parseInt(version.group(1)) * 10_000 + Integer.parseInt(version.group(2))
                >= 20_026) {
          return compose;
        }
        tooOld =
            ", but %s has version %s".formatted(String.join(" ", program), output.out().strip());
      }
    }
    throw new Failure(
        "--compose needs `docker compose` or `docker-compose` 2.26 or later in PATH"
            + tooOld
            + ": install the package docker-compose-plugin");
  }

  private DockerClient.Output run(List<String> arguments, @Nullable String input) {
    return docker.capture(Stream.concat(program.stream(), arguments.stream()).toList(), input);
  }

  /** Returns the project without resolving paths and variables. */
  JsonNode unresolved(List<String> flags) {
    // Compose expands ~ in included and extended files anyway, so the home must be a relative path.
    Map<String, String> environment = docker.environment();
    String config =
        environment.getOrDefault(
            "DOCKER_CONFIG", environment.getOrDefault("HOME", "") + "/.docker");
    List<String> line = new ArrayList<>(List.of("env", "HOME=home", "DOCKER_CONFIG=" + config));
    line.addAll(program);
    return new ComposeProgram(docker, line)
        .config(flags, List.of("--no-interpolate", "--no-path-resolution"), null, _ -> {});
  }

  /**
   * Returns the resolved project, or what further {@code arguments} of config select, such as
   * services. {@code input}: null to pass on meshctl's standard input.
   */
  JsonNode config(
      List<String> flags, List<String> arguments, @Nullable String input, Consumer<String> warn) {
    DockerClient.Output output =
        run(
            Stream.of(flags, List.of("config", "--format=json"), arguments)
                .flatMap(List::stream)
                .toList(),
            input);
    if (output.exitCode() != 0) {
      throw new Failure("Compose cannot read the project: " + output.err().strip());
    }
    output
        .err()
        .lines()
        .map(
            line ->
                line.replaceFirst("^time=\\S+ level=warning msg=\"(.*)\"$", "$1")
                    .replace("\\\"", "\""))
        .forEach(warn);
    try {
      // Compose doubles every dollar sign of its output, so that it can read that again.
      return Json.MAPPER.readTree(output.out().replace("$$", "$"));
    } catch (JsonProcessingException _) {
      throw new Failure(
          "`%s config` has printed invalid JSON".formatted(String.join(" ", program)));
    }
  }
}
