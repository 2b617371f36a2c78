package io.meshd.testcluster.harness;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Removes from a shared cluster what tests made with meshctl and docker: services, networks,
 * endpoints, containers, labels. Tests undo changes to nodes and the client themselves; {@link
 * ClusterSnapshot} finds what is left.
 */
public final class ClusterCleanup {
  private static final String REMOVE_NAMESPACES =
      "for n in $(ls /run/netns 2>/dev/null); do ip netns del $n; done";

  private static final String REMOVE_CONTAINERS =
      """
      if [ -S /run/docker.sock ]; then
        export DOCKER_HOST=unix:///run/docker.sock
        all=$(docker ps -aq)
        [ -z "$all" ] || docker rm -f $all
        docker network prune -f
        all=$(docker volume ls -q)
        [ -z "$all" ] || docker volume rm $all
      fi
      """;

  private ClusterCleanup() {}

  public static void clean(Cluster cluster) {
    onAllNodes(node -> startDaemon(cluster, node));
    names(cluster, "service", "ls", "-q")
        .forEach(service -> cluster.meshctl(List.of("service", "rm", service)));
    onAllNodes(node -> cleanNode(cluster, node));
    resetNodeSpecs(cluster);
    await().until(() -> removeNetworks(cluster));
  }

  /** Starts a daemon that a failed test has left stopped: then its PID file is gone. */
  private static void startDaemon(Cluster cluster, String node) {
    if (!Files.exists(cluster.state().resolve(node).resolve("meshd.pid"))) {
      cluster.start(node);
    }
  }

  private static void cleanNode(Cluster cluster, String node) {
    // A node that was just demoted has no leader to ask for a moment.
    CommandResult endpoints =
        await()
            .atMost(Duration.ofSeconds(90))
            .until(
                () -> cluster.meshctl(node, "endpoint", "ls", "--format", "{{.ID}}"),
                CommandResult::ok);
    for (String endpoint : endpoints.out().lines().toList()) {
      cluster.meshctl(node, "endpoint", "detach", endpoint); // refused for endpoints of other nodes
    }
    cluster.sh(node, REMOVE_CONTAINERS + REMOVE_NAMESPACES);
  }

  /** Removes labels, and makes all nodes active. */
  private static void resetNodeSpecs(Cluster cluster) {
    NodeApi manager = new NodeApi(cluster.state(), "n1");
    for (JsonNode node : manager.get("/v1.45/nodes")) {
      JsonNode spec = node.path("Spec");
      List<String> line = new ArrayList<>(List.of("node", "update"));
      spec.path("Labels").fieldNames().forEachRemaining(l -> line.addAll(List.of("--label-rm", l)));
      if (!spec.path("Availability").asText().equals("active")) {
        line.addAll(List.of("--availability", "active"));
      }
      if (line.size() > 2) {
        line.add(node.path("ID").asText());
        cluster.meshctl(line);
      }
    }
  }

  /** Whether all networks could be removed: each is in use until the last task on it has ended. */
  private static boolean removeNetworks(Cluster cluster) {
    List<String> networks =
        names(cluster, "network", "ls", "--filter", "driver=overlay", "--format", "{{.Name}}")
            .stream()
            .filter(network -> !network.equals("ingress"))
            .toList();
    return networks.stream().filter(n -> !cluster.meshctl("n1", "network", "rm", n).ok()).count()
        == 0;
  }

  private static List<String> names(Cluster cluster, String... line) {
    return cluster.meshctl("n1", line).orFail().lines().toList();
  }

  /** Runs the step on all nodes at once. */
  private static void onAllNodes(Consumer<String> step) {
    SharedCluster.NODES.stream()
        .map(
            node ->
                CompletableFuture.runAsync(
                    () -> step.accept(node), run -> Thread.ofVirtual().start(run)))
        .toList()
        .forEach(CompletableFuture::join);
  }
}
