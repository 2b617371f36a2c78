package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * What meshd itself does and reports while a plain service keeps its container: secrets, logs,
 * {@code service ps} and doctor. {@link ComposeOracleTest} compares the rest with Compose.
 */
@Scenario
class ComposeContainersTest {
  private static final String PROJECT =
      """
      x-common: &common
        image: busybox
        init: true
        secrets: [word]
      services:
        web:
          <<: *common
          container_name: web
          restart: always
          stop_signal: SIGTERM
          ports: ["8080:80"]
          command: [sh, -c, 'trap "" HUP; echo run >>/runs; echo run $$(wc -l </runs); cp /runs /tmp/index.html; exec httpd -f -h /tmp']
        plain:
          <<: *common
          container_name: plain
          command: sleep 100000
        once:
          <<: *common
          container_name: once
          command: [sh, -c, 'test -s /run/secrets/word && echo done']
      secrets: {word: {environment: WORD}}
      """;

  private static final String SECRET = "kept-off-the-disk";

  private final Cluster cluster =
      Cluster.up(ComposeContainersTest.class, "--docker", "--nodes", "1");
  private final ProjectDirectory project = ProjectDirectory.create(cluster, "shop");
  private String identity = "";
  private int runs = 1;

  @AfterAll
  void down() {
    cluster.close();
  }

  /** The tasks, the containers and the server's addresses. */
  private String identity() {
    return project.sh(
        """
        meshctl stack ps -q shop | sort; docker inspect -f {{.Id}} web plain once
        docker exec web hostname -i
        """);
  }

