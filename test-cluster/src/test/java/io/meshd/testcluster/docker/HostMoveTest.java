package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Moves two hosts with a stack, a Compose project and plain containers from a Docker Swarm to meshd
 * and back.
 */
@LongTier
class HostMoveTest {
  private static final String ENGINE = " -H unix:///run/docker.sock ";
  private static final String SLEEP = " --stop-signal KILL busybox sleep 100000";
  private static final String FILE =
      """
      version: "3.7"
      networks: {front: {external: true}}
      services:
        %s:
          image: busybox
          command: sleep 100000
          stop_signal: SIGKILL
          %s
          networks: %s
      """;

  private final Cluster cluster =
      Cluster.up(HostMoveTest.class, "--nodes", "2", "--bare", "--docker");
  private final Path project = cluster.state().resolve("project.yml");

  @AfterEach
  void down() {
    cluster.close();
  }

  private String docker(String node, String command) {
    return cluster.sh(node, "docker" + ENGINE + command);
  }

  private String compose(String socket, String command) {
    return cluster.sh("n2", "docker-compose" + socket + "-p shop -f " + project + " " + command);
  }

  @Test
  void containersKeepAddressesAliasesAndRestartPoliciesBothWays() throws IOException {
    List.of("n1", "n2").forEach(cluster::start);
    Migration move = new Migration(cluster, docker("n1", "image inspect -f {{.Id}} busybox"));
    move.createDockerSwarm();
    createContainers();
    String app = compose(ENGINE, "ps -q");
    awaitReachable(app);

    String plan = cluster.sh("n1", "meshctl swarm import --dry-run --secrets /run/secrets");
    for (String line :
        List.of(
            "proxy starts by its restart policy (node n1; on front)",
            "tool needs docker start",
            "idle was stopped",
            app.substring(0, 12)
                + " starts if it has a restart policy, otherwise with docker start (node n2; on front)")) {
      assertTrue(plan.replaceAll(" +", " ").contains("container " + line), plan);
    }

    move.move();
    awaitReachable(app);
    assertAddressesWereTakenBeforeStack();
    assertEquals("false\nfalse", docker("n1", "inspect -f {{.State.Running}} tool idle"));
    docker("n1", "start tool");
    compose(" -H unix:///run/meshd/meshd.sock ", "up -d");
    assertEquals(app, compose(ENGINE, "ps -q"), "Compose keeps its container");

    docker("n1", "stop side proxy tool cache");
    compose(ENGINE, "stop");
    move.rollBack();
    docker("n1", "start proxy tool idle cache side");
    docker("n2", "start " + app);
    awaitReachable(app);
  }

  /** Otherwise the stack could have got a fixed address. Assigned addresses are serial. */
  private void assertAddressesWereTakenBeforeStack() {
    String format = "inspect -f {{.NetworkSettings.Networks.front.IPAddress}} cache";
    CommandWait.await().untilAsserted(() -> assertEquals("10.7.0.2", docker("n1", format)));
  }

  private void createContainers() throws IOException {
    docker("n1", "network create -d overlay --attachable --subnet 10.7.0.0/24 front");
    docker(
        "n1",
        "run -d --name proxy --restart always --network front --ip 10.7.0.66 --network-alias gate"
            + SLEEP);
    Files.writeString(
        project,
        FILE.formatted(
            "app",
            "restart: unless-stopped",
            "{front: {ipv4_address: 10.7.0.77, aliases: [shop]}}"));
    // Compose looks for the network, which a worker has only while something is on it.
    docker("n2", "run -d --name first --network front" + SLEEP);
    compose(ENGINE, "up -d");
    docker("n2", "rm -f first");
    docker("n1", "run -d --name tool" + SLEEP);
    docker("n1", "network connect front tool");
    docker("n1", "run -d --name idle --restart unless-stopped --network front" + SLEEP);
    docker("n1", "stop idle");
    docker("n1", "run -d --name cache --restart always --network front" + SLEEP);
    docker("n1", "run -d --name side --restart always --network container:proxy" + SLEEP);
    Path stack = cluster.state().resolve("stack.yml");
    String image = docker("n1", "image inspect -f {{.Id}} busybox"); // so that no registry is asked
    Files.writeString(
        stack,
        FILE.formatted("api", "deploy: {endpoint_mode: dnsrr}", "[front]")
            .replace("busybox", image));
    docker("n1", "stack deploy --resolve-image never -c " + stack + " back");
  }

  private void awaitReachable(String app) {
    CommandWait.await("the containers reach each other and the stack")
        .untilAsserted(
            () -> {
              assertTrue(docker("n1", "exec proxy ping -c 1 -W 2 shop").contains("(10.7.0.77)"));
              assertTrue(
                  docker("n2", "exec " + app + " ping -c 1 -W 2 gate").contains("(10.7.0.66)"));
              docker("n1", "exec side ping -c 1 -W 2 back_api");
            });
  }
}
