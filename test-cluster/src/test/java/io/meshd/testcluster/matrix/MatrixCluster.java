package io.meshd.testcluster.matrix;

import io.meshd.api.Paths;
import io.meshd.testcluster.faults.FaultInjector;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Three managers and two workers, each with a disk and a log pipe that can fail. */
final class MatrixCluster implements AutoCloseable {
  static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");
  static final List<String> MANAGERS = NODES.subList(0, 3);
  static final String ADDRESSES = Cluster.address("n1") + "-" + Cluster.address("n5");
  static final int HEALTH_PORT = 7981;

  private static final String RELEASE = System.getProperty("meshd.matrix.release", "");

  /** The reader drops the empty lines with which a fault fills the pipe. */
  private static final String LOG_THROUGH_PIPE =
      """
      mkfifo meshd.pipe && ln -s "$PWD/meshd.pipe" /run/log-pipe || exit
      setsid grep --line-buffered -a . <>meshd.pipe >>meshd.log 2>&1 &
      echo $! >/run/log-reader.pid
      """;

  /** What only some rows need, because it costs CPU time. */
  enum Equipment {
    PLAIN,
    ENGINES,
    FAKE_CLOCKS
  }

  private final Cluster cluster;
  private final Equipment equipment;

  /**
   * @param name of the directory in target/logs
   */
  MatrixCluster(String name, Equipment equipment) {
    this.equipment = equipment;
    List<String> options = new ArrayList<>(List.of("--bare", "--nodes", "" + NODES.size()));
    options.addAll(
        List.of("--flow-cache", "n2 n4", "--flags", "--health-addr 0.0.0.0:" + HEALTH_PORT));
    options.addAll(
        switch (equipment) {
          case PLAIN -> List.<String>of();
          case ENGINES -> List.of("--docker");
          case FAKE_CLOCKS -> List.of("--env", FaultInjector.FAKE_CLOCK);
        });
    cluster = Cluster.up(name, options.toArray(String[]::new));
    try {
      concurrently(NODES, this::boot);
      cluster.meshctl(List.of("swarm", "init", "--advertise-addr", Cluster.address("n1")));
      concurrently(NODES.subList(1, NODES.size()), this::join);
      MatrixServices.deploy(cluster);
    } catch (RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  static void concurrently(List<String> nodes, Consumer<String> step) {
    CompletableFuture.allOf(
            nodes.stream()
                .map(
                    n ->
                        CompletableFuture.runAsync(
                            () -> step.accept(n), Thread::startVirtualThread))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  private void boot(String node) {
    cluster.script("lib/disk", node, "make").orFail();
    cluster.sh(node, "cd '" + cluster.state().resolve(node) + "' && " + LOG_THROUGH_PIPE);
    start(node);
  }

  private void join(String node) {
    String role = MANAGERS.contains(node) ? "manager" : "worker";
    String token = cluster.meshctl(List.of("swarm", "join-token", "-q", role));
    cluster.meshctl(
        node, List.of("swarm", "join", "--token", token, Cluster.address("n1") + ":2377"));
  }

  Cluster cluster() {
    return cluster;
  }

  Equipment equipment() {
    return equipment;
  }

  void start(String node) {
    if (RELEASE.isEmpty()) {
      cluster.start(node);
    } else {
      cluster.startReleased(node, RELEASE);
    }
  }

  String leader() {
    return cluster
        .meshctl(
            List.of(
                "node",
                "ls",
                "--format",
                "{{if eq .ManagerStatus \"Leader\"}}{{.Hostname}}{{end}}"))
        .strip();
  }

  String nodeWith(Row.Role role) {
    return switch (role) {
      case LEADER -> leader();
      case FOLLOWER -> leader().equals("n3") ? "n2" : "n3";
      case EBPF_WORKER -> "n4";
      case WORKER -> "n5";
    };
  }

  /** Returns the warnings and errors of {@code meshctl doctor}. */
  List<String> doctor(String manager) {
    return Diagnosis.findings(
        new NodeApi(cluster.state(), manager)
            .ask("GET", Paths.DOCTOR, null, Duration.ofSeconds(35)));
  }

  @Override
  public void close() {
    cluster.close();
  }
}
