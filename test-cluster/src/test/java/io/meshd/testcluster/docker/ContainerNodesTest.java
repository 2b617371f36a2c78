package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.Network;
import org.testcontainers.utility.MountableFile;

/**
 * Two nodes that are containers, each with its own Docker Engine and with meshd on its linked
 * runtime. This shows that meshd runs on a machine without a JVM, with Debian's packages alone.
 * Runs with {@code -Dmeshd.long=true}; PackageTest shows the same for one node.
 */
@LongTier
@Scenario
@Tag("package")
class ContainerNodesTest {
  private static final String IMAGE = "meshd-node";
  private static final int PORT = 8080;
  private static final List<String> NAMES = List.of("c1", "c2");

  private final Cluster cluster =
      Cluster.up(ContainerNodesTest.class, "--nodes", "1", "--bare", "--docker");
  private final List<MeshdContainer> nodes = new ArrayList<>();

  @BeforeAll
  void up() throws IOException {
    String archive = cluster.script("lib/node-image", IMAGE).orFail();
    cluster.engine("n1", "load", "--quiet", "--input", archive).orFail();
    Path socket = cluster.inside("n1", "/run/docker.sock");
    NamespaceEngine.use(socket);
    Network underlay = Network.newNetwork();
    for (String name : NAMES) {
      nodes.add(new MeshdContainer(IMAGE, name, underlay, cluster.inside("n1", "/")));
    }
    Path engine = cluster.state().resolve("engine");
    if (Files.exists(engine)) {
      Path programs = engine.toRealPath();
      nodes.forEach(node -> node.useEngine(programs));
    }
    nodes.parallelStream().forEach(MeshdContainer::start);
    MeshdContainer first = nodes.getFirst();
    // init and join run the meshctl of the container; later calls run in this JVM.
    first.run("meshctl", "swarm", "init", "--advertise-addr", first.address());
    String token = first.meshctl("swarm", "join-token", "-q", "worker");
    nodes.getLast().run("meshctl", "swarm", "join", "--token", token, first.address() + ":2377");
  }

  @AfterAll
  void down() {
    nodes.forEach(MeshdContainer::stop);
    cluster.close();
  }

  /**
   * Pages that the published port of {@code node} gives to {@code times} requests of {@code from},
   * each on a connection of its own. A failed request gives no line.
   *
   * @param seconds limit for a request: short if it is repeated, a minute if it must be answered
   */
  private static List<String> pages(
      MeshdContainer from, MeshdContainer node, int times, int seconds) {
    String place = "http://" + node.address() + ":" + PORT + "/?[1-" + times + "]";
    return from.tryRun("curl", "-fs", "-m", "" + seconds, "-H", "Connection: close", place)
        .getStdout()
        .lines()
        .toList();
  }

  private static boolean answers(MeshdContainer from, MeshdContainer node) {
    return !pages(from, node, 1, 3).isEmpty();
  }

  /** Waits until each node, asked by the other one, gives the pages of both tasks. */
  private void awaitPagesOfBoth() {
    MeshdContainer first = nodes.getFirst();
    MeshdContainer last = nodes.getLast();
    CommandWait.await("both nodes answer for both tasks")
        .untilAsserted(
            () -> {
              assertEquals(Set.copyOf(NAMES), Set.copyOf(pages(first, last, 9, 3)));
              assertEquals(Set.copyOf(NAMES), Set.copyOf(pages(last, first, 9, 3)));
            });
  }

  @Test
  @Order(1)
  void everyNodeAnswersForEveryTask() {
    MeshdContainer first = nodes.getFirst();
    Set<String> ready = Set.of("c1 Ready", "c2 Ready");
    String[] list = {"node", "ls", "--format", "{{.Hostname}} {{.Status}}"};
    CommandWait.await("both nodes are ready")
        .until(() -> ready.equals(Set.copyOf(first.meshctl(list).lines().toList())));
    first.meshctl("network", "create", "--driver", "overlay", "mynet");
    first.meshctl(
        "service",
        "create",
        "-d",
        "--runtime",
        "process",
        "--name",
        "web",
        "--network",
        "mynet",
        "--replicas",
        "2",
        "--publish",
        PORT + ":80",
        "--hostname",
        "{{.Node.Hostname}}",
        "sh",
        "-c",
        "cd $(mktemp -d) && hostname > index.html" + " && exec busybox httpd -f -p 80");
    awaitPagesOfBoth();
  }

