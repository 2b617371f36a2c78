package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compose files whose services use networks of the swarm: on n1 docker-compose speaks to the Docker
 * Engine, on n2 to meshd.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("newest-clients")
class ComposeTest {
  private static final String ENGINE_SOCKET = "unix:///run/docker.sock";
  private static final String MESHD_SOCKET = "unix:///run/meshd/meshd.sock";

  /** Compose definition of a network that exists already. */
  private static final String EXTERNAL = "{external: true}";

  /** Compose definition of a network that docker-compose creates on a network of the swarm. */
  private static final String CREATED =
      """
      {driver: meshd, driver_opts: {mesh.network: mynet}, ipam: {driver: meshd, options: {mesh.network: mynet}}}\
      """;

  private final Cluster cluster = Cluster.shared(ComposeTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @TempDir Path folder;

  @AfterAll
  void down() {
    cluster.close();
  }

  private Path writeComposeFile(String name, String network) throws IOException {
    return Files.writeString(
        folder.resolve(name + ".yml"),
        """
        version: "3.7"
        services:
          %1$s:
            image: busybox
            container_name: made_%1$s_1
            command: ["sh", "-c", "mkdir -p /w && hostname > /w/index.html && exec httpd -f -p 80 -h /w"]
            hostname: %1$s-host
            stop_signal: KILL
            networks: {mynet: {aliases: [%1$s-alias]}}
        networks:
          mynet: %2$s
        """
            .formatted(name, network));
  }

  private CommandResult compose(String node, String socket, Path file, String... words) {
    List<String> line =
        new ArrayList<>(List.of("docker-compose", "-H", socket, "-p", "made", "-f", "" + file));
    line.addAll(List.of(words));
    return cluster.run(node, line.toArray(String[]::new));
  }

  private void awaitPage(String node, String service, String name, String page) {
    CommandWait.await(service + " asks " + name)
        .untilAsserted(
            () -> {
              CommandResult answer =
                  cluster.engine(node, "exec", "made_" + service + "_1", "sh", "-c", wget(name));
              assertTrue(answer.out().startsWith(page), answer.out() + answer.err());
            });
  }

  private static String wget(String name) {
    return "timeout 60 wget -q -O - http://" + name + "/";
  }

  @Test
  void composeServicesJoinSwarmNetworks() throws IOException {
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "--attachable", "mynet"));
    cluster
        .engine("n1", "network", "create", "-d", "meshd", "--ipam-driver", "meshd", "mynet")
        .orFail();
    services.create("web", List.of("--network", "mynet"), Cluster.pageServer(), "80");
    Path left = writeComposeFile("left", EXTERNAL);
    Path right = writeComposeFile("right", CREATED);
    compose("n1", ENGINE_SOCKET, left, "up", "-d").orFail();
    compose("n2", MESHD_SOCKET, right, "up", "-d").orFail();
    awaitPage("n1", "left", "right", "right-host");
    awaitPage("n1", "left", "right-alias", "right-host");
    awaitPage("n1", "left", "web", "task ");
    awaitPage("n2", "right", "left-alias", "left-host");
    String page =
        compose("n2", MESHD_SOCKET, right, "exec", "-T", "right", "sh", "-c", wget("left"))
            .orFail();
    assertTrue(page.startsWith("left-host"), page);
    assertTrue(compose("n2", MESHD_SOCKET, right, "ps").orFail().contains("made_right_1"));

    compose("n2", MESHD_SOCKET, right, "restart", "-t", "0").orFail();
    awaitPage("n1", "left", "right", "right-host");
    compose("n1", ENGINE_SOCKET, left, "down").orFail();
    compose("n2", MESHD_SOCKET, right, "down").orFail();
    CommandWait.await()
        .untilAsserted(() -> assertEquals("", cluster.meshctl(List.of("endpoint", "ls", "-q"))));
    assertEquals(
        "", cluster.engine("n2", "network", "ls", "-q", "--filter", "driver=meshd").orFail());
  }
}
