package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ForwardedPorts;
import io.meshd.testcluster.harness.Scenario;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * An operator deploys, inspects and changes a stack of containers from one manager. The daemon's
 * {@code StackDeployTest}, {@code StackUpdateTest} and {@code StartOrderTest} have the other
 * verdicts of a deploy.
 */
@Scenario
class OneTerminalTest {
  private static final String STACK =
      """
      version: "3.8"
      configs:
        page: {file: page, labels: {io.meshd.replaceable: "true"}}
      secrets:
        key: {file: page, labels: {io.meshd.replaceable: "true"}}
      services:
        web:
          image: busybox
          init: true
          command: sh -c '! grep -q broken /page && exec httpd -f'
          configs: [page]
          secrets: [key]
          healthcheck: {test: "true", interval: 2s}
          deploy:
            labels: {io.meshd.wait-for: db}
            resources: {limits: {memory: 64M}}
            placement: {constraints: [node.hostname == n3]}
            update_config: {failure_action: rollback, monitor: 1s}
            rollback_config: {monitor: 1s}
        db:
          image: busybox
          init: true
          command: sleep 100000
          healthcheck: {test: "test -e /ready", interval: 2s, retries: 1000}
          deploy: {placement: {constraints: [node.hostname == n2]}}
        once:
          image: busybox
          command: "true"
          configs: [page]
          deploy: {restart_policy: {condition: none}}
        unused: {image: busybox, deploy: {replicas: 0, labels: {env: "${PREFIX}${MALLOC_ARENA_MAX}"}}}
      """;

  private final Cluster cluster =
      Cluster.up(OneTerminalTest.class, "--nodes", "3", "--managers", "3", "--docker");

  @AfterAll
  void down() {
    cluster.close();
  }

  private CommandResult shell(String script) {
    return cluster.run("n1", "bash", "-c", "set -eo pipefail; cd /run\n" + script);
  }

  private String sh(String script) {
    return shell(script).orFail().strip();
  }

  private String meshctl(String line) {
    return cluster.meshctl("n1", line.split(" ", -1)).orFail().strip();
  }

  private CommandResult deploy(String page, String flags) {
    return shell(
        "echo %s >page; meshctl stack deploy --resolve-image never -c stack.yml %s s"
            .formatted(page, flags));
  }

  private static void assertFails(String cause, CommandResult result) {
    assertTrue(result.exitCode() == 1 && result.err().contains(cause), result.toString());
  }

  @Test
  @Order(1)
  void serviceWaitsForHealthyDatabase() {
    sh("cat >stack.yml <<'END'\n" + STACK + "END");
    assertFails("has not converged after 1s", deploy("one", "--timeout 1s"));
    await()
        .until(
            () ->
                meshctl("service ps --no-trunc s_web")
                    .contains("waiting for service s_db to be healthy"));

    await().untilAsserted(() -> meshctl("exec s_db touch /ready"));

    sh(
        "env -u MALLOC_ARENA_MAX PREFIX=own meshctl stack deploy --resolve-image never -c - s <stack.yml");
    assertEquals("own", meshctl("service inspect -f {{.Spec.Labels.env}} s_unused"));
    assertEquals(
        "s 4", sh("DOCKER_CONTEXT=other meshctl stack ls --format '{{.Name}} {{.Services}}'"));
    assertEquals(1, meshctl("service ps -q s_web").lines().count());

    String dialect =
        "echo 'services: {a: {image: a, profiles: [b]}}' | meshctl stack deploy -c - t";
    assertFails("deploy it with --compose", shell(dialect));
    CommandResult missing = shell("meshctl stack deploy -c missing.yml t");
    assertFails("missing.yml", missing);
    assertFalse(missing.err().contains("--compose"), missing.err());
  }

  @Test
  @Order(2)
  void execWorksInContainersAndProcessesOfOtherNodes() {
    meshctl(
        "service create -d --name other --runtime process --config s_page --constraint node.hostname==n2 sleep 100000");
    await().untilAsserted(() -> meshctl("exec other true"));
    for (String task : List.of("s_web.1", "other")) {
      CommandResult result =
          cluster.meshctlReading(
              "in\n", "n1", "exec", "-i", task, "sh", "-c", "cat; echo err >&2; exit 7");
      assertEquals(
          List.of(7, "in", "err"),
          List.of(result.exitCode(), result.out().strip(), result.err().strip()));
      sh("seq 500000 | meshctl exec -i " + task + " cat | cmp - <(seq 500000)");
      // Each side waits for the other's step.
      sh(
          """
          rm -f terminal; : >typescript
          (until grep -q ready typescript; do sleep 0.1; done; stty -F $(cat terminal) rows 41 cols 101) &
          export INSIDE='for size in "33 99" "41 101"; do
                until [ "$(stty size)" = "$size" ]; do sleep 0.1; done; echo ready; done'
          timeout 120 script -qefc 'tty >terminal; stty rows 33 cols 99; meshctl exec -t %s sh -c "$INSIDE"'
          """
              .formatted(task));
    }
    assertFails("s_unused has no running task", cluster.meshctl("n1", "exec", "s_unused", "true"));
    assertFails("No such container: nobody", cluster.meshctl("n1", "exec", "nobody", "true"));
    String audit = sh("grep verb=exec '" + cluster.state().resolve("n3/meshd.log") + "'");
    assertTrue(
        audit.contains("name=s_web.1.") && audit.contains("uid=0") && !audit.contains("exit 7"),
        audit);
  }

