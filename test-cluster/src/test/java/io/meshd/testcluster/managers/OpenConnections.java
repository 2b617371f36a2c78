package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.peer.EchoPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Connections from outside the cluster to published ports of an {@link EchoPeer}. The clients never
 * reconnect, and compare every byte that comes back.
 */
public final class OpenConnections {
  private final Cluster cluster;
  private final Path directory;
  private final List<Path> reports = new ArrayList<>();
  private final List<Process> clients = new ArrayList<>();

  public OpenConnections(Cluster cluster) throws IOException {
    this.cluster = cluster;
    this.directory = Files.createTempDirectory(cluster.state(), "connections");
  }

  /** Returns when the connections are open. The port must be published for TCP and UDP. */
  public void open(String node, int port, int connections) {
    String listening = "ss -Hltn 'sport = :%d'".formatted(port);
    await().until(() -> !cluster.sh(node, listening).isBlank());
    Path report = directory.resolve(node + "-" + port);
    reports.add(report);
    String[] client =
        ServiceCommands.program(
            EchoPeer.class,
            "talk",
            Cluster.address(node),
            "" + port,
            "" + connections,
            "500",
            "" + report);
    clients.add(cluster.background(Path.of(report + ".log"), "client", client));
    await().until(() -> Files.exists(report));
  }

  /** Stops the clients, and checks their reports. */
  public void assertNoneBroke() throws IOException {
    assertFalse(reports.isEmpty(), "no connection was opened");
    for (Path file : reports) {
      Files.createFile(Path.of(file + ".until"));
    }
    for (Path file : reports) {
      await().atMost(Duration.ofMinutes(4)).until(() -> Files.size(file) > 0);
      List<String> report = Files.readAllLines(file);
      System.out.println(file.getFileName() + ": " + report);
      assertTrue(report.get(1).contains(" 0 broken, "), report.toString());
    }
  }

  /** Kills the clients that a failed test would leave on a shared cluster. */
  void kill() {
    for (Process client : clients) {
      client.descendants().forEach(ProcessHandle::destroy);
      client.destroy();
    }
  }
}
