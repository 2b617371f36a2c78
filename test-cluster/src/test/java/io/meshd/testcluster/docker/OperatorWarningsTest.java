package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * What an operator at a terminal is told about volumes and failed tasks. The daemon's {@code
 * LocalVolumesTest} has the rules of placement.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@Scenario
class OperatorWarningsTest {
  private final Cluster cluster = Cluster.shared(OperatorWarningsTest.class);

  @AfterAll
  void down() {
    cluster.close();
  }

  private String meshctl(String line) {
    return cluster.meshctl("n1", line.split(" ", -1)).orFail().strip();
  }

  private CommandResult onTerminal(String typed, String line) {
    return cluster.run(
        "n1", "sh", "-c", "echo %s | script -qec 'meshctl %s' /dev/null".formatted(typed, line));
  }

  @Test
  @Order(1)
  void taskKeepsItsDataThroughAnUpdateAndAConfirmedDrain() {
    String create =
        "service create -d --no-resolve-image --stop-signal KILL --constraint node.hostname==n2 --name ";
    meshctl(create + "store --update-monitor 1s --mount src=warned,dst=/rows busybox sleep 100000");
    meshctl(create + "load busybox sleep 100000");
    await().untilAsserted(() -> meshctl("exec store touch /rows/one"));
    meshctl("service update --force --constraint-rm node.hostname==n2 store");
    assertEquals("one", meshctl("exec store ls /rows"));

    CommandResult declined = onTerminal("n", "node drain n2");
    assertTrue(
        declined.exitCode() == 1 && declined.out().contains("store.1 will stop and wait for n2"),
        declined.toString());
    assertEquals("active", meshctl("node inspect -f {{.Spec.Availability}} n2"));

    onTerminal("y", "node drain n2").orFail();
    await()
        .until(
            () -> cluster.meshctl("n1", "doctor").out(),
            doctor -> doctor.contains("store.1 is waiting for node n2"));
    String metrics = cluster.sh("client", "curl -fs 'http://10.99.0.[1-3]:9323/metrics'");
    assertTrue(metrics.contains("waiting_for_data{data_node=\"n2\",service=\"store\"} 1"), metrics);
    meshctl("node update --availability active n2");
    await().untilAsserted(() -> assertEquals("one", meshctl("exec store ls /rows")));
    meshctl("service rm store load");
    for (String node : List.of("n1", "n2", "n3")) {
      await().untilAsserted(() -> cluster.engine(node, "volume", "rm", "-f", "warned").orFail());
    }
  }

  @Test
  @Order(2)
  void failedDeployShowsTheLogAlsoWithoutATerminal() throws IOException {
    Path file = cluster.state().resolve("crashing.yml");
    Files.writeString(
        file,
        """
        version: "3.8"
        services:
          app:
            image: busybox
            command: sh -c 'echo wrong password; exit 3'
            deploy: {restart_policy: {condition: none}}
        """);
    String deploy = "stack deploy --resolve-image never -c " + file + " crashing";
    CommandResult piped = cluster.meshctl("n1", deploy.split(" ", -1));
    assertTrue(piped.exitCode() == 1 && piped.err().contains("| wrong password"), piped.toString());
    CommandResult shown = onTerminal("", deploy);
    assertTrue(shown.exitCode() == 1 && shown.out().contains("| wrong password"), shown.toString());
    meshctl("stack rm crashing");
  }
}
