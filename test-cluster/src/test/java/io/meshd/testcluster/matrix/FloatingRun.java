package io.meshd.testcluster.matrix;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.sys.Netns;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a cell about a floating address. The node with the cell's role holds it, and a client uses
 * it. The nodes' interfaces are watched from the start of the fault until after its end.
 */
final class FloatingRun {
  /** What the address must do. Its service always has a task on {@link #TASK_NODE}. */
  enum Outcome {
    MOVES,
    /** It moves although the holder has a task of its own. */
    MOVES_FROM_TASK,
    STAYS,
    /** It stays, and the node with the only task may not hold it. */
    STAYS_WITHOUT_SUCCESSOR
  }

  static final String TASK_NODE = "n4";

  /** The documentation promises about ten seconds. */
  static final int MOVE_SECONDS = 12;

  private static final String ADDRESS = "10.99.0.50";
  private static final int PORT = 8083;
  private static final String CONSTRAINT = "io.meshd.floating-constraints=node.hostname";

  private final MatrixCluster nodes;
  private final Cluster cluster;
  private final Row row;
  private final Outcome outcome;
  private final CellReport report;
  private final String holder;

  /** Each set of holders that was seen, in order. */
  private final List<List<String>> history = new ArrayList<>();

  private long began;
  private double lastChange;

  FloatingRun(MatrixCluster nodes, Row.Cell cell, Outcome outcome, CellReport report) {
    this.nodes = nodes;
    this.outcome = outcome;
    this.report = report;
    cluster = nodes.cluster();
    row = cell.row();
    holder = nodes.nodeWith(cell.role());
  }

  /** Throws if the cluster is unfit for another cell. */
  void run() throws IOException, InterruptedException {
    deploy();
    ClientLoop client =
        new ClientLoop(
            "floating address",
            new ClientLoop.Meaning(Effect.FLOATING_ADDRESS_FAILS, Effect.FLOATING_ADDRESS_FAILS));
    client.start(namespace("client"), false, () -> ClientSocket.getOnce(ADDRESS, PORT, "/"));
    try {
      awaitHealth(client);
      history.add(List.of(holder));
      began = System.nanoTime();
      Runnable end = row.fault.begin(nodes, holder);
      try {
        watch(row.seconds);
      } finally {
        end.run();
      }
      watch(MOVE_SECONDS);
      checkHistory();
      report.addTraffic(List.of(client), began);
      awaitHealth(client);
    } finally {
      client.stop();
    }
    cluster.meshctl(List.of("service", "rm", "front"));
    MatrixServices.poll("the address to go").until(this::holders, List::isEmpty);
  }

  /** A constraint brings the address to its first holder, and is then widened. */
  private void deploy() {
    List<String> options = new ArrayList<>(List.of("--network=net", "--mode=global"));
    options.add("--publish=published=%d,target=80,floating-ip=%s".formatted(PORT, ADDRESS));
    options.add("--label=" + CONSTRAINT + "==" + holder);
    if (outcome != Outcome.MOVES_FROM_TASK) {
      options.add("--constraint=node.hostname==" + TASK_NODE);
    }
    new ServiceCommands(cluster).create("front", options, Cluster.nginx());
    MatrixServices.poll("the first holder").until(this::holders, List.of(holder)::equals);
    String excluded = outcome == Outcome.STAYS_WITHOUT_SUCCESSOR ? TASK_NODE : "none";
    cluster.meshctl(
        List.of("service", "update", "-d", "--label-add", CONSTRAINT + "!=" + excluded, "front"));
  }

  private void awaitHealth(ClientLoop client) {
    MatrixServices.poll("the client to be served").until(client::isSettled);
    MatrixServices.poll("a healthy cluster")
        .untilAsserted(() -> assertEquals(List.of(), nodes.doctor("n1")));
  }

  private void watch(int seconds) throws IOException, InterruptedException {
    long until = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    while (System.nanoTime() - until < 0) {
      List<String> now = holders();
      if (!now.equals(history.getLast())) {
        history.add(now);
        lastChange = (System.nanoTime() - began) / 1e9;
        report.note("%.1f s: held by %s".formatted(lastChange, now));
      }
      Thread.sleep(200);
    }
  }

  /** During a move, both nodes or neither may have the address. */
  private void checkHistory() {
    if (outcome == Outcome.STAYS || outcome == Outcome.STAYS_WITHOUT_SUCCESSOR) {
      if (history.size() > 1) {
        report.violation("the address did not stay: " + history);
      }
    } else if (history.size() > 3
        || history.getLast().size() != 1
        || history.getLast().contains(holder)) {
      report.violation("the address did not move exactly once: " + history);
    } else if (lastChange > MOVE_SECONDS) {
      report.violation("the move took more than " + MOVE_SECONDS + " s");
    }
  }

  private List<String> holders() throws IOException {
    InetAddress address = InetAddress.ofLiteral(ADDRESS);
    List<String> holders = new ArrayList<>();
    for (String node : MatrixCluster.NODES) {
      if (Netns.callIo(namespace(node), () -> NetworkInterface.getByInetAddress(address) != null)) {
        holders.add(node);
      }
    }
    return holders;
  }

  private Path namespace(String host) {
    return cluster.inside(host, "/proc/1/ns/net");
  }
}
