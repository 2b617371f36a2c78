package io.meshd.cli.command;

import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.UserEnvironment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs {@code docker stack} against meshctl's daemon, whatever the user's Docker context is. */
public class DockerClient {
  /**
   * Returns the exit code. {@code output}: gets the lines of standard output; null to pass them on.
   */
  public int run(
      String host, String verb, List<String> arguments, @Nullable Consumer<String> output) {
    List<String> line = new ArrayList<>(List.of("docker", "--host", host));
    if (host.startsWith("tcp://")) {
      line.set(2, host.matches(".*:\\d+/?") ? host : host + ":2376");
      line.add("--tlsverify");
    }
    line.addAll(List.of("stack", verb));
    line.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(line).inheritIO();
    UserEnvironment.restore(builder.environment());
    // --host overrides DOCKER_HOST and DOCKER_CONTEXT, but no flag turns TLS off.
    builder.environment().keySet().removeAll(Set.of("DOCKER_TLS", "DOCKER_TLS_VERIFY"));
    try {
      Process docker =
          (output == null ? builder : builder.redirectOutput(ProcessBuilder.Redirect.PIPE)).start();
      if (output != null) {
        docker.inputReader(StandardCharsets.UTF_8).lines().forEach(output);
      }
      return docker.onExit().join().exitValue();
    } catch (IOException e) {
      throw new Failure(
          "meshctl stack needs the docker client in PATH, such as the package docker-ce-cli or docker-cli: "
              + e.getMessage());
    }
  }
}
