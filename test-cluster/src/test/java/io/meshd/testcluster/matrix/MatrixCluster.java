package io.meshd.testcluster.matrix;

import io.meshd.api.Paths;
import io.meshd.testcluster.faults.FaultInjector;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.NodeApi;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Nodes with a disk and a log pipe that can fail; by default three managers and two workers. */
final class MatrixCluster implements AutoCloseable {
  static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");
  static final List<String> MANAGERS = NODES.subList(0, 3);

  /** Includes the addresses of renumbered nodes. */
  static final String ADDRESSES = Cluster.address("n1") + "-" + Cluster.address("n15");

  static final String CLIENT_ADDRESS = "10.99.0.254";
  static final int HEALTH_PORT = 7981;

  static final String RELEASE = System.getProperty("meshd.matrix.release", "");

  /** The reader drops the empty lines with which a fault fills the pipe. */
  private static final String LOG_THROUGH_PIPE =
      """
      { [ -p meshd.pipe ] || mkfifo meshd.pipe; } && ln -s "$PWD/meshd.pipe" /run/log-pipe || exit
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
  private final List<String> names;
  private final Set<String> renumbered = ConcurrentHashMap.newKeySet();

  /**
   * @param name of the directory in target/logs
   */
  MatrixCluster(String name, Equipment equipment) {
    this(name, equipment, NODES.size(), MANAGERS.size(), MatrixServices::deploy);
  }

  MatrixCluster(
      String name, Equipment equipment, int nodes, int managers, Consumer<Cluster> deploy) {
    this.equipment = equipment;
    names = NODES.subList(0, nodes);
    List<String> options = new ArrayList<>(List.of("--bare", "--nodes", "" + nodes));
    options.addAll(List.of("--flow-cache", nodes < 4 ? "n2" : "n2 n4"));
    // On all addresses, because a node can get another one.
    String listeners = "--metrics-addr 0.0.0.0:9323 --health-addr 0.0.0.0:" + HEALTH_PORT;
    options.addAll(List.of("--flags", listeners));
    options.addAll(
        switch (equipment) {
          case PLAIN -> List.<String>of();
          case ENGINES -> List.of("--docker");
          case FAKE_CLOCKS -> List.of("--env", FaultInjector.FAKE_CLOCK);
        });
    cluster = Cluster.up(name, options.toArray(String[]::new));
    try {
      concurrently(names, this::boot);
      cluster.meshctl(List.of("swarm", "init", "--advertise-addr", Cluster.address("n1")));
      concurrently(names.subList(1, nodes), n -> join(n, names.indexOf(n) < managers, "n1"));
      deploy.accept(cluster);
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

  /** Starts a node that has lost its power. */
  void powerOn(String node) {
    cluster.script("start", "--power", node).orFail();
    setAddress(node);
    if (equipment == Equipment.ENGINES) {
      cluster.script("start", "--docker", node).orFail();
    }
    boot(node);
  }

  void join(String node, boolean asManager, String manager) {
    String role = asManager ? "manager" : "worker";
    String token = cluster.meshctl(manager, List.of("swarm", "join-token", "-q", role));
    cluster.meshctl(node, List.of("swarm", "join", "--token", token, address(manager) + ":2377"));
  }

  /** Gives the node the other one of its two addresses, which survives a reboot. */
  void renumber(String node) {
    if (!renumbered.remove(node)) {
      renumbered.add(node);
    }
    setAddress(node);
  }

  private void setAddress(String node) {
    cluster.sh(
        node,
        "ip -4 addr flush dev eth0 && ip addr add %s/24 brd + dev eth0 && ip route replace default via %s"
            .formatted(address(node), CLIENT_ADDRESS));
  }

  String address(String node) {
    return Cluster.address(renumbered.contains(node) ? "n1" + node.substring(1) : node);
  }

  List<String> names() {
    return names;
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

  /** Asks the first node that has power and knows a leader. */
  String leader() {
    String format = "{{if eq .ManagerStatus \"Leader\"}}{{.Hostname}}{{end}}";
    return names.stream()
        .filter(node -> Files.exists(cluster.state().resolve(node).resolve("holder")))
        .map(node -> cluster.meshctl(node, "node", "ls", "--format", format))
        .filter(CommandResult::ok)
        .map(result -> result.out().strip())
        .findFirst()
        .orElseThrow(() -> new AssertionError("no node knows a leader"));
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
            .ask("GET", Paths.DOCTOR, null, Duration.ofSeconds(60)));
  }

  /** Returns those of the list that the dashboard, monitor and the metrics show. */
  List<String> listed(String manager) {
    return Diagnosis.findings(
        new NodeApi(cluster.state(), manager)
            .ask("GET", Paths.OVERVIEW, null, Duration.ofSeconds(35)));
  }

  @Override
  public void close() {
    cluster.close();
  }
}
