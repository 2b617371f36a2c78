package io.meshd.testcluster.harness;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Runs the stock docker command line on a node, against that node's meshd. */
public record StockCli(Cluster cluster, String program) {
  private static final String SOCKET = "unix:///run/meshd/meshd.sock";

  /**
   * Returns the client of the Engine that {@code up --engine} chose, or else that of /usr/local if
   * installed; and then Debian's.
   */
  public static List<StockCli> all(Cluster cluster) {
    Path chosen = cluster.state().resolve("engine/docker");
    String first = Files.exists(chosen) ? chosen.toString() : "/usr/local/bin/docker";
    return Stream.of(first, "/usr/bin/docker")
        .filter(program -> Files.isExecutable(Path.of(program)))
        .map(program -> new StockCli(cluster, program))
        .toList();
  }

  public CommandResult on(String node, String... args) {
    List<String> line = new ArrayList<>(List.of(program, "-H", SOCKET));
    line.addAll(List.of(args));
    return cluster.run(node, line.toArray(String[]::new));
  }

  /** Runs a command on the manager that must succeed, and returns its output. */
  public String docker(String... args) {
    return on("n1", args).orFail();
  }

  /** Runs a command on the manager that must fail, and returns its error text. */
  public String refused(String... args) {
    CommandResult result = on("n1", args);
    if (result.ok()) {
      throw new AssertionError(result.command() + " was not refused: " + result.out());
    }
    return result.err().strip();
  }

  /** Runs a shell script on the manager, in which {@code docker} is this command line. */
  public CommandResult shell(String script) {
    return cluster.run(
        "n1", "sh", "-c", "docker() { " + program + " -H " + SOCKET + " \"$@\"; }\n" + script);
  }
}
