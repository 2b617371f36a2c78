package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.MovedVolumes.assertRefused;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.Scenario;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** {@code volume ls} and {@code rm}, and what a node with data says before it leaves. */
@Scenario
class ClusterVolumesTest {
  private static final String LS =
      "volume ls --format {{.Name}}/{{.Node}}/{{.Status}}/{{.Services}}";

  private final Cluster cluster = Cluster.up(ClusterVolumesTest.class, "--nodes", "2", "--docker");
  private final MovedVolumes moves = new MovedVolumes(cluster);

  @AfterAll
  void down() {
    cluster.close();
  }

  private void create(String service, String node, String... volumes) {
    StringBuilder flags = new StringBuilder("--init ");
    for (String volume : volumes) {
      flags.append("--mount src=%1$s,dst=/%1$s ".formatted(volume));
    }
    moves.createOn(node, service, flags + "busybox sleep 100000");
  }

  private void awaitListed(String filter, String... rows) {
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    List.of(rows), moves.meshctl(LS + " -f " + filter).orFail().lines().toList()));
  }

  @Test
  @Order(1)
  void volumeOfAContainerIsNeverRemovedAndAnUnknownOneOnlyByForce() {
    cluster.sh("n2", "docker run -d --name own --init --network none -v mine:/m busybox sleep 999");
    cluster.sh("n2", "docker volume create");
    awaitListed("node=n2", "mine/n2/in_use/");
    assertRefused(moves.meshctl("volume rm -f mine"), "running container own");
    cluster.sh("n2", "docker stop own");
    assertRefused(moves.meshctl("volume rm -f mine"), "stopped container own");
    cluster.sh("n2", "docker rm own");

    awaitListed("status=unknown", "mine/n2/unknown/");
    assertRefused(moves.meshctl("volume rm mine"), "--force");
    assertEquals("mine", moves.meshctl("volume rm --force mine").orFail());
    assertRefused(moves.meshctl("volume rm mine"), "volume mine not found");
    assertRefused(moves.meshctl("volume ls -f status=old"), "Invalid status filter");
    assertRefused(cluster.meshctl("n2", "volume", "ls"), "not a swarm manager");
  }

  @Test
  @Order(2)
  void supersededCopyIsRemovedOnlyWhileItsSuccessorExists() {
    create("db", "n1", "rows", "wal");
    moves.meshctl("service move db n2").orFail();
    awaitListed("name=rows", "rows/n1/superseded/db", "rows/n2/in_use/db");
    assertRefused(moves.meshctl("volume rm rows"), "n1 (superseded), n2 (in_use)", "--node");
    moves.meshctl("volume rm --node n1 rows").orFail();
    assertFalse(cluster.engine("n1", "volume", "inspect", "rows").ok());

    moves.meshctl("service scale -d db=0").orFail();
    await().until(() -> cluster.sh("n2", "docker ps -q -f volume=wal"), String::isEmpty);
    assertRefused(moves.meshctl("volume rm --force rows"), "it holds service db");

    await()
        .untilAsserted(() -> cluster.sh("n2", "docker container prune -f; docker volume rm wal"));
    assertTrue(moves.meshctl("volume ls").orFail().contains("missing on the node"));
    cluster.sh("n2", "docker volume create wal");
    awaitListed("name=wal", "wal/n1/left_behind/db", "wal/n2/in_use/db");
    assertRefused(moves.meshctl("volume rm --node n1 wal"), "no longer on n2", "--force");
    moves.meshctl("volume rm --node n1 --force wal").orFail();
  }

  @Test
  @Order(3)
  void recordEndsWhetherTheVolumeIsRemovedBeforeOrAfterItsService() {
    cluster.sh("n2", "docker volume rm wal");
    moves.meshctl("service rm db").orFail();
    awaitListed("node=n2", "rows/n2/service_removed/");
    cluster.sh("n2", "docker volume rm rows");
    await()
        .until(
            () -> Files.readString(cluster.state().resolve("n1/meshd.log")),
            log -> log.lines().filter(line -> line.contains("verb=forget")).count() == 2);

    cluster.sh("n2", "docker volume create rows && docker volume create wal");
    awaitListed("node=n2", "rows/n2/unknown/", "wal/n2/unknown/");
  }

  @Test
  @Order(4)
  void nodeThatHoldsAServiceLeavesOnlyByForceAndItsRemovalWarns() {
    create("wiki", "n2", "pages");
    awaitListed("service=wiki", "pages/n2/in_use/wiki");
    String held = "the data of wiki (local volume pages)";
    assertRefused(cluster.meshctl("n2", "swarm", "leave"), "This node has " + held, "--force");
    cluster.kill("n1");
    assertRefused(cluster.meshctl("n2", "swarm", "leave"), "cannot ask a manager", held);
    cluster.start("n1");
    cluster.meshctl("n2", "swarm", "leave", "--force").orFail();

    awaitListed("node=n2", "pages/n2/in_use/wiki");
    assertTrue(moves.meshctl("volume ls").err().contains("cannot list all volumes of n2"));
    assertRefused(moves.meshctl("volume rm -f --node n2 pages"), "cannot list all volumes of n2");
    CommandResult removed = await().until(() -> moves.meshctl("node rm n2"), CommandResult::ok);
    assertTrue(removed.err().contains("WARNING: n2 has " + held), removed::toString);
    awaitListed("node=n2", "pages/n2/in_use/wiki");
  }
}
