package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Follows "Restore onto new machines" of RECOVERY.md. The managers n1 and n2 are lost, each with a
 * Compose project, and n3 and n4 replace them.
 */
@Scenario
@LongTier
class NewMachinesTest {
  /** The page has a line for each start, so it tells restored data from an empty volume. */
  private static final String COMPOSE_FILE =
      """
      services:
        db:
          image: busybox
          init: true
          command: sh -c 'echo start >>/rows/index.html; exec httpd -f -h /rows'
          volumes: [rows:/rows]
          ports: ["%d:80"]
      volumes: {rows: {}}
      """;

  private final Cluster cluster =
      Cluster.up(NewMachinesTest.class, "--nodes", "4", "--docker", "--bare");
  private final MovedVolumes volumes = new MovedVolumes(cluster);
  private final ProjectDirectory shop = ProjectDirectory.create(cluster, "shop");
  private final ProjectDirectory wiki = ProjectDirectory.create(cluster, "wiki");

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  @Order(1)
  void oldMachinesAreBackedUpAndLost() {
    cluster.start("n1");
    cluster.sh("n1", "meshctl swarm init --advertise-addr " + Cluster.address("n1"));
    joinAsManager("n2", "n1");
    shop.write("compose.yaml", COMPOSE_FILE.formatted(8080));
    wiki.write("compose.yaml", COMPOSE_FILE.formatted(8081));
    shop.deploy("n1", "").orFail();
    wiki.deploy("n2", "").orFail();
    cluster.sh(
        "n1",
        """
        meshctl service create -q --no-resolve-image --name store --init -p 8082:80 \\
          --mount src=store,dst=/rows --constraint node.role==manager --replicas 0 \\
          busybox sh -c 'echo start >>/rows/index.html; exec httpd -f -h /rows' &&
        meshctl service move -q --no-copy store n2 && meshctl service scale store=1
        """);

    cluster.sh("n1", "meshctl swarm backup " + file("swarm.backup"));
    volumes.in("n1", "shop_rows", "tar -cf %s .".formatted(file("shop_rows")));
    volumes.in("n2", "wiki_rows", "tar -cf %s .".formatted(file("wiki_rows")));
    volumes.in("n2", "store", "tar -cf %s .".formatted(file("store")));
    cluster.cutPower("n1");
    cluster.cutPower("n2");
  }

  @Test
  @Order(2)
  void restoredManagerRunsItsProjectOnlyWithItsData() {
    cluster.start("n3");
    String restore =
        "meshctl swarm restore --advertise-addr %s %s"
            .formatted(Cluster.address("n3"), file("swarm.backup"));
    assertSays(cluster.run("n3", "sh", "-c", restore), 1, "shop_rows does not exist");

    restoreVolume("n3", "shop_rows");
    cluster.sh("n3", restore);

    awaitSecondStart(8080);
    shop.deploy("n3", "").orFail();
    awaitSecondStart(8080);
  }

  @Test
  @Order(3)
  void lostManagersProjectAndServiceContinueOnAnotherMachine() {
    await().untilAsserted(() -> cluster.sh("n3", "meshctl node rm n2"));
    joinAsManager("n4", "n3");

    cluster.sh("n3", "meshctl stack rm wiki");
    restoreVolume("n4", "wiki_rows");
    wiki.deploy("n4", "--accept-data").orFail();
    restoreVolume("n4", "store");
    cluster.sh("n3", "meshctl service move --no-copy store n4");

    awaitSecondStart(8081);
    awaitSecondStart(8082);
    await().untilAsserted(() -> cluster.sh("n3", "meshctl doctor"));
  }

  private void joinAsManager(String node, String manager) {
    cluster.start(node);
    String token = cluster.sh(manager, "meshctl swarm join-token -q manager").strip();
    cluster.sh(node, "meshctl swarm join --token %s %s".formatted(token, Cluster.address(manager)));
  }

  private void restoreVolume(String node, String volume) {
    cluster.sh(node, "docker volume create " + volume);
    volumes.in(node, volume, "tar -xf " + file(volume));
  }

  private void awaitSecondStart(int port) {
    await().untilAsserted(() -> assertEquals("start\nstart", cluster.page("n3", port).strip()));
  }

  /** The quoted path of a file that all nodes see. */
  private String file(String name) {
    return "'" + cluster.state().resolve(name) + "'";
  }
}
