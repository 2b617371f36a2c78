package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A Compose project that all nodes see, in which commands run with Compose 2.26 or later. */
public record ProjectDirectory(Cluster cluster, Path path) {
  /** Debian 12 has only Compose 1, so without a chosen Engine that of Debian 13 is used. */
  public static ProjectDirectory create(Cluster cluster, String name) {
    Path chosen = cluster.state().resolve("engine/docker-compose");
    String program =
        Files.exists(chosen)
            ? chosen.toString()
            : cluster.script("lib/engine", "trixie").orFail() + "/docker-compose";
    Path path = cluster.state().resolve(name);
    cluster.sh("n1", "mkdir -p '%1$s/bin' && ln -s '%2$s' '%1$s/bin'".formatted(path, program));
    return new ProjectDirectory(cluster, path);
  }

  public void write(String file, String text) {
    assertDoesNotThrow(() -> Files.writeString(path.resolve(file), text));
  }

  public CommandResult run(String node, String script) {
    return cluster.run(
        node, "sh", "-ec", "cd '%s'; PATH=$PWD/bin:$PATH; %s".formatted(path, script));
  }

  /** Runs a script on n1, where it must succeed. */
  String sh(String script) {
    return run("n1", script).orFail().strip();
  }

  CommandResult deploy(String node, String flags) {
    return run(node, "meshctl stack deploy --compose %s %s".formatted(flags, path.getFileName()));
  }

  String runningTasks() {
    return sh(
        "meshctl stack ps -q -f desired-state=running %s | sort".formatted(path.getFileName()));
  }

  static void assertSays(CommandResult result, int exitCode, String... texts) {
    assertTrue(
        result.exitCode() == exitCode
            && Stream.of(texts).allMatch((result.out() + result.err())::contains),
        () -> "expected " + List.of(texts) + ": " + result);
  }
}
