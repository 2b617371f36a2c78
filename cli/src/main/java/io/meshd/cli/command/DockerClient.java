package io.meshd.cli.command;

import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.UserEnvironment;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs Docker's programs. A simulation overrides it. */
public class DockerClient {
  private byte @Nullable [] replayed;
  private String lastErrors = "";

  /** Reads meshctl's standard input once, and gives every later program those bytes. */
  public byte[] keepInput(InputStream in) {
    if (replayed == null) {
      try {
        replayed = in.readAllBytes();
      } catch (IOException e) {
        throw new Failure("cannot read standard input: " + e.getMessage());
      }
    }
    return replayed;
  }

  public static boolean isInput(String file) {
    return file.equals("-") || file.equals("/dev/stdin");
  }

  /** False for a pipe. Standard input needs {@link #keepInput}. */
  public static boolean canReadAgain(String file) {
    return isInput(file) || Files.isRegularFile(Path.of(file));
  }

  /**
   * Runs {@code docker stack} against meshctl's daemon, whatever the user's Docker context is, and
   * returns the exit code. {@code output}: gets the lines of standard output; null to pass them on.
   */
  public int run(
      String host, String verb, List<String> arguments, @Nullable Consumer<String> output) {
    ProcessBuilder builder = new ProcessBuilder(stackCommand(host, verb, arguments)).inheritIO();
    UserEnvironment.restore(builder.environment());
    // --host overrides DOCKER_HOST and DOCKER_CONTEXT, but no flag turns TLS off.
    builder.environment().keySet().removeAll(Set.of("DOCKER_TLS", "DOCKER_TLS_VERIFY"));
    try {
      if (output != null) {
        builder.redirectOutput(ProcessBuilder.Redirect.PIPE);
        builder.redirectError(ProcessBuilder.Redirect.PIPE);
      }
      Process docker = start(builder, replayed);
      if (output != null) {
        CompletableFuture<String> errors = CompletableFuture.supplyAsync(() -> passErrors(docker));
        docker.inputReader(StandardCharsets.UTF_8).lines().forEach(output);
        lastErrors = errors.join();
      }
      return docker.onExit().join().exitValue();
    } catch (IOException e) {
      throw new Failure(
          "meshctl stack needs the docker client in PATH, such as the package docker-ce-cli or docker-cli: "
              + e.getMessage());
    }
  }

  /** The standard error of the last {@link #run} with an {@code output}; the user has seen it. */
  public String lastErrors() {
    return lastErrors;
  }

  private static String passErrors(Process docker) {
    StringBuilder all = new StringBuilder();
    docker
        .errorReader(StandardCharsets.UTF_8)
        .lines()
        .forEach(
            line -> {
              System.err.println(line);
              all.append(line).append('\n');
            });
    return all.toString();
  }

  /** The command line of {@code docker stack VERB} for the daemon at {@code host}. */
  public static List<String> stackCommand(String host, String verb, List<String> arguments) {
    List<String> line = new ArrayList<>(List.of("docker", "--host", host));
    if (host.startsWith("tcp://")) {
      line.set(2, host.matches(".*:\\d+/?") ? host : host + ":2376");
      line.add("--tlsverify");
    }
    line.addAll(List.of("stack", verb));
    line.addAll(arguments);
    return line;
  }

  /** The environment by which Docker's programs find their configuration. */
  public Map<String, String> environment() {
    return UserEnvironment.get();
  }

  public record Output(int exitCode, String out, String err) {}

  /** The exit code is 127 for a missing program. {@code input}: null for meshctl's own. */
  public Output capture(List<String> line, @Nullable String input) {
    ProcessBuilder builder = new ProcessBuilder(line);
    UserEnvironment.restore(builder.environment());
    try {
      Process child =
          start(builder, input == null ? replayed : input.getBytes(StandardCharsets.UTF_8));
      CompletableFuture<String> err =
          CompletableFuture.supplyAsync(() -> text(child.errorReader(StandardCharsets.UTF_8)));
      String out = text(child.inputReader(StandardCharsets.UTF_8));
      return new Output(child.onExit().join().exitValue(), out, err.join());
    } catch (IOException e) {
      return new Output(127, "", String.valueOf(e.getMessage()));
    }
  }

  private static Process start(ProcessBuilder builder, byte @Nullable [] input) throws IOException {
    if (input == null) {
      return builder.redirectInput(ProcessBuilder.Redirect.INHERIT).start();
    }
    Process child = builder.redirectInput(ProcessBuilder.Redirect.PIPE).start();
    try (OutputStream in = child.getOutputStream()) {
      in.write(input);
    } catch (IOException _) {
      // The program has exited without reading it, and reports why.
    }
    return child;
  }

  private static String text(BufferedReader reader) {
    return reader.lines().collect(Collectors.joining("\n"));
  }

  /** A child inherits no further descriptors, such as that of the shell's {@code <(...)}. */
  public static String fileForChild(String file) {
    return file.replaceFirst(
        "^/(dev|proc/self)/fd/", "/proc/" + ProcessHandle.current().pid() + "/fd/");
  }
}
