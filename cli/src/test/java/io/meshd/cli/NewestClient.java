package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** The docker client that {@code verify --long} gives to the classes tagged newest-clients. */
final class NewestClient {
  private NewestClient() {}

  /** Runs it against the daemon, with its configuration and output in the directory. */
  static Run run(RecordedDaemon daemon, Path directory, List<String> words)
      throws IOException, InterruptedException {
    String programs = Objects.requireNonNull(System.getenv("MESHD_ENGINE"), "MESHD_ENGINE");
    List<String> line = new ArrayList<>(List.of(programs + "/docker", "-H", daemon.host()));
    line.addAll(words);
    Path out = directory.resolve("out");
    Path err = directory.resolve("err");
    ProcessBuilder builder =
        new ProcessBuilder(line).redirectOutput(out.toFile()).redirectError(err.toFile());
    builder.environment().clear();
    builder.environment().put("DOCKER_CONFIG", directory.toString());
    builder.environment().put("DOCKER_API_VERSION", "1.47"); // the daemon sends no headers
    daemon.answer("HEAD /_ping", 204, "");
    Process client = builder.start();
    try {
      assertTrue(client.waitFor(2, TimeUnit.MINUTES), line::toString);
    } finally {
      client.destroyForcibly();
    }
    return new Run(Files.readString(out), Files.readString(err), client.exitValue());
  }
}
