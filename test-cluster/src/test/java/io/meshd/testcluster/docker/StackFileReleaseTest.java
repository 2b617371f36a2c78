package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.peer.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** {@code meshctl stack deploy} with Docker's real stack client as the reader of its file. */
@Tag("newest-clients")
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StackFileReleaseTest {
  private static final String FILE =
      """
      version: "3.8"
      services:
        migrate:
          image: process
          command: ["${MIGRATE:-true}"]
          deploy: {mode: replicated-job, restart_policy: {condition: none}}
        api:
          image: process
          command: [sh, -c, "${API:-exec} busybox httpd -f -p 80 -h /run/secrets"]
          environment: {VERSION: "$VERSION"}
          secrets: [{source: key, target: index.html}]
          ports: ["8095:80"]
          networks: {front: {aliases: [www]}}
          stop_signal: SIGKILL
          deploy:
            labels: {io.meshd.wait-for: "$AWAITED", io.meshd.port.8095.allow: 10.99.0.0/24}
            update_config: {order: start-first}
        worker:
          image: process
          command: [sleep, "1000000"]
          environment: {VERSION: "$VERSION"}
          configs: [{source: settings, target: /run/settings}]
          deploy: {labels: {io.meshd.wait-for: "$AWAITED"}}
      networks: {front: {}}
      secrets: {key: {file: key, labels: {io.meshd.replaceable: "true"}}}
      configs: {settings: {file: stack.yml}}
      """;
  private static final String DEPLOY = "stack deploy --resolve-image never -c stack.yml ";

  private final Cluster cluster = Cluster.shared(StackFileReleaseTest.class);

  @BeforeAll
  void writeFiles() throws IOException {
    cluster.sh("n1", "mkdir -p /run/release");
    Files.writeString(
        cluster.inside("n1", "/run/release/stack.yml"), FILE.replace("$AWAITED", "migrate"));
    Files.writeString(
        cluster.inside("n1", "/run/release/plain.yml"),
        FILE.replace("io.meshd.wait-for: \"$AWAITED\"", "team: shop"));
  }

  @AfterAll
  void down() {
    cluster.sh("n1", "rm -r /run/release");
    cluster.close();
  }

  @Test
  void sendsTheSpecsOfDockerStackDeploy() {
    String deploy = DEPLOY.replace("stack.yml", "plain.yml") + "same";
    String specs = "meshctl service inspect -f '{{json .Spec}}' same_migrate same_api same_worker";
    run("echo one >key; VERSION=1 docker -H unix:///run/meshd/meshd.sock " + deploy).orFail();
    String ofDocker = run(specs).orFail();

    String said = run("VERSION=1 meshctl " + deploy).orFail();

    assertTrue(said.contains("Service same_api is unchanged"), said);
    assertEquals(ofDocker, run(specs).orFail());
    remove("same");
  }

  @Test
  void failedReleasesEndOnTheOldVersionWithoutALostRequest() throws Exception {
    run("echo one >key; VERSION=1 meshctl " + DEPLOY + "shop").orFail();
    cluster.awaitPage("n2", 8095);
    Path stop = cluster.state().resolve("release-done");
    Path output = cluster.state().resolve("release-requests");
    Process requests =
        cluster.background(
            output,
            "client",
            ServiceCommands.program(
                Requests.class, "1", "50", "20", stop.toString(), Cluster.address("n2") + ":8095"));
    try {
      String plan =
          run("echo swordfish >key; VERSION=hunter2 meshctl " + DEPLOY + "--dry-run shop").orFail();
      assertTrue(plan.contains("Would update secret shop_key\n  Data\n"), plan);
      assertTrue(
          plan.contains("shop_api, and replace its tasks\n  Env.VERSION\n  Secrets.shop_key\n"),
          plan);
      assertFalse(
          plan.contains("hunter2") || plan.contains("swordfish") || plan.contains("shop_settings"),
          plan);

      for (String fault : List.of("MIGRATE=false", "API=false")) {
        CommandResult result =
            run(fault + " VERSION=2 meshctl " + DEPLOY + "--rollback-on-failure shop");
        assertEquals(1, result.exitCode(), result::toString);
        assertEquals(
            "1\n1",
            run("for s in api worker; do meshctl exec shop_$s printenv VERSION; done").orFail(),
            fault);
        assertEquals("one", cluster.page("n2", 8095).strip(), fault);
      }
    } finally {
      Files.createFile(stop);
    }
    assertTrue(requests.waitFor(300, TimeUnit.SECONDS));
    assertTrue(
        Files.readString(output).strip().endsWith(" requests, 0 failed"), Files.readString(output));
    remove("shop");
  }

  private void remove(String stack) {
    await().until(() -> run("meshctl stack rm " + stack).ok());
  }

  private CommandResult run(String script) {
    return cluster.run("n1", "sh", "-c", "cd /run/release; " + script);
  }
}
