package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The services of a real Docker Swarm find their volumes after {@code swarm import}. */
class ImportedDataTest {
  private static final String DOCKER = "docker -H unix:///run/docker.sock ";

  @Test
  void slotsStartOnTheirNodesEvenIfOneJoinsAfterTheImport() {
    try (Cluster cluster = Cluster.up(getClass(), "--nodes", "2", "--docker", "--bare")) {
      cluster.sh("n1", DOCKER + "swarm init --advertise-addr " + Cluster.address("n1"));
      join(cluster, DOCKER);
      create(cluster, "first", "n1", "n2");
      create(cluster, "second", "n2", "n1");
      cluster.sh(
          "n1", "meshctl swarm import --from unix:///run/docker.sock --save /run/swarm.json");
      for (String node : List.of("n2", "n1")) {
        cluster.sh(node, DOCKER + "swarm leave --force");
        cluster.start(node);
      }
      cluster.sh("n1", "meshctl swarm init --advertise-addr " + Cluster.address("n1"));
      await().until(() -> cluster.sh("n1", "meshctl node inspect n1").contains("meshd.docker-api"));

      String printed = cluster.sh("n1", "meshctl swarm import /run/swarm.json");

      assertTrue(printed.contains("keeps first.1 on n1 with its data"), printed);
      assertTrue(printed.contains("second.1 waits because n2"), printed);
      awaitData(cluster, "first");
      join(cluster, "meshctl ");
      awaitData(cluster, "second");
      assertEquals("", cluster.sh("n1", DOCKER + "volume ls -q -f name=second").strip());
    }
  }

  private static void join(Cluster cluster, String client) {
    String token = cluster.sh("n1", client + "swarm join-token -q worker").strip();
    cluster.sh(
        "n2", client + "swarm join --token %s %s:2377".formatted(token, Cluster.address("n1")));
  }

  /** Creates a service without a constraint, whose volume on {@code node} has a file. */
  private static void create(Cluster cluster, String name, String node, String other) {
    await()
        .untilAsserted(
            () -> cluster.sh("n1", DOCKER + "node update --availability pause " + other));
    cluster.sh(
        "n1",
        DOCKER
            + "service create -d --no-resolve-image --init --name %1$s --mount src=%1$s,dst=/rows busybox sleep 100000"
                .formatted(name));
    String touch = "%1$s exec $(%1$s ps -q -f name=%2$s) touch /rows/one".formatted(DOCKER, name);
    await().untilAsserted(() -> cluster.sh(node, touch));
    await()
        .until(
            () ->
                cluster
                    .sh("n1", DOCKER + "service ps --format '{{.CurrentState}}' " + name)
                    .startsWith("Running"));
    cluster.sh("n1", DOCKER + "node update --availability active " + other);
  }

  private static void awaitData(Cluster cluster, String service) {
    await().untilAsserted(() -> cluster.sh("n1", "meshctl exec " + service + " test -e /rows/one"));
  }
}
