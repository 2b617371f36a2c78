package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.Scenario;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** {@code service run} on real Engines. The daemon's {@code ServiceRunTest} has its decisions. */
@Scenario
class OneOffTaskTest {
  private static final String CREATE =
      "meshctl service create -q --no-resolve-image --init --stop-grace-period 1s";

  private final Cluster cluster = Cluster.up(OneOffTaskTest.class, "--nodes", "2", "--docker");
  private final ProjectDirectory shop = ProjectDirectory.create(cluster, "shop");

  @AfterAll
  void down() {
    cluster.close();
  }

  private void awaitOutput(String expected, String script) {
    await().untilAsserted(() -> assertEquals(expected, shop.sh(script)));
  }

  private void awaitRemoval() {
    awaitOutput("", "meshctl node ps n1 n2 --format {{.Name}} | sed -n /:run/p");
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    "",
                    cluster
                        .engine("n2", "ps", "-aqf", "label=meshd.one-off.service-id")
                        .orFail()
                        .strip()));
  }

  @Test
  @Order(1)
  void hasTheDataSecretsAndPolicyOfItsService() {
    shop.sh(
        """
        meshctl network create -d overlay net; echo hush | meshctl secret create key -
        %1$s -d --name db --network net --constraint node.hostname==n1 \
          --label io.meshd.allow-from=app busybox sh -c 'echo rows >/index.html; exec httpd -f'
        %1$s --name app --network net --constraint node.hostname==n2 --secret key -e A=1 \
          --hostname app --mount src=data,dst=/data busybox sleep 100000
        meshctl exec app sh -c 'echo kept >/data/file'
        """
            .formatted(CREATE));
    awaitOutput("rows", "meshctl exec app wget -qO- db");
    assertEquals(
        "1 2 kept hush rows",
        shop.sh(
            "meshctl service run -e B=2 app sh -c 'echo $A $B $(cat /data/file /run/secrets/key; wget -qO- db)'"));
    String audit = shop.sh("cd ..; grep -h 'kind=task ' n1/meshd.log n2/meshd.log");
    assertTrue(
        audit.matches(
            "(?s).*verb=create .* service=app image=busybox.*forwarded .*verb=run kind=task name=app.1.*verb=start.*accepted .*verb=run .*uid=0.*"),
        audit);
    assertFalse(audit.contains("wget"), audit);
  }

  @Test
  @Order(2)
  void passesInputOutputAndExitCode() {
    CommandResult result =
        shop.run("n1", "echo in | meshctl service run -i app sh -c 'cat; echo err >&2; exit 7'");
    assertEquals("7 in", result.exitCode() + " " + result.out().strip());
    assertTrue(result.err().strip().endsWith("err"), result::toString);
    shop.sh(
        "head -c 8000000 /dev/urandom >dump; meshctl service run -i db cat <dump >copy; cmp dump copy");
    shop.sh("meshctl service create -d --no-resolve-image --name idle --replicas 0 busybox");
    assertSays(
        shop.run("n1", "meshctl service run idle missing"), 127, "starting container failed");
    assertSays(
        shop.run(
            "n1",
            """
            mkfifo input
            # Engines before 23 get the size only after the start.
            export INSIDE='until stty size | grep "33 99"; do sleep 0.1; done; exit 3'
            timeout 120 script -qefc 'stty rows 33 cols 99; meshctl service run -it app sh -c "$INSIDE"' \
              /dev/null <>input
            """),
        3,
        "33 99");
  }

  @Test
  @Order(3)
  void outlivesMeshctlGetsNoTrafficAndIsRemoved() {
    shop.sh(
        """
        : >output
        meshctl service run -i app sh -c 'echo started; cat
          until [ -e /data/go ]; do echo waiting; sleep 0.1; done; touch /data/done; exit 9' <>input >output 2>&1 &
        until grep -q started output; do kill -0 $!; sleep 0.1; done; kill -9 $!
        """);
    assertEquals(
        "1",
        shop.sh("meshctl exec db nslookup -type=a tasks.app. | grep -c '^Name:'"),
        "addresses of the service");
    shop.sh("meshctl exec app touch /data/go");
    awaitOutput("done", "meshctl exec app ls /data | sed -n /done/p");
    awaitRemoval();
    shop.sh("grep 'removing one-off task app.1.*: failed, exit code 9' ../n1/meshd.log");
  }

  @Test
  @Order(4)
  void shellOfALostTerminalEndsWithoutRunningItsHalfTypedLine() {
    shop.sh(
        """
        : >output
        script -qefc 'echo $$ >pid; exec meshctl service run -it app sh' /dev/null <>input >output 2>&1 &
        until grep -q '# ' output; do kill -0 $!; sleep 0.1; done
        printf 'touch /data/half' >input
        until grep -q half output; do sleep 0.1; done; kill -9 $(cat pid)
        """);
    awaitRemoval();
    assertEquals("", shop.sh("meshctl exec app ls /data | sed -n /half/p"));
  }

  @Test
  @Order(5)
  void stoppedCommandFailsEvenIfItExitsWithZero() {
    assertSays(
        shop.run(
            "n1",
            """
            : >output
            meshctl service run app sh -c 'trap "exit 0" TERM; echo started; while sleep 0.1; do :; done' >output &
            until grep -q started output; do kill -0 $!; sleep 0.1; done
            meshctl service rm app:run; wait $!
            """),
        1,
        "the task was ");
  }

  @Test
  @Order(6)
  void migrationRunsInTheNewImageBeforeTheDeploy() {
    String build = "docker commit -c 'ENV VERSION=%d' -c 'VOLUME /rows' seed shop-image";
    shop.write(
        "compose.yaml",
        """
        services:
          web: {image: shop-image, pull_policy: never, init: true, command: sleep 100000, container_name: web}
          tool: {image: busybox, pull_policy: never, profiles: [tools], environment: [KIND=tool]}
        """);
    shop.sh("docker create --name seed busybox; " + build.formatted(1));
    shop.deploy("n1", "").orFail();
    shop.sh(build.formatted(2));

    assertEquals("1", shop.sh("meshctl service run shop_web sh -c 'echo $VERSION'"));
    shop.sh("meshctl service run --compose shop_web sh -c 'echo $VERSION >/rows/schema'");
    assertEquals("1 2", shop.sh("docker exec web sh -c 'echo $VERSION $(cat /rows/schema)'"));
    shop.sh("docker tag shop-image local/next:2");
    assertEquals(
        "2", shop.sh("meshctl service run --image local/next:2 shop_web sh -c 'echo $VERSION'"));
    assertEquals("tool", shop.sh("meshctl service run --compose shop_tool sh -c 'echo $KIND'"));
  }
}