  @Test
  @Order(2)
  void tasksReachServiceByNameAndVirtualIp() {
    MeshdContainer first = nodes.getFirst();
    String task =
        first
            .meshctl("ps", "--filter", "name=web", "--format", "{{.ID}}")
            .lines()
            .findFirst()
            .orElseThrow();
    assertTrue(
        first
            .meshctl("exec", task, "ping", "-c", "1", "-W", "60", "web")
            .contains(" 0% packet loss"));
    Set<String> pages = new HashSet<>();
    CommandWait.await("the virtual address leads to both")
        .untilAsserted(
            () -> {
              first
                  .meshctl("exec", task, "curl", "-fs", "-m", "3", "http://web/?[1-5]")
                  .lines()
                  .forEach(pages::add);
              assertEquals(Set.copyOf(NAMES), pages);
            });
  }

  @Test
  @Order(3)
  void pausedNodeIsSkippedAndReturns() {
    MeshdContainer first = nodes.getFirst();
    MeshdContainer last = nodes.getLast();
    var engine = last.getDockerClient();
    engine.pauseContainerCmd(last.getContainerId()).exec();
    try {
      awaitStatus("Down");
      assertEquals(12, pages(first, first, 12, 60).size());
    } finally {
      engine.unpauseContainerCmd(last.getContainerId()).exec();
    }
    awaitStatus("Ready");
    CommandWait.await("c2 answers").until(() -> answers(first, last));
  }

  private void awaitStatus(String wanted) {
    MeshdContainer first = nodes.getFirst();
    CommandWait.await("c2 is " + wanted)
        .until(
            () ->
                first
                    .meshctl("node", "ls", "--filter", "name=c2", "--format", "{{.Status}}")
                    .equals(wanted));
  }

  @Test
  @Order(4)
  void restartedContainerKeepsItsTasks() {
    MeshdContainer first = nodes.getFirst();
    MeshdContainer second = nodes.getLast();
    second.getDockerClient().killContainerCmd(second.getContainerId()).exec();
    awaitStatus("Down");
    second.getDockerClient().startContainerCmd(second.getContainerId()).exec();
    awaitStatus("Ready");
    CommandWait.await("c2 answers").until(() -> answers(first, second));
    CommandWait.await("both tasks run")
        .until(
            () ->
                first
                    .meshctl("service", "ls", "--format", "{{.Name}} {{.Replicas}}")
                    .equals("web 2/2"));
  }

  /** The tasks are containers of the Docker Engine inside each node's container. */
  @Test
  @Order(5)
  void dockerEngineInsideNodeRunsTasks() {
    String archive =
        cluster
            .script(
                "lib/docker-image",
                "--cmd",
                "cd /tmp && hostname > index.html && exec httpd -f -p 80",
                "page")
            .orFail();
    for (MeshdContainer node : nodes) {
      node.copyFileToContainer(MountableFile.forHostPath(archive), "/page.tar");
      CommandWait.await("an Engine in " + node.name())
          .until(() -> node.tryRun("docker", "info").getExitCode() == 0);
      node.run("docker", "load", "--quiet", "--input", "/page.tar");
    }
    MeshdContainer first = nodes.getFirst();
    first.meshctl("service", "rm", "web");
    first.run(
        ("env DOCKER_HOST=unix:///run/meshd/meshd.sock docker service create -d"
                + " --no-resolve-image --name page --network mynet --mode global --publish "
                + PORT
                + ":80 --hostname {{.Node.Hostname}} page")
            .split(" ", -1));
    awaitPagesOfBoth();
    for (MeshdContainer node : nodes) {
      assertEquals("page:latest", node.run("docker", "ps", "--format", "{{.Image}}"));
    }
  }
}
