package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ReleasedMeshctl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A cluster that starts with the daemons of a release, which a test upgrades. */
public final class ReleasedCluster implements AutoCloseable {
  /** The last version in {@code test-cluster/releases}. */
  static final String PREVIOUS = "previous";

  private static final int NO_HISTORY_EXIT_CODE = 3;

  private final Cluster cluster;
  private final Path build;
  private final ReleasedMeshctl meshctl;
  private final List<String> nodes;
  private final List<String> managers;

  /**
   * Makes the nodes n1 to nN, managers first. Those in {@code flowCache} get {@code flow-cache:
   * kernel}.
   */
  public ReleasedCluster(
      Class<?> test,
      String release,
      int managerCount,
      int workerCount,
      boolean docker,
      String... flowCache)
      throws Exception {
    nodes = IntStream.rangeClosed(1, managerCount + workerCount).mapToObj(i -> "n" + i).toList();
    managers = nodes.subList(0, managerCount);
    List<String> options = new ArrayList<>(List.of("--bare", "--nodes", "" + nodes.size()));
    options.addAll(List.of("--flow-cache", String.join(" ", flowCache)));
    if (docker) {
      options.add("--docker");
    }
    cluster = Cluster.up(test, options.toArray(String[]::new));
    try {
      build = build(release);
      meshctl = new ReleasedMeshctl(build, cluster.state());
      concurrently(nodes, node -> cluster.script("lib/released", release, node).orFail());
      formSwarm();
    } catch (Exception | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  private Path build(String release) throws IOException, InterruptedException {
    Path output = cluster.state().resolve("released");
    int exitCode = cluster.startScript(output, "lib/released", release).waitFor();
    String printed = Files.readString(output).strip();
    if (exitCode == NO_HISTORY_EXIT_CODE) {
      assumeFalse(
          Boolean.getBoolean("meshd.noHistory"),
          "-Dmeshd.noHistory=true: the git history with the released versions is missing");
      fail(printed + "\nTo skip the upgrade tests instead, pass -Dmeshd.noHistory=true.");
    }
    assertEquals(0, exitCode, printed);
    return Path.of(printed.lines().toList().getLast());
  }

  private static void concurrently(List<String> nodes, Consumer<String> action) {
    CompletableFuture.allOf(
            nodes.stream()
                .map(
                    node ->
                        CompletableFuture.runAsync(
                            () -> action.accept(node), Thread::startVirtualThread))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  private void formSwarm() throws Exception {
    released("n1", "swarm", "init", "--advertise-addr", Cluster.address("n1"));
    String first = Cluster.address("n1") + ":2377";
    for (String node : nodes.subList(1, nodes.size())) {
      String role = managers.contains(node) ? "manager" : "worker";
      String token = released("n1", "swarm", "join-token", "-q", role);
      String own = Cluster.address(node);
      released(node, "swarm", "join", "--advertise-addr", own, "--token", token, first);
    }
  }

  public Cluster cluster() {
    return cluster;
  }

  List<String> nodes() {
    return nodes;
  }

  List<String> managers() {
    return managers;
  }

  /** Runs the released meshctl, which must succeed, and returns its output. */
  String released(String node, String... args) throws Exception {
    return meshctl.run(node, args);
  }

  /** The released meshctl for a node's shell, for commands that read their directory or PATH. */
  public String releasedCommand() {
    return "'%s/bin/java' -XX:TieredStopAtLevel=1 -cp \"$(cat '%s/test-cluster/target/classpath')\" io.meshd.cli.Meshctl"
        .formatted(System.getProperty("java.home"), build);
  }

  /** Replaces the daemons of these nodes with the current one, all at the same time. */
  public void upgrade(String... upgraded) {
    concurrently(List.of(upgraded), node -> cluster.script("stop", "--replaced", node).orFail());
    concurrently(List.of(upgraded), cluster::start);
    if (Stream.of(upgraded).anyMatch(managers::contains)) {
      cluster.awaitLeader(managers);
    }
  }

  /** The leader's hostname, as a manager sees it; empty while there is none. */
  String leader(String asked) {
    return cluster
        .meshctl(asked, "node", "ls", "--format", "{{.ManagerStatus}} {{.Hostname}}")
        .out()
        .lines()
        .filter(line -> line.startsWith("Leader "))
        .map(line -> line.substring("Leader ".length()))
        .findFirst()
        .orElse("");
  }

  /** Blocks a manager's Raft traffic until another manager is the leader. */
  void moveLeadershipFrom(String manager) {
    List<String> others = managers.stream().filter(other -> !other.equals(manager)).toList();
    cluster.sh(
        manager,
        """
        nft -f - <<'END'
        table inet election {
          chain in { type filter hook input priority 0; tcp dport 2377 reject with tcp reset; }
          chain out { type filter hook output priority 0; tcp dport 2377 reject with tcp reset; }
        }
        END
        """);
    await("a leader among " + others).until(() -> leader(others.getFirst()), others::contains);
    cluster.sh(manager, "nft delete table inet election");
    cluster.awaitLeader(managers);
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    meshctl.close();
  }
}
