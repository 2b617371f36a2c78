package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.SharesCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Clients of /var/run/docker.sock find the swarm. The nodes have no systemd, so the test calls what
 * the units would; {@link DockerSocketUnitsTest} has those.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DockerSocketTest {
  private static final Path COMMAND =
      Cluster.folder().resolve("../daemon/package/root/usr/sbin/meshd-docker-socket");

  private static final String VOLUME = "-v /var/run/docker.sock:/s:ro";
  private static final String NO_SWARM = "This node is not a swarm manager";

  private final Cluster cluster = Cluster.shared(DockerSocketTest.class);

  @BeforeAll
  void image() {
    sh("docker load -q -i " + cluster.script("lib/docker-image", "curl", "curl").orFail());
  }

  @AfterAll
  void down() {
    sh(COMMAND + " disable && docker rmi curl");
    cluster.close();
  }

  private String sh(String script) {
    return cluster.sh("n1", script).strip();
  }

  private String getFromContainer(String client, String options, String path) {
    return sh(
        "%s run --rm --network none %s curl curl -sS --unix-socket /s http://d%s"
            .formatted(client, options, path));
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), text);
  }

  @Test
  void containersCreatedThroughMeshdSeeSwarm() {
    assertContains("\"Hostname\":\"n2\"", getFromContainer("docker", VOLUME, "/nodes"));
    String mount = "--mount type=bind,source=/run/docker.sock,target=/s";
    assertContains("\"Hostname\":\"n2\"", getFromContainer("docker", mount, "/nodes"));
  }

  @Test
  void meshdTakesUsualPathAndGivesItBack() {
    String docker = "env -u DOCKER_HOST docker";
    String file = sh("stat -c '%i %U %G %a' /run/docker.sock");
    sh(COMMAND + " after-docker-socket-start");
    CommandWait.await().until(() -> sh(COMMAND + " status").startsWith("enabled:"));
    assertEquals(file.split(" ", 2)[1], sh("stat -Lc '%U %G %a' /run/docker.sock"));
    // What an ssh:// context runs on the other side.
    String request =
        "printf 'GET /nodes HTTP/1.1\\r\\nHost: d\\r\\nConnection: close\\r\\n\\r\\n' | ";
    assertContains("\"Hostname\":\"n2\"", sh(request + docker + " system dial-stdio"));
    assertContains("\"Hostname\":\"n2\"", getFromContainer(docker, VOLUME, "/nodes"));
    assertContains(NO_SWARM, sh("! docker -H unix:///run/docker-engine.sock node ls 2>&1"));

    sh(COMMAND + " disable");
    assertEquals(file, sh("stat -c '%i %U %G %a' /run/docker.sock"));
    // Not by dial-stdio: a newer Engine cancels the request when its input ends.
    assertContains(NO_SWARM, sh("! " + docker + " node ls 2>&1"));
    assertContains("busybox", sh("docker images"));
  }

  @Test
  void enableChangesNothingWithoutSystemd() {
    assertContains("this needs systemd", sh("! " + COMMAND + " enable 2>&1"));
    sh("test ! -L /run/docker.sock && test ! -e /run/docker-engine.sock");
  }
}
