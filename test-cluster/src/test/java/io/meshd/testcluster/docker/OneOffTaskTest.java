package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import java.util.List;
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
  @LongTier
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

  /** The Engine waits 2 s for an exec's output. The long form also outlasts its 30 s for a task. */
  @Test
  @Order(7)
  void stalledReaderGetsTheEndOfTheOutput() {
    shop.write(
        "dump.sh",
        """
        # Writes until all buffers on its way are full, and leaves the number of bytes in a file.
        (n=0; while head -c 65536 /dev/zero; do echo $((n += 65536)) >/w/$1.part; done) &
        until [ "${last:-0}" -gt 1000000 ] && [ "$last" = "$(cat /w/$1.part)" ]; do
          last=$(cat /w/$1.part); sleep 1
        done
        kill $!; echo $last >/w/$1.written
        """);
    List<String> results =
        shop.sh(
                """
                %s --name dump --mode global --mount "type=bind,src=$PWD,dst=/w" busybox sleep 100000 >/dev/null
                stalled() {
                  name=$1; shift
                  { "$@" sh /w/dump.sh $name 2>$name.err || echo failed >$name.written; } | {
                    until [ -s $name.written ]; do sleep 0.1; done; sleep %d; wc -c >$name.read; }
                  [ $(cat $name.read) -ge $(cat $name.written) ] && echo whole || echo $name $(cat $name.written $name.err)
                }
                here=$(docker ps -qf name=dump)
                stalled local meshctl exec $here &
                stalled docker docker -H unix:///run/meshd/meshd.sock exec $here &
                stalled remote meshctl exec dump.n2 &
                stalled run meshctl service run dump.n2 &
                wait
                """
                    .formatted(CREATE, Boolean.getBoolean("meshd.long") ? 40 : 3))
            .lines()
            .toList();
    // A daemon that gets no CPU time for two seconds must report that it was too late.
    assertTrue(
        results.size() == 4
            && results.contains("whole")
            && results.stream()
                .allMatch(line -> line.matches("whole|\\w+ failed .*output may be incomplete.*")),
        results::toString);
    assertSays(
        shop.run("n1", "meshctl exec dump.n2 head -c 1000000 /dev/zero >/dev/full"),
        1,
        "error writing to standard output");
  }

  @Test
  @Order(8)
  void failedDeployAndStackLogsShowWhatTasksPrinted() {
    shop.write(
        "talk.yml",
        """
        version: "3.8"
        services:
          first:
            image: busybox
            init: true
            tty: true
            command: sh -c 'echo one; touch /w/1; until [ -e /w/2 ]; do sleep 0.1; done; echo three; touch /w/3; sleep 100000'
            volumes: [".:/w"]
            deploy: {placement: {constraints: [node.hostname == n1]}}
          second:
            image: busybox
            command: sh -c 'until [ -e /w/1 ]; do sleep 0.1; done; printf "two\\a\\n" >&2; until [ -e /w/3 ]; do sleep 0.1; done; exit 3'
            volumes: [".:/w"]
            deploy: {placement: {constraints: [node.hostname == n2]}, restart_policy: {condition: none}}
        """);
    String deploy = "meshctl stack deploy --resolve-image never -c talk.yml ";
    shop.sh(deploy + "--detach talk");
    awaitOutput("2", "meshctl stack logs talk 2>&1 | wc -l");
    shop.sh("touch 2");
    assertSays(shop.run("n1", deploy + "talk"), 1, "The last lines of talk_second", "| two\\u0007");
    assertFalse(shop.run("n1", deploy + "--quiet talk").err().contains("| two"));

    assertEquals(
        "talk_first.1@n1 | one talk_first.1@n1 | three",
        shop.sh("echo $(meshctl stack logs --no-task-ids talk first | tr -d '\\r')"));
    assertEquals(
        "talk_second.1@n2 | two",
        shop.sh(
            "meshctl stack logs -f --no-task-ids talk talk_second >followed 2>&1 & "
                + "until grep -q two followed; do kill -0 $!; sleep 0.1; done; kill $!; "
                + "echo $(head -n1 followed | tr -d '\\a')"));
  }

  @Test
  @Order(9)
  void execThatARestartHasCutFails() {
    shop.sh(
        """
        here=$(docker ps -qf name=dump)
        cut() {
          name=$1; shift
          { "$@" exec $here sh -c "touch /w/$name.runs; until [ -e /w/end ]; do sleep 0.1; done" 2>$name.err &&
            echo 0 || echo failed; } >$name.code
        }
        cut a meshctl </dev/null >/dev/null 2>&1 &
        cut b docker -H unix:///run/meshd/meshd.sock </dev/null >/dev/null 2>&1 &
        # This reader stalls until after the restart, when its container has long exited.
        { docker -H unix:///run/meshd/meshd.sock run --name stalled --network none busybox head -c 800000 /dev/zero &&
          echo 0 >c.code || echo failed >c.code; } 2>/dev/null </dev/null |
          { until [ -e restarted ]; do sleep 0.1; done; cat; } >/dev/null 2>&1 &
        until [ -n "$(docker ps -qf name=stalled -f status=exited)" ]; do sleep 0.1; done
        until [ -e a.runs ] && [ -e b.runs ]; do sleep 0.1; done
        docker inspect --format '{{index .ExecIDs 0}}' $here >exec.id
        """);
    cluster.kill("n1");
    cluster.start("n1");
    shop.sh("touch restarted");
    awaitOutput("failed\nfailed\nfailed", "cat a.code b.code c.code 2>&1 || :");
    // A client that was still reading asks for the exit code only now.
    awaitOutput(
        "1",
        "curl -s --unix-socket /run/meshd/meshd.sock localhost/exec/$(cat exec.id)/json | grep -c 'may be incomplete' || :");
    shop.sh("touch end; docker rm stalled");
  }
}
