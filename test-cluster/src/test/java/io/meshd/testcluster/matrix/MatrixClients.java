package io.meshd.testcluster.matrix;

import static io.meshd.testcluster.matrix.ClientSocket.getOnce;
import static io.meshd.testcluster.matrix.Effect.CONNECTIONS_END;
import static io.meshd.testcluster.matrix.Effect.CONNECTIONS_WAIT;
import static io.meshd.testcluster.matrix.Effect.HEALTHY_TRAFFIC_FAILS;
import static io.meshd.testcluster.matrix.Effect.OWN_CLIENTS_FAIL;
import static io.meshd.testcluster.matrix.Effect.OWN_CLIENTS_WAIT;
import static io.meshd.testcluster.matrix.Effect.OWN_TASK_NAMES_FAIL;
import static io.meshd.testcluster.matrix.Effect.SHARED_SERVICE_FAILS;
import static io.meshd.testcluster.matrix.MatrixServices.SHARED_PORT;
import static io.meshd.testcluster.matrix.MatrixServices.WEB_PORT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.sys.Netns;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NameLookup;
import io.meshd.testcluster.matrix.ClientLoop.Meaning;
import io.meshd.testcluster.matrix.ClientLoop.Sample;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** The clients of a cell: on every node's published ports, VIPs, DNS and health check. */
final class MatrixClients implements Closeable {
  private static final Meaning HEALTHY = new Meaning(HEALTHY_TRAFFIC_FAILS, HEALTHY_TRAFFIC_FAILS);
  private static final Meaning OWN = new Meaning(OWN_CLIENTS_WAIT, OWN_CLIENTS_FAIL);
  private static final Meaning OWN_NAMES = new Meaning(OWN_CLIENTS_WAIT, OWN_TASK_NAMES_FAIL);
  private static final Meaning OWN_HEALTH = new Meaning(OWN_CLIENTS_WAIT, OWN_CLIENTS_WAIT);
  private static final Meaning SHARED = new Meaning(SHARED_SERVICE_FAILS, SHARED_SERVICE_FAILS);
  private static final Meaning OPEN = new Meaning(CONNECTIONS_WAIT, CONNECTIONS_END);

  private final Cluster cluster;
  private final String sick;
  private final Path outside;
  private final String webVip;
  private final String sharedVip;
  private final List<ClientLoop> loops = new ArrayList<>();
  private final List<ClientSocket> connections = new ArrayList<>();

  MatrixClients(Cluster cluster, MatrixServices services, String sick) {
    this.cluster = cluster;
    this.sick = sick;
    outside = cluster.inside("client", "/proc/1/ns/net");
    webVip = services.virtualIp("web");
    sharedVip = services.virtualIp("shared");
  }

  /** Starts all clients, and waits until they succeed. */
  void start() {
    MatrixCluster.NODES.forEach(this::startNewConnections);
    MatrixServices.poll("clients before the fault")
        .untilAsserted(() -> assertEquals(List.of(), failing()));
    for (String node : MatrixCluster.NODES) {
      connectToEveryTask(node, "port", outside, Cluster.address(node), SHARED_PORT);
      connectToEveryTask(node, "VIP", overlayOf(node), sharedVip, 80);
    }
  }

  private Path overlayOf(String node) {
    return cluster.inside(node, MatrixServices.CLIENT_NAMESPACE);
  }

  private void startNewConnections(String node) {
    String address = Cluster.address(node);
    Path overlay = overlayOf(node);
    boolean own = node.equals(sick);
    Meaning web = own ? OWN : HEALTHY;
    add(node + " port", web).start(outside, false, () -> getOnce(address, WEB_PORT, "/"));
    add(node + " VIP", web).start(overlay, false, () -> getOnce(webVip, 80, "/"));
    add(node + " DNS", web).start(overlay, false, this::resolveService);
    add(node + " task names", own ? OWN_NAMES : HEALTHY)
        .start(
            overlay,
            false,
            () -> getOnce(NameLookup.resolve(MatrixServices.RESOLVER, "tasks.web"), 80, "/"));
    add(node + " healthz", own ? OWN_HEALTH : HEALTHY)
        .start(outside, false, () -> getOnce(address, MatrixCluster.HEALTH_PORT, "/healthz/web"));
    if (!own) {
      add(node + " shared port", SHARED)
          .start(outside, false, () -> getOnce(address, SHARED_PORT, "/"));
      add(node + " shared VIP", SHARED).start(overlay, false, () -> getOnce(sharedVip, 80, "/"));
    }
  }

  private void resolveService() throws IOException {
    String address = NameLookup.resolve(MatrixServices.RESOLVER, "web");
    if (!address.equals(webVip)) {
      throw new IOException("web resolves to " + address);
    }
  }

  private void connectToEveryTask(
      String node, String by, Path namespace, String address, int port) {
    Set<String> missing = new HashSet<>(MatrixCluster.NODES);
    Callable<Set<String>> connect =
        () -> {
          ClientSocket connection = Netns.callIo(namespace, () -> new ClientSocket(address, port));
          connections.add(connection);
          String server = connection.get("/").split(" ", -1)[1];
          if (missing.remove(server)) {
            Meaning meaning = node.equals(sick) || server.equals(sick) ? OPEN : HEALTHY;
            add(node + " " + by + " open to " + server, meaning)
                .start(namespace, true, () -> connection.get("/"));
          } else {
            connection.close();
          }
          return missing;
        };
    MatrixServices.poll("the " + by + " of " + node + " to use every task")
        .pollInterval(Duration.ofMillis(10))
        .until(connect, Set::isEmpty);
  }

  private ClientLoop add(String name, Meaning meaning) {
    loops.add(new ClientLoop(name, meaning));
    return loops.getLast();
  }

  List<ClientLoop> all() {
    return List.copyOf(loops);
  }

  List<String> failing() {
    return loops.stream().filter(loop -> !loop.isSettled()).map(loop -> loop.name).toList();
  }

  /** Counts the failed requests to the sick node's port around which its health check was 200. */
  long failuresWithGoodHealth(long from, long until) {
    long margin = Duration.ofSeconds(2).toNanos();
    List<Sample> warnings = failures(sick + " healthz", from - margin).toList();
    return failures(sick + " port", from)
        .filter(failure -> failure.ended() < until)
        .filter(
            f ->
                warnings.stream()
                    .noneMatch(
                        w -> w.began() < f.ended() + margin && w.ended() > f.began() - margin))
        .count();
  }

  private Stream<Sample> failures(String client, long since) {
    return loops.stream()
        .filter(loop -> loop.name.equals(client))
        .flatMap(loop -> loop.since(since).stream())
        .filter(sample -> sample.effect() != null);
  }

  void stop() {
    loops.forEach(ClientLoop::stop);
  }

  @Override
  public void close() throws IOException {
    stop();
    for (ClientSocket connection : connections) {
      connection.close();
    }
  }
}
