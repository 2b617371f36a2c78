package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.Scenario;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Takes one project through the same events under Compose and on two meshd nodes, and compares what
 * its applications see after each. Both copies share n1, so a restart or reboot hits them together.
 * Each step lists its deliberate differences, which docs/reference/COMPOSE.md explains.
 */
@Scenario
@Tag("newest-clients")
class ComposeOracleTest {
  /** meshd keeps more than Compose when it replaces a container. */
  private static final Difference DB_HOSTNAME = new Difference("db hostname", "new", "same");

  private static final Difference APP_HOSTNAME = new Difference("app hostname", "new", "same");
  private static final Difference IMAGE_VOLUME = new Difference("db /data", "lost", "kept");
  private static final Difference ANONYMOUS = new Difference("db /anonymous", "lost", "kept");

  private record Difference(String fact, String underCompose, String underMeshd) {}

  private final Cluster cluster = Cluster.up(ComposeOracleTest.class, "--docker", "--nodes", "2");
  private final ObservedProject compose = new ObservedProject(cluster, "oracle", 8081);
  private final ObservedProject meshd = new ObservedProject(cluster, "shop", 8082);
  private final List<ObservedProject> both = List.of(compose, meshd);

  @AfterAll
  void down() {
    cluster.close();
  }

  private void deployBoth() {
    compose.compose("up -d").orFail();
    meshd.directory().deploy("n1", "").orFail();
  }

  /** {@code restarted}: the services whose processes the event replaces under Compose. */
  private void compareAfter(Runnable event, List<String> restarted, Difference... differences) {
    both.forEach(ObservedProject::mark);
    event.run();
    compare(
        seen -> {
          for (String service : ObservedProject.SERVICES) {
            assertEquals(
                restarted.contains(service) ? "new" : "same", seen.get(service + " process"));
          }
          assertEquals("healthy", seen.get("db health"));
        },
        differences);
  }

  /** {@code settled}: fails until Compose's copy has reached the state to compare with. */
  private void compare(Consumer<Map<String, String>> settled, Difference... differences) {
    Map<String, String> expected = new TreeMap<>();
    await("Compose's copy")
        .untilAsserted(
            () -> {
              expected.putAll(compose.observe());
              settled.accept(expected);
              assertEquals(
                  List.of("db app db", "db app db", "app", "healthy"),
                  List.of("db peers", "app peers", "port", "app health").stream()
                      .map(expected::get)
                      .toList());
            });
    for (Difference difference : differences) {
      assertEquals(
          difference.underCompose,
          expected.put(difference.fact, difference.underMeshd),
          difference.fact);
    }
    await("meshd's copy").untilAsserted(() -> assertEquals(expected, meshd.observe()));
  }

  @Test
  @Order(1)
  void firstStartOutlastsItsHealthCheck() {
    both.forEach(project -> project.build(1));
    assertSays(compose.compose("up -d --wait"), 1, "unhealthy");
    assertSays(meshd.directory().deploy("n1", ""), 1, "shop_db", "unhealthy");
    compare(seen -> assertEquals("unhealthy", seen.get("db health")));

    compareAfter(() -> both.forEach(ObservedProject::letImportFinish), List.of());
    NodeApi api = new NodeApi(cluster.state(), "n1");
    await()
        .until(
            () -> api.get("/tasks").findValuesAsText("Health"),
            List.of("healthy", "healthy")::equals);
    compareAfter(this::deployBoth, List.of());
  }

  @Test
  @Order(2)
  void containersJoinTheNetworkOnlyOnTheProjectsNode() {
    String run = "docker run --rm --network %s_default busybox wget -qO- http://db/";
    for (String socket : List.of("/run/docker.sock", "/run/meshd/meshd.sock")) {
      for (String name : List.of("oracle", "shop")) {
        assertEquals(
            "db", meshd.directory().sh("DOCKER_HOST=unix://" + socket + " " + run.formatted(name)));
      }
    }
    CommandResult refused =
        meshd
            .directory()
            .run("n2", "DOCKER_HOST=unix:///run/meshd/meshd.sock " + run.formatted("shop"));
    assertTrue(
        !refused.ok() && refused.err().contains("not manually attachable"), refused::toString);
  }

  @Test
  @Order(3)
  @LongTier
  void editedEnvFile() {
    compareAfter(
        () -> {
          both.forEach(project -> project.writeEnv("edited"));
          deployBoth();
        },
        List.of("app"),
        APP_HOSTNAME);
    assertEquals("edited", meshd.observe().get("app setting"));
  }

  @Test
  @Order(4)
  void newImage() {
    compareAfter(
        () -> {
          both.forEach(project -> project.build(2));
          deployBoth();
        },
        List.of("db"),
        DB_HOSTNAME);
    assertEquals("2", meshd.observe().get("db version"));
  }

  @Test
  @Order(5)
  @LongTier
  void removalAndNewDeploy() {
    compareAfter(
        () -> {
          meshd.directory().sh("meshctl stack rm shop");
          compose.compose("down").orFail();
          await()
              .untilAsserted(
                  () ->
                      assertEquals(
                          "",
                          meshd
                              .directory()
                              .sh("docker ps -aqf name=shop; meshctl network ls -qf name=shop")));
          deployBoth();
        },
        ObservedProject.SERVICES,
        DB_HOSTNAME,
        APP_HOSTNAME,
        IMAGE_VOLUME,
        ANONYMOUS);
  }

  /** The failures come last, because a deploy watches a service longer after one. */
  @Test
  @Order(6)
  void crash() {
    compareAfter(() -> both.forEach(ObservedProject::crashDatabase), List.of("db"));
  }

  @Test
  @Order(7)
  @LongTier
  void restartOfDockerd() {
    compareAfter(
        () -> {
          cluster.script("stop", "--docker", "n1").orFail();
          cluster.script("start", "--docker", "n1").orFail();
        },
        ObservedProject.SERVICES);
  }

  @Test
  @Order(8)
  @LongTier
  void reboot() {
    compareAfter(
        () -> {
          cluster.cutPower("n1");
          cluster.start("n1");
        },
        ObservedProject.SERVICES);
  }
}
