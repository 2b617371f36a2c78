package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * {@code meshd-docker-socket} with the package, systemd and Docker's own units, and a Traefik that
 * {@code docker run} starts. Needs micromamba, which installs Traefik from conda-forge.
 */
@LongTier
@Scenario
@Tag("package")
class DockerSocketUnitsTest {
  private static final String ENABLE = "meshd-docker-socket enable";
  private static final String NODES = "docker node ls --format '{{.Hostname}}'";
  private static final String DOCKERD = "systemctl show --value -p MainPID docker";

  private final Cluster cluster = Cluster.up(DockerSocketUnitsTest.class, "--nodes", "1", "--bare");
  private String traefik;

  @BeforeAll
  void install() throws IOException {
    traefik = cluster.script("lib/conda-unpack", "traefik=3").orFail() + "/bin/traefik";
    cluster.script("lib/machine", "up", "m").orFail();
    copy(cluster.script("../daemon/package/assemble"), "meshd.deb");
    copy(cluster.script("lib/docker-image", "traefik", traefik), "traefik.tar");
    run("systemctl unmask docker containerd && systemctl start docker");
    run("docker load -i /root/traefik.tar && dpkg -i /root/meshd.deb");
    run("useradd -G docker alice && useradd bob");
    run("meshctl swarm init --advertise-addr 192.0.2.10");
    run("meshctl network create --attachable web");
  }

  private void copy(CommandResult made, String name) throws IOException {
    Path file = Path.of(made.orFail().lines().findFirst().orElseThrow());
    Files.copy(file, cluster.state().resolve("machine-m/root/root").resolve(name));
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private CommandResult tryRun(String script) {
    return cluster.script("lib/machine", "exec", "m", "sh", "-c", script);
  }

  private String run(String script) {
    return tryRun(script).orFail().strip();
  }

  private void assertDisabled() {
    assertEquals("socket root docker 660", run("stat -c '%F %U %G %a' /run/docker.sock"));
    assertEquals(
        "",
        run("find /run /etc/systemd -name docker-engine.sock -o -name 'meshd-docker[.-]sock*'"));
    assertEquals("inactive", run("docker info -f '{{.Swarm.LocalNodeState}}'"));
  }

  private void assertRefused(String setUp, String reason, String tearDown) {
    run(setUp);
    CommandResult refused = tryRun(ENABLE);
    run(tearDown);
    assertTrue(!refused.ok() && refused.err().contains(reason), refused.toString());
    assertDisabled();
  }

  @Test
  @Order(1)
  void unsupportedSetupsAreLeftUnchanged() {
    assertRefused("chmod 600 /run/docker.sock", "with mode 660", "chmod 660 /run/docker.sock");
    assertRefused("systemctl stop meshd", "meshd.service is not active", "systemctl start meshd");
  }

  @Test
  @Order(2)
  void enableKeepsDockerdAndAccess() {
    String dockerd = run(DOCKERD);
    run("docker run -d --name old --init -v /var/run/docker.sock:/s traefik sleep 1000");
    String said = run(ENABLE);
    assertTrue(said.startsWith("enabled:") && said.endsWith("docker restart old"), said);
    run(ENABLE + " && docker rm -f old");
    assertEquals(dockerd, run(DOCKERD));
    assertEquals("machine", run("runuser -u alice -- env HOME=/ " + NODES));
    assertFalse(tryRun("runuser -u bob -- docker ps").ok());
    assertFalse(tryRun("runuser -u bob -- docker -H unix:///run/docker-engine.sock ps").ok());
    assertFalse(tryRun("runuser -u alice -- meshctl node ls").ok());
  }

  /** Creates a service, and waits until Traefik has found it. */
  private void awaitRouteTo(String name) {
    run(
        ("docker service create -d --no-resolve-image --name %1$s --network web --init"
                + " --label 'traefik.http.routers.%1$s.rule=Host(`%1$s`)'"
                + " --label traefik.http.services.%1$s.loadbalancer.server.port=80"
                + " $(docker images -q --no-trunc traefik)"
                + " sh -c 'echo %1$s > /tmp/index.html; exec httpd -f -p 80 -h /tmp'")
            .formatted(name));
    String get =
        "docker exec proxy timeout 5 wget -qO- --header 'Host: " + name + "' http://127.0.0.1/";
    CommandWait.await("Traefik routes to " + name)
        .untilAsserted(() -> assertEquals(name, run(get)));
    run("docker service rm " + name);
  }

  @Test
  @Order(3)
  void traefikFindsServicesAcrossRestartOfMeshd() {
    run(
        "docker run -d --name proxy --restart always --network web"
            + " -v /var/run/docker.sock:/var/run/docker.sock:ro traefik "
            + traefik
            + " --entrypoints.web.address=:80 --providers.swarm.refreshSeconds=1");
    awaitRouteTo("first");
    assertEquals("machine", run("systemctl --no-block restart meshd && " + NODES));
    run("systemctl restart meshd");
    awaitRouteTo("second");
  }

  @Test
  @Order(4)
  void stoppedMeshdLeavesEngineAtUsualPath() {
    run("systemctl stop meshd");
    assertEquals("proxy", run("timeout 60 docker ps -f name=proxy --format '{{.Names}}'"));
    run("systemctl start meshd");
    assertEquals("machine", run(NODES));
  }

  /** An upgrade of Docker restarts the service, or the socket too. */
  @Test
  @Order(5)
  void survivesRestartsOfDockersUnits() {
    run("systemctl daemon-reload && systemctl restart docker");
    assertEquals("machine", run(NODES));
    run("systemctl reset-failed && systemctl restart docker.socket docker");
    awaitRouteTo("third");
  }

  @Test
  @Order(6)
  void stoppedDockerdStaysStopped() {
    run("systemctl stop docker");
    assertFalse(tryRun("docker images").ok());
    assertFalse(tryRun("systemctl is-active docker").ok());
    run("systemctl reset-failed && systemctl start docker && docker rm -f proxy");
  }

  @Test
  @Order(7)
  void disableWorksWithoutMeshdAndRemovalDisables() {
    String dockerd = run(DOCKERD);
    run("systemctl stop meshd && meshd-docker-socket disable");
    assertDisabled();
    run("systemctl start meshd && " + ENABLE + " && dpkg -r meshd");
    assertDisabled();
    assertEquals(dockerd, run(DOCKERD));
    run("systemctl reset-failed && systemctl restart docker");
    assertDisabled();
  }
}