  @Test
  @Order(3)
  void statsShowTasksOfAllNodes() {
    // n2 does not lead.
    String stats =
        "service stats --no-stream --format {{.Name}},{{.Node}},{{.CPUPerc}},{{.MemUsage}} s_web other";
    boolean accounted =
        cluster.engine("n3", "info", "-f", "{{.MemoryLimit}}").orFail().contains("true");
    await()
        .untilAsserted(
            () ->
                assertLinesMatch(
                    List.of(
                        "other.1,n2,[0-9.]+%,[1-9].* / .*",
                        "s_web.1,n3,[0-9.]+%," + (accounted ? "[1-9].* / 64MiB" : "--")),
                    cluster.meshctl("n2", stats.split(" ", -1)).orFail().lines().toList()));
  }

  @Test
  @Order(4)
  void changedFileUpdatesTheStackAndRollbackGetsOldContent() {
    deploy("two", "").orFail();
    assertEquals("two\ntwo", meshctl("exec s_web cat /page /run/secrets/key"));
    assertEquals("s_page", meshctl("config ls --format {{.Name}}"));
    String kept =
        meshctl(
            "service inspect -f {{range.Spec.TaskTemplate.ContainerSpec.Configs}}{{.ConfigID}}{{end}} other");
    assertTrue(meshctl("config inspect --pretty " + kept).endsWith("one"));

    assertFails("non-zero exit (1)", deploy("broken", ""));
    assertEquals("two", meshctl("exec s_web cat /page"));
  }

  private void assertEndsCommand(String node, String task, String error, Runnable fault)
      throws Exception {
    Path output = cluster.state().resolve("exec-" + node);
    Process exec =
        cluster.background(
            output, node, "meshctl", "exec", task, "sh", "-c", "echo started; sleep 777");
    await().until(() -> Files.readString(output).contains("started"));
    fault.run();
    assertEquals(1, exec.waitFor());
    assertTrue(Files.readString(output).contains(error), Files.readString(output));
  }

  @Test
  @Order(5)
  void demotionEndsTheCommand() throws Exception {
    String error = "node n3 is not a manager of this swarm any more";
    sh("meshctl exec -d s_db nc -l -p 7000 -e sh -c 'echo hello; exec cat'");
    await().until(() -> meshctl("exec s_db netstat -tln").contains(":7000"));
    try (var forwarded =
        ForwardedPorts.start(cluster, "n3", "exec meshctl port-forward s_db 7000")) {
      Path received = cluster.state().resolve("received");
      Process client = cluster.background(received, "n3", "socat", "-u", "TCP:127.0.0.1:7000", "-");
      await().until(() -> Files.size(received) > 0);

      assertEndsCommand("n3", "s_db", error, () -> meshctl("node demote n3"));

      forwarded.awaitOutput(error);
      await().until(() -> !client.isAlive());
    }
    await().untilAsserted(() -> assertFalse(meshctl("exec s_db ps").contains("sleep 777")));
  }

  @Test
  @Order(6)
  void lostNodeEndsTheCommandAndIsNamedByStats() throws Exception {
    await().untilAsserted(() -> meshctl("exec s_web true"));
    assertEndsCommand("n1", "s_web", "was lost", () -> cluster.cutNetwork("n3"));
    CommandResult stats = cluster.meshctl("n1", "service", "stats", "--no-stream");
    assertTrue(
        stats.orFail().contains("s_db.1") && stats.err().contains("node n3"), stats.toString());
    cluster.healNetwork("n3");
  }

  @Test
  @Order(7)
  void stackIsRemovedDespiteSupersededVersions() {
    await()
        .untilAsserted(
            () ->
                assertFails(
                    "in use by the following services: other, s_web",
                    shell("meshctl config rm s_page")));
    meshctl("service update -d --config-rm s_page other");
    sh("meshctl stack rm s");
    assertEquals("", meshctl("config ls -q") + meshctl("secret ls -q"));
  }

  @Test
  @Order(8)
  void startFirstDoesNotWaitForAStoppingWriter() {
    // As process 1, sleep ignores its stop signal.
    meshctl(
        "service create -d --name slow --no-resolve-image --constraint node.hostname==n3 --mount dst=/data,src=data --update-order start-first --stop-grace-period 1h busybox sleep 100000");
    for (int tasks : List.of(1, 2, 3)) {
      await()
          .untilAsserted(
              () ->
                  assertEquals(
                      tasks,
                      meshctl("service ps --format {{.CurrentState}} slow")
                          .lines()
                          .filter(state -> state.startsWith("Running"))
                          .count()));
      await()
          .until(() -> meshctl("service ps -q -f desired-state=running slow").lines().count() == 1);
      meshctl(tasks < 3 ? "service update -d --no-resolve-image --force slow" : "service rm slow");
    }
  }

  @Test
  @Order(9)
  void nodeWithoutLeaderRefusesCommands() {
    meshctl(
        "service update -d --constraint-rm node.hostname==n2 --constraint-add node.hostname==n3 other");
    await()
        .until(
            () ->
                meshctl(
                        "service ps -f desired-state=running --format {{.Node}}{{.CurrentState}} other")
                    .startsWith("n3Running"));
    await().untilAsserted(() -> meshctl("exec other true"));

    cluster.kill("n2");

    await()
        .untilAsserted(
            () -> assertFails("follows no leader", cluster.meshctl("n1", "exec", "other", "true")));
  }
}
