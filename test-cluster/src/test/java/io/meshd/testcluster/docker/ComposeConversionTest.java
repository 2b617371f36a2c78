package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.managers.ReleasedCluster;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * A project that 0.7 has deployed is upgraded and converted. Its database runs on the worker n2,
 * and has its rows in a {@code VOLUME} of its image, which any new task of 0.7 would lose.
 */
@Scenario
class ComposeConversionTest {
  private static final String PROJECT =
      """
      services:
        db: {image: store, container_name: base, init: true, restart: always, command: [sh, -c, 'echo $$$$ >/pid; exec sleep 100000']}
        web: {image: busybox, init: true, command: sleep 100000}
      """;

  private static final String DATABASE =
      "$(docker ps -qf label=com.docker.swarm.service.name=shop_db)";

  private final ReleasedCluster nodes;
  private final Cluster cluster;
  private final ProjectDirectory project;
  private String container = "";
  private String seen = "";

  ComposeConversionTest() throws Exception {
    nodes = new ReleasedCluster(getClass(), "0.7", 1, 1, true);
    cluster = nodes.cluster();
    project = ProjectDirectory.create(cluster, "shop");
  }

  @AfterAll
  void down() throws IOException {
    nodes.close();
  }

  private String onWorker(String script) {
    return project.run("n2", script).orFail().strip();
  }

  private String runningContainer() {
    return onWorker("echo " + DATABASE);
  }

  /** The database's hostname, version and rows, if it runs on the worker. */
  private String see(String name) {
    return onWorker("docker exec " + name + " sh -c 'echo $(hostname) $VERSION $(cat /data/rows)'");
  }

  private void addRow(String row) {
    onWorker("docker exec " + DATABASE + " sh -c 'echo " + row + " >>/data/rows'");
    seen += " " + row;
  }

  private void assertNewContainerSeesTheSame() {
    await()
        .untilAsserted(
            () -> {
              assertNotEquals(container, runningContainer());
              assertEquals(seen, see("base"));
            });
    container = runningContainer();
  }

  private void awaitEngines() {
    await()
        .until(
            () -> project.sh("meshctl node inspect n1 n2 | grep -c meshd.docker-api || true"),
            "2"::equals);
  }

  private void assertNewProjectIsRefused(String stack, String oldNode) {
    project.write(
        "new.yaml", "services: {web: {image: busybox, init: true, command: sleep 100000}}");
    assertSays(
        project.run("n1", "meshctl stack deploy --compose -c new.yaml " + stack),
        1,
        "upgrade meshd on " + oldNode);
  }

  @Test
  @Order(1)
  void releaseDeploysTheDatabaseOnTheWorker() {
    project.write("compose.yaml", PROJECT);
    project.sh(
        "docker create --name seed busybox; docker commit -c 'VOLUME /data' -c 'ENV VERSION=1' seed store; docker save -o store.tar store");
    onWorker("docker load -i store.tar");
    awaitEngines();
    project.sh("meshctl node update --availability pause n1");
    project.sh(nodes.releasedCommand() + " stack deploy --compose shop");
    project.sh("meshctl node update --availability active n1");
    container = runningContainer();
    seen = container + " 1";
    addRow("first");
    assertEquals(seen, see(container));
  }

  @Test
  @Order(2)
  void newProjectIsRefusedUntilTheManagerAndItsNodeAreUpgraded() {
    assertNewProjectIsRefused("early", "n1");
    nodes.upgrade("n1");
    project.sh("meshctl node update --label-add meshd.compose.project.late=data n2");
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    "true",
                    project.sh(
                        "meshctl node inspect -f '{{ne (index .Description.Engine.Labels \"meshd.log-format\") \"15\"}}' n1")));
    assertSays(project.deploy("n1", "--convert"), 1, "upgrade meshd on n2");
    assertNewProjectIsRefused("late", "n2");
  }

  @Test
  @Order(3)
  void upgradeRestartsNothingAndADeployNeedsTheConversion() {
    nodes.upgrade("n2");
    await().untilAsserted(() -> project.deploy("n1", "--convert --dry-run").orFail());
    assertSays(project.deploy("n1", ""), 1, "Swarm's life cycle", "--convert");
    assertEquals(container, runningContainer());
    assertEquals(seen, see(container));
    await().until(() -> cluster.meshctl("n1", "doctor").out(), out -> out.contains("--convert"));
  }

  @Test
  @Order(4)
  void conversionKeepsRowsNodeHostnameAndImage() {
    project.sh("docker tag store kept; docker commit -c 'ENV VERSION=2' seed store");
    project.deploy("n1", "--convert --resolve-image always").orFail();
    project.sh("docker tag kept store");
    assertNewContainerSeesTheSame();
    await()
        .until(
            () -> cluster.meshctl("n1", "doctor").out(),
            out -> !out.isEmpty() && !out.contains("--convert"));
  }

  @Test
  @Order(5)
  void crashKeepsThem() {
    addRow("second");
    String start = "docker inspect -f {{.State.StartedAt}} base";
    String before = onWorker(start);
    var _ = cluster.engine("n2", "exec", "base", "sh", "-c", "kill -9 $(cat /pid)");
    await()
        .untilAsserted(
            () -> {
              assertNotEquals(before, onWorker(start));
              assertEquals(container, runningContainer());
              assertEquals(seen, see("base"));
            });
  }

  @Test
  @Order(6)
  void containerOutlastsALongOutageAndStartsOnlyWithAManager() {
    cluster.cutPower("n2");
    await().until(() -> project.sh("meshctl node inspect -f {{.Status.State}} n2"), "down"::equals);
    cluster.stop("n1");
    cluster.start("n2");
    await()
        .untilAsserted(
            () ->
                assertSays(
                    project.run("n2", "meshctl doctor --local"), 1, "from a manager since boot"));
    assertEquals("", cluster.engine("n2", "ps", "-q").orFail());
    cluster.start("n1");
    await().untilAsserted(() -> assertEquals(seen, see("base")));
    assertEquals(container, runningContainer());
  }

  @Test
  @Order(7)
  void removalAndNewDeployKeepThem() {
    addRow("third");
    project.sh("meshctl stack rm shop");
    await()
        .until(() -> onWorker("docker ps -aqf label=com.docker.stack.namespace=shop"), ""::equals);
    await().until(() -> project.sh("meshctl network ls -qf name=shop"), ""::equals);
    project.deploy("n1", "").orFail();
    assertNewContainerSeesTheSame();
  }
}
