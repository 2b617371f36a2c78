package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.MovedVolumes.assertRefused;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.docs.DocTerminal;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.Scenario;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Moves a service with its volumes between real Engines. {@code MoveRulesTest} has the rules. */
@Scenario
class ServiceMoveTest {
  private static final String FILES =
      """
      mkdir -p d/empty closed; echo one >d/f; echo two >closed/f; ln d/f hard; mkfifo fifo
      ln -s /etc/passwd absolute; ln -s ../nowhere dangling; chown -h 7:8 absolute
      head -c 3000000 /dev/urandom >random; echo >$(printf 'long%.0s' $(seq 50)); echo >é
      echo >setuid; chown 4000000:99 setuid d; chmod 4755 setuid; chmod 3770 d; chmod 500 closed
      echo >ancient; touch -d 1960-01-01 ancient; touch -d 2001-02-03 d/f d; chown 70:71 .; chmod 750 .
      """;

  private static final String LISTING =
      """
      find . ! -name ancient -printf '%p %y %m %U:%G %n %l %Ts\\n' | sort
      find . -type f | sort | xargs md5sum
      """;

  private final Cluster cluster = Cluster.up(ServiceMoveTest.class, "--docker");
  private final MovedVolumes moves = new MovedVolumes(cluster);

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  @Order(1)
  void refusesWhatTheEnginesShowBeforeAnythingStops() {
    cluster.sh("n2", "docker volume create --label owner=shop rows");
    moves.createOn(
        "n2",
        "store",
        "--init --mount src=rows,dst=/rows --mount src=wal,dst=/wal busybox sleep 100000");
    moves.in("n2", "rows", FILES);
    String task = moves.meshctl("service ps -q store").orFail();

    cluster.sh("n3", "docker volume create wal");
    assertRefused(moves.meshctl("service move store n3"), "n3 has a volume wal already");
    cluster.sh("n3", "docker volume rm wal");

    cluster.sh("n2", "docker run -d --name backup --network none -v rows:/r:ro busybox sleep 999");
    assertRefused(
        moves.meshctl("service move store n3"), "container backup uses volume rows on n2");
    cluster.sh("n2", "docker rm -f backup");

    assertEquals(task, moves.meshctl("service ps -q -f desired-state=running store").orFail());
  }

  @Test
  @Order(2)
  void sourceServesOnlyTheMovesVolumesAndOnlyToItsTarget() throws InterruptedException {
    cluster.sh("n2", "docker volume create private");
    MovedVolumes.kill(moves.startMove("store", "rows", "n2", "n3"));

    assertEquals("", moves.nodeOf("store"));
    String id = moveId();
    assertEquals("200", fetch("n3", id, "wal"));
    assertEquals("403", fetch("n3", id, "private"));
    assertEquals("403", fetch("n3", "other", "wal"));
    assertEquals("403", fetch("n1", id, "wal"));
  }

  @Test
  @Order(3)
  void cancelEndsTheCopyAndRemovesIt() throws InterruptedException {
    Process copying = moves.startMove("store", "rows", "n2", "n3");
    String id = moveId();

    assertEquals("", moves.meshctl("service move --cancel store").err());

    assertEquals(1, copying.waitFor());
    assertEquals("n2", moves.nodeOf("store"));
    assertEquals("", cluster.sh("n3", "docker volume ls -q"));
    assertEquals("403", fetch("n3", id, "wal"));
    moves.awaitNoHelpers("n2", "n3");
  }

  @Test
  @Order(4)
  void concurrentRepeatsFinishAnInterruptedMove() throws InterruptedException {
    Process copying = moves.startMove("store", "rows", "n2", "n3");
    cluster.kill("n3");
    assertEquals(1, copying.waitFor());
    cluster.start("n3");
    moves.awaitReady("n3");
    moves.in("n2", "rows", "rm zz");
    String listing = moves.in("n2", "rows", LISTING);

    CompletableFuture<CommandResult> other =
        CompletableFuture.supplyAsync(
            () -> cluster.meshctl("n1", "service", "move", "store", "n3"),
            Thread::startVirtualThread);
    List<CommandResult> both = List.of(moves.meshctl("service move store.1 n3"), other.join());

    String last = "store.1 is on n3 now. The old copy stays on n2; remove it there with `";
    assertTrue(both.stream().anyMatch(one -> one.ok() && one.out().contains(last)), both::toString);
    assertEquals("n3", moves.nodeOf("store"));
    assertEquals(listing, moves.in("n3", "rows", LISTING));
    assertEquals(listing, moves.in("n2", "rows", LISTING));
    assertEquals("shop", cluster.sh("n3", "docker volume inspect -f '{{.Labels.owner}}' rows"));
    moves.awaitNoHelpers("n2", "n3");
    assertAudited("n1", "verb=move kind=service name=store");
    assertAudited("n2", "verb=send kind=volume name=rows");
    assertAudited("n3", "verb=receive kind=volume name=\"rows,wal\"");
  }

  @Test
  @Order(5)
  void refusalNamesTheCommandThatRemovesAnOldCopy() {
    for (String volume : List.of("rows", "wal")) {
      CommandResult refused = moves.meshctl("service move store n2");
      assertRefused(refused, "n2 has a volume " + volume);
      cluster.sh("n2", refused.err().split("`", -1)[1]);
      assertFalse(cluster.engine("n2", "volume", "inspect", volume).ok());
    }
  }

  @Test
  @Order(6)
  void recipesMoveAVolumeAndADirectory() {
    DocTerminal terminal = new DocTerminal(cluster, cluster.state());
    terminal.type("docs/reference/RECIPES.md", "n1# meshctl service move store n1");
    assertEquals(
        "one", cluster.sh("n1", "docker exec $(docker ps -q -f volume=rows) cat /rows/hard"));

    for (String node : List.of("n1", "n2")) {
      Path own = cluster.state().resolve(node).resolve("srv");
      cluster.sh(node, "mkdir '%1$s' && mount --bind '%1$s' /srv".formatted(own));
    }
    cluster.sh("n2", "mkdir /srv/wiki && echo hello >/srv/wiki/page");
    moves.createOn(
        "n2", "wiki", "--init --mount type=bind,src=/srv/wiki,dst=/w busybox sleep 100000");
    terminal.type("docs/reference/RECIPES.md", "n1# meshctl service scale wiki=0");
    assertEquals("hello", cluster.sh("n1", "docker exec $(docker ps -q -f name=wiki) cat /w/page"));
  }

  private String moveId() {
    return cluster.sh("n3", "docker volume inspect -f '{{index .Labels \"meshd.move\"}}' rows");
  }

  /** The status with which n2 responds to a node that asks for a volume. */
  private String fetch(String node, String moveId, String volume) {
    String version =
        cluster.sh(
            "n1",
            "curl -fsS --unix-socket /run/meshd/meshd.sock http://meshd/mesh/v1/state | jq .Version");
    byte[] request =
        "{\"moveId\":\"%s\",\"volumes\":[\"%s\"],\"version\":%s}"
            .formatted(moveId, volume, version)
            .getBytes(StandardCharsets.UTF_8);
    return cluster.sh(
        node,
        "curl -sk -o /dev/null -w '%%{http_code}' --cert /var/lib/meshd/node.pem 'https://%s:2377/mesh/v1/local/volumes/send?ask=%s'"
            .formatted(
                Cluster.address("n2"),
                Base64.getUrlEncoder().withoutPadding().encodeToString(request)));
  }

  private void assertAudited(String node, String text) {
    await()
        .until(
            () -> Files.readString(cluster.state().resolve(node).resolve("meshd.log")),
            log -> log.contains(text));
  }
}