  private void awaitNextRun() {
    runs++;
    cluster.sh("client", "ip neigh flush all"); // a rebooted node has another MAC address
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    runs, cluster.sh("client", "curl -fsm2 10.99.0.1:8080").lines().count()));
    assertEquals(SECRET, project.sh("docker exec web cat /run/secrets/word"));
    assertEquals(identity, identity());
  }

  private boolean isOnDisk(String text) {
    String disk = cluster.state().resolve("n1").toString();
    return Cluster.runToEnd(new ProcessBuilder("grep", "-rqsD", "skip", text, disk)).ok();
  }

  private void awaitSays(String script, int exitCode, String... texts) {
    await().untilAsserted(() -> assertSays(project.run("n1", script), exitCode, texts));
  }

  private void awaitOneShotRuns(int count) {
    await().untilAsserted(() -> assertEquals("" + count, project.sh("docker logs once | wc -l")));
    awaitSays("meshctl service ps shop_once", 0, "Complete");
  }

  @Test
  @Order(1)
  void crashedContainerStartsAgainAndItsLogIsFollowed() throws Exception {
    project.write("compose.yaml", PROJECT);
    project.write(".env", "WORD=" + SECRET);
    project.deploy("n1", "").orFail();
    identity = identity();
    Path log = project.path().resolve("followed");
    Process follower =
        cluster.background(log, "n1", "meshctl", "service", "logs", "-f", "--raw", "shop_web");
    try {
      await().until(() -> Files.readAllLines(log), List.of("run 1")::equals);
      // A reload does not count as a stop.
      project.sh("docker kill -s HUP web");
      for (int crash = 0; crash < 2; crash++) {
        project.sh("kill -9 $(docker inspect -f {{.State.Pid}} web)");
        awaitNextRun();
      }
      await().until(() -> Files.readAllLines(log), List.of("run 1", "run 2", "run 3")::equals);
    } finally {
      follower.destroy();
    }
    awaitSays("meshctl service ps --no-trunc shop_web", 0, "restarted 2 times", "exit (137)");
    assertEquals("no", project.sh("docker inspect -f {{.HostConfig.RestartPolicy.Name}} web"));
  }

  @Test
  @Order(2)
  void stoppedContainerWaitsForDockerStartOrADeploy() {
    project.sh("docker stop web");
    awaitSays("meshctl doctor", 1, "stopped by docker stop", "stays stopped until", "docker start");
    cluster.stop("n1");
    cluster.start("n1");
    awaitSays("meshctl service scale shop_web=1", 1, "stays stopped");
    project.sh("docker start web");
    awaitNextRun();
    project.sh("docker restart web");
    awaitNextRun();

    project.sh("docker start once");
    awaitOneShotRuns(2);
    project.sh("docker kill web");
    awaitSays("meshctl service ps shop_web", 0, "stopped by docker");
    project.deploy("n1", "").orFail();
    awaitNextRun();
    awaitOneShotRuns(3);
  }

  @Test
  @Order(3)
  void rebootStartsWhatRanAndRestoresTheSecretsOfTheRest() {
    project.sh(
        "docker run -d --name side --restart always --network container:web busybox sleep 999");
    cluster.cutPower("n1");
    assertEquals(List.of(true, false), List.of(isOnDisk("shop_web"), isOnDisk(SECRET)));
    cluster.start("n1");
    awaitNextRun();
    awaitSays("docker exec side wget -qO- 127.0.0.1", 0, "run");
    awaitSays("docker exec plain cat /run/secrets/word", 0, SECRET);
    awaitOneShotRuns(3);

    // A restart of meshd alone leaves a stopped sidecar stopped.
    project.sh("docker stop -t 0 side");
    cluster.stop("n1");
    cluster.start("n1");
    await().untilAsserted(() -> project.sh("docker start once"));
    awaitOneShotRuns(4);
    assertEquals("exited", project.sh("docker inspect -f {{.State.Status}} side"));
    project.sh("docker rm side");
  }

  @Test
  @Order(4)
  void stoppedStackKeepsItsContainersThroughADrainAndAReboot() {
    project.sh("meshctl stack stop shop");
    assertEquals("", project.sh("docker ps -q"));
    project.sh("docker start plain");
    await().untilAsserted(() -> assertEquals("", project.sh("docker ps -q")));
    awaitSays("meshctl doctor", 0, "stack shop has stopped services");

    project.sh("meshctl node drain --force n1");
    cluster.cutPower("n1");
    cluster.start("n1");
    awaitSays("meshctl node update --availability active n1", 0);
    project.sh("meshctl stack start shop plain");
    assertEquals("plain", project.sh("docker ps --format {{.Names}}"));
    project.sh("meshctl stack start --detach shop");
    awaitNextRun();
    awaitOneShotRuns(5);
  }

  @Test
  @Order(5)
  @LongTier
  void restartOfDockerdStartsWhatRanAndNothingElse() {
    project.sh("docker stop plain");
    awaitSays("meshctl service ps shop_plain", 0, "stopped by docker");
    cluster.script("stop", "--docker", "n1").orFail();
    awaitSays("meshctl service ls --filter name=shop_web", 0, "0/1");
    cluster.script("start", "--docker", "n1").orFail();
    awaitNextRun();
    assertEquals("web", project.sh("docker ps --format {{.Names}}"));
    project.sh("docker start plain");
  }

  @Test
  @Order(6)
  @LongTier
  void exitsWhileMeshdIsStoppedKeepTheirCause() {
    cluster.stop("n1");
    project.sh(
        "kill -9 " + cluster.engine("n1", "inspect", "-f", "{{.State.Pid}}", "web").orFail());
    cluster.engine("n1", "stop", "plain").orFail();
    cluster.start("n1");
    awaitNextRun();
    awaitSays("meshctl service ps shop_plain", 0, "stopped by docker");
    project.sh("docker start plain");

    // The Engine keeps 256 events. On a real node, health checks soon displace those of a stop.
    cluster.stop("n1");
    cluster.engine("n1", "stop", "web").orFail();
    project.sh(
        "for i in $(seq 260); do curl -fsX POST --unix-socket /run/docker.sock"
            + " 'http://engine/images/busybox/tag?repo=filler'; done");
    cluster.start("n1");
    awaitSays("meshctl service ps --no-trunc shop_web", 0, "perhaps by docker stop");
    project.sh("docker start web");
    awaitNextRun();
  }

  @Test
  @Order(7)
  @LongTier
  void shutdownOfTheMachineCountsAsNoStop() {
    project.sh("meshd --stop-tasks");
    awaitSays("meshctl service ps --no-trunc shop_web", 0, "stopped by the node's shutdown");
    assertEquals("", project.sh("docker ps -q"));
    cluster.cutPower("n1");
    cluster.start("n1");
    awaitNextRun();
    awaitSays("docker exec plain cat /run/secrets/word", 0, SECRET);
  }

  @Test
  @Order(8)
  @LongTier
  void exitBesideAStoppedEngineWithLiveRestoreFollowsThePolicy() {
    project.sh(
        "mkdir -p /etc/docker; echo '{\"live-restore\": true}' >/etc/docker/daemon.json; kill -HUP $(cat /run/docker.pid)");
    awaitSays("docker info -f {{.LiveRestoreEnabled}}", 0, "true");
    String pids = project.sh("docker inspect -f {{.State.Pid}} web plain | xargs");
    cluster.script("stop", "--docker", "n1").orFail();
    project.sh("kill -9 " + pids);
    cluster.script("start", "--docker", "n1").orFail();
    awaitNextRun();
    awaitSays("meshctl service ps shop_plain", 0, "Failed", "non-zero exit");
  }

  @Test
  @Order(9)
  void removedContainerComesBackOnlyWithAStartOrADeploy() {
    project.sh("docker rm -f web once");
    awaitSays("meshctl doctor", 1, "No such container: shop_web");
    assertEquals("1", project.sh("meshctl service ps -q shop_web | wc -l"));
    awaitSays("meshctl service ps --no-trunc shop_once", 0, "No such container");
    project.sh("meshctl stack start --detach shop once");
    awaitOneShotRuns(1);
    project.deploy("n1", "-d").orFail();
    awaitSays("docker exec web cat /run/secrets/word", 0, SECRET);
    awaitOneShotRuns(2);
  }

  @Test
  @Order(10)
  @LongTier
  void crashLoopIsReportedAndItsStackCanBeRemoved() {
    project.write(
        "loop.yaml", "services: {app: {image: busybox, restart: always, command: 'false'}}");
    assertSays(
        project.run("n1", "meshctl stack deploy --compose --timeout 7s -c loop.yaml loop"),
        1,
        "non-zero exit (1)");
    awaitSays("meshctl doctor", 1, "service loop_app: tasks keep failing");
    assertEquals("1", project.sh("docker ps -aqf name=loop_app | wc -l"));
    project.sh("meshctl stack stop loop");
    assertSays(project.run("n1", "meshctl service ps loop_app"), 0, "Shutdown");
    project.sh("meshctl stack rm loop");
    await().untilAsserted(() -> assertEquals("", project.sh("docker ps -aqf name=loop_app")));
  }

  @Test
  @Order(11)
  void serverBindsToItsNameAndAClientThatResolvedItOnceReachesEveryContainer() {
    String file =
        """
        services:
          app:
            image: busybox
            init: true
            container_name: app
            command: [sh, -c, 'echo %s >/tmp/index.html; exec httpd -f -p "$$(eval "$$AT"):80" -h /tmp']
            environment: {AT: "%s"}
            deploy: {%s}
          proxy: {image: busybox, init: true, container_name: proxy, command: sleep 100000}
        """;
    String deploy = "meshctl stack deploy --compose --detach -c site.yaml site";
    project.write("site.yaml", file.formatted("first", "echo 0.0.0.0", "endpoint_mode: vip"));
    project.sh(deploy);
    String get = "docker exec proxy timeout 2 wget -qO- http://";
    awaitSays(get + "app", 0, "first");
    String lookup = "nslookup -type=a app. | sed -n '/^Name/,/^Address/s/Address: //p'";
    String address = project.sh("docker exec proxy " + lookup);

    // Without a restart policy, the server has one attempt to bind.
    for (String run : List.of("second", "third")) {
      project.write("site.yaml", file.formatted(run, lookup, ""));
      project.sh(deploy);
      awaitSays(get + address, 0, run);
    }
    project.sh("meshctl service scale site_app=0; meshctl service scale --detach site_app=1");
    awaitSays(get + address, 0, "third");
    project.sh("docker stop app");
    awaitSays(get + "app", 1, "bad address");
    project.sh("docker start app");
    awaitSays(get + "app", 0, "third");
  }
}
