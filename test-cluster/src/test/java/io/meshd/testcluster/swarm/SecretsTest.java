package io.meshd.testcluster.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.StockCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Secrets and configs in process tasks, and in the containers of a stack; all tasks are on n1. */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecretsTest {
  /** Text in every secret and config of this test, by which a search finds them on the disk. */
  private static final String MARK = "gulliver-in-lilliput";

  private final Cluster cluster = Cluster.shared(SecretsTest.class);
  private final StockCli stock = StockCli.all(cluster).getFirst();

  @AfterAll
  void down() {
    cluster.close();
  }

  /** Waits until the log of a service has exactly these lines. */
  private void awaitOutput(String service, String... lines) {
    CommandWait.await()
        .untilAsserted(
            () ->
                assertEquals(
                    List.of(lines),
                    cluster
                        .meshctl("n1", "service", "logs", "--raw", service)
                        .out()
                        .lines()
                        .toList(),
                    () -> cluster.meshctl("n1", "service", "ps", "--no-trunc", service).out()));
  }

  /** Waits until so many tasks have a folder with secrets and configs. */
  private void awaitFolders(int count) {
    CommandWait.await()
        .until(() -> cluster.sh("n1", "ls -A /run/meshd/payloads").lines().count() == count);
  }

  /** Returns the mark and a text as the tasks print them: the search does not find upper case. */
  private static String upperCase(String text) {
    return (MARK + " " + text).toUpperCase(Locale.ROOT);
  }

  /** Creates a secret or config of the mark and a text. */
  private void create(String text, String... command) {
    cluster.meshctlReading(MARK + " " + text, "n1", command).orFail();
  }

  private void assertNotOnDisk() {
    assertEquals(
        "",
        cluster
            .run(
                "n1",
                "grep",
                "-rlaF",
                "-e",
                MARK,
                "-e",
                "Z3VsbGl2ZXItaW4tbGlsbGlwdX",
                "/var/lib/meshd")
            .out());
  }

  @Test
  void processReadsSecretsAndConfigsAsFiles() {
    create("one", "secret", "create", "-l", "a=b", "key", "-");
    create("two", "secret", "create", "key2", "-");
    create("conf", "config", "create", "app", "-");
    assertEquals(
        "error response from daemon: rpc error: code = AlreadyExists desc = secret key already"
            + " exists",
        cluster
            .meshctl("n1", "secret", "create", "key", "/etc/hostname")
            .err()
            .strip()
            .replaceFirst("^E", "e"));
    assertEquals(
        "key",
        cluster
            .meshctl(List.of("secret", "ls", "--filter", "label=a=b", "--format", "{{.Name}}"))
            .strip());
    cluster.meshctl(
        List.of(
            "service",
            "create",
            "--name",
            "proc",
            "--runtime",
            "process",
            "--constraint",
            "node.hostname==n1",
            "--secret",
            "source=key,target=deep/key,mode=0400",
            "--config",
            "source=app,target=/etc/secrets-test.conf",
            "sh",
            "-c",
            // The node's disk has the task's output: only upper case escapes assertNotOnDisk.
            "for f in /run/secrets/deep/key /etc/secrets-test.conf; do tr a-z A-Z <$f; echo; done;"
                + " stat -c %a /run/secrets/deep/key; exec sleep 100000"));
    awaitOutput("proc", upperCase("one"), upperCase("conf"), "400");
    assertTrue(
        cluster
            .meshctl("n1", "secret", "rm", "key")
            .err()
            .contains("secret 'key' is in use by the following service: proc"));
    assertNotOnDisk();

    cluster.meshctl(
        List.of(
            "service",
            "update",
            "--secret-rm",
            "key",
            "--secret-add",
            "source=key2,target=deep/key",
            "proc"));
    assertEquals("", cluster.sh("n1", "ls -A /run/secrets").strip(), "on the node itself");
    awaitFolders(1);
    cluster.meshctl(List.of("secret", "rm", "key"));
    cluster.meshctl(List.of("service", "rm", "proc"));
    CommandWait.await().until(() -> cluster.sh("n1", "ls -A /run/meshd/payloads").isBlank());
    cluster.meshctl(List.of("secret", "rm", "key2"));
    cluster.meshctl(List.of("config", "rm", "app"));
  }

  @Test
  void stackWithSecretsAndConfigsIsDeployed() throws IOException {
    Path folder = Files.createDirectories(cluster.state().resolve("stack"));
    Files.writeString(folder.resolve("secret.txt"), MARK);
    Files.writeString(folder.resolve("conf.txt"), MARK + "=1\n");
    Files.writeString(
        folder.resolve("stack.yml"),
        """
        version: "3.7"
        services:
          db:
            image: busybox
            command: sh -c 'wc -c < /run/secrets/password; cat /run/secrets/outer; echo; cat /etc/app.conf; stat -c "%a %u" /etc/app.conf; sleep 1000000'
            secrets: [password, outer]
            deploy: {placement: {constraints: [node.hostname == n1]}}
            configs:
              - {source: conf, target: /etc/app.conf, mode: 0440, uid: "33"}
        secrets:
          password: {file: ./secret.txt}
          outer: {external: true, name: outer_one}
        configs:
          conf: {file: ./conf.txt, name: conf_1}
        """);
    String file = folder.resolve("stack.yml").toString();
    String missing = stock.refused("stack", "deploy", "-c", file, "st");
    assertTrue(missing.contains("secret not found: outer_one"), missing);
    stock.shell("printf outside | docker secret create outer_one -").orFail();
    stock.docker("stack", "deploy", "-c", file, "st");
    awaitOutput("st_db", Integer.toString(MARK.length()), "outside", MARK + "=1", "440 33");
    // A second deploy changes nothing: the task stays.
    String task = stock.docker("service", "ps", "-q", "st_db");
    stock.docker("stack", "deploy", "-c", file, "st");
    assertEquals(task, stock.docker("service", "ps", "-q", "st_db"));
    assertNotOnDisk();
    stock.docker("stack", "rm", "st");
    CommandWait.await()
        .until(() -> stock.docker("secret", "ls", "--format", "{{.Name}}").equals("outer_one"));
    assertEquals("", stock.docker("config", "ls", "-q"));
    stock.docker("secret", "rm", "outer_one");
  }
}
