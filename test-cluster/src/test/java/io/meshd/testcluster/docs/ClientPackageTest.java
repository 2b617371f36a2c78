package io.meshd.testcluster.docs;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Version;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The package meshctl, on a Debian without meshd or a JVM, manages n1 through a real sshd. */
@Scenario
@Tag("package")
class ClientPackageTest {
  /** sshd sees only these accounts. They have no shell, and barred is a second name of root. */
  private static final String SERVER =
      """
      mkdir -p /run/sshd; cd /run/sshd
      printf '%s:*:%s:%s::/:/bin/false\\n' root 0 0 barred 0 0 guest 1234 1234 sshd 99 99 >passwd
      sed "s/:.*/:*:::::::/" passwd >shadow
      cat >config <<END
      HostKey $0/host
      AuthorizedKeysFile /run/sshd/keys
      StrictModes no
      PidFile /run/sshd/pid
      Match User barred
        AllowStreamLocalForwarding no
      END
      install -m 644 "$0/id_ed25519.pub" keys
      mount --bind passwd /etc/passwd; mount --bind shadow /etc/shadow
      exec "$(command -v sshd)" -D -e -f /run/sshd/config
      """;

  /** An alias, with settings that would break a plain {@code ssh -L}. */
  private static final String SSH_CONFIG =
      """
      Host prod
        HostName 192.0.2.1
        StrictHostKeyChecking yes
        ControlPath /root/master
        ControlMaster auto
        ControlPersist yes
        ForkAfterAuthentication yes
        RemoteCommand tmux
        RequestTTY force
        ExitOnForwardFailure yes
        LocalForward /no/such/directory 127.0.0.1:1
      """;

  private static final String LEFT = "pgrep -x ssh; find /tmp -name 'meshctl-ssh*'";

  private final Cluster cluster = Cluster.up(ClientPackageTest.class, "--nodes", "1");
  private final Path home = cluster.state().resolve("machine-m/root/root");

  @BeforeAll
  void installAndStartSshd() throws IOException {
    cluster.script("lib/machine", "up", "m").orFail();
    List<String> made =
        cluster.script("../daemon/package/assemble-client").orFail().lines().toList();
    Files.copy(Path.of(made.getFirst()), home.resolve("meshctl.deb"));
    Files.copy(Path.of(made.getLast()), home.resolve("meshctl.tar.gz"));
    assertFalse(run("dpkg -i meshctl.deb 2>&1").contains("could not create"));
    run(
        """
        mkdir -p .ssh; cd .ssh
        for key in host id_ed25519; do ssh-keygen -q -t ed25519 -N '' -f $key; done
        echo "192.0.2.1 $(cat host.pub)" >known_hosts
        """);
    Files.writeString(home.resolve(".ssh/config"), SSH_CONFIG);
    run("chmod 600 .ssh/config");

    String machine = Files.readString(cluster.state().resolve("machine-m/pid")).split(" ", 2)[0];
    String node = cluster.inside("n1", "/run").getName(1).toString(); // of /proc/PID/root/run
    Cluster.runToEnd(
            new ProcessBuilder(
                "nsenter", "-t", machine, "-n", "ip", "link", "set", "wire0", "netns", node))
        .orFail();
    cluster.sh("n1", "ip addr add 192.0.2.1/24 dev wire0 && ip link set wire0 up");
    Path log = cluster.state().resolve("sshd.log");
    var _ = cluster.background(log, "n1", "unshare", "-m", "sh", "-ec", SERVER, home + "/.ssh");
    await().until(() -> Files.readString(log), text -> text.contains("Server listening"));
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private CommandResult tryRun(String script) {
    String prefix = "cd; export MESHD_HOST=ssh://prod\n";
    return cluster.script("lib/machine", "exec", "m", "sh", "-ec", prefix + script);
  }

  private String run(String script) {
    return tryRun(script).orFail().strip();
  }

  private void assertFails(String script, String... parts) {
    CommandResult result = tryRun(script);
    assertEquals(1, result.exitCode(), result.toString());
    for (String part : parts) {
      assertTrue(result.err().contains(part), part + " in " + result.err());
    }
  }

  @Test
  @Order(1)
  void deploysAndOpensShell() {
    run(
        """
        meshctl stack deploy --resolve-image never -c - shop <<END
        version: "3.8"
        services:
          talk:
            image: process
            command: [sh, -c, "while echo hello; do sleep 0.1; done"]
            deploy: {update_config: {monitor: 1ms}}
        END
        """);
    assertEquals("shop", run("meshctl stack ls --format '{{.Name}}'"));
    CommandResult shell =
        tryRun("echo 'tty; exit 7' | script -qec 'meshctl exec -it shop_talk sh' /dev/null");
    assertTrue(shell.exitCode() == 7 && shell.out().contains("/dev/pts/"), shell.toString());
  }

  @Test
  @Order(2)
  void sshSurvivesInterruptAndEndsWithKilledMeshctl() {
    followLogs();
    run("kill -INT $(pgrep -x ssh)");
    int lines = Integer.parseInt(run("wc -l <log"));
    await().until(() -> Integer.parseInt(run("wc -l <log")) > lines + 2);
    run("kill -KILL $(cat pid)");
    await().until(() -> run("set +e; " + LEFT), String::isEmpty);
  }

  @Test
  @Order(3)
  void lostConnectionIsAnError() {
    followLogs();
    run("setsid -f sh -c 'meshctl port-forward shop_talk 80; echo code $?' >forward 2>&1");
    await().until(() -> run("cat forward"), text -> text.contains("Forwarding from"));
    cluster.sh("n1", "pkill -P $(cat /run/sshd/pid)");
    await().until(() -> run("cat log"), text -> text.endsWith("code 1"));
    await().until(() -> run("cat forward"), text -> text.endsWith("code 1"));
    assertTrue(run("cat forward").contains("the connection to ssh://prod was lost"));
  }

  /** The node has no Engine, so that error shows that a file has passed the rule for sources. */
  @Test
  @Order(4)
  void stackFileNeedsLiteralBindSources() {
    String deploy =
        "echo '{version: \"3.8\", services: {db: {image: db, deploy: {replicas: 0}, volumes: [\"%s:/data\"]}}}' | meshctl stack deploy -d --resolve-image never -c - %s binds";
    assertFails(
        deploy.formatted("./data", "--dry-run"),
        "/root/data is a new or changed bind source",
        "--accept-bind-sources");
    for (String passing :
        List.of(
            deploy.formatted("/srv/data", ""),
            deploy.formatted("./data", "--accept-bind-sources"))) {
      String error = tryRun(passing).err();
      assertTrue(error.contains("has a Docker Engine") && !error.contains("bind source"), error);
    }
  }

  private void followLogs() {
    run(
        """
        setsid -f sh -c 'sh -c "echo \\$\\$ >pid; exec meshctl service logs -f shop_talk"
          echo code $?' >log 2>&1
        """);
    await().until(() -> run("cat log"), text -> text.contains("hello"));
  }

  @Test
  @Order(4)
  void errorsSayWhatToDo() {
    assertFails("meshctl -H ssh://nobody@prod:22 node ls", "`ssh -l nobody -p 22 prod` logs in");
    assertFails("meshctl -H ssh://guest@prod node ls", "add the user to the group meshd");
    assertFails("meshctl -H ssh://barred@prod node ls", "sshd forbids forwarding");
    assertFails("meshctl -H ssh://prod/run/none node ls", "sshd cannot open /run/none");
    assertFails(
        "mkdir few; ln -s /usr/bin/readlink few; PATH=few /usr/bin/meshctl node ls",
        "openssh-client");
  }

  /** The host "client" has Compose, and the same files as n1, of which meshctl must not know. */
  @Test
  @Order(5)
  void composeDeployCountsAsRemote() throws IOException {
    Path project = Files.createDirectory(cluster.state().resolve("project"));
    Files.writeString(
        project.resolve("compose.yaml"),
        """
        services:
          built: {build: .}
          tied: {image: process, volumes: [./a:/a, ../up:/up, "${PWD}/var:/var", /srv/literal/:/l]}
          extended: {extends: {file: base.yaml, service: base}}
          placed:
            image: process
            volumes: [./b:/b:ro]
            deploy: {placement: {constraints: [node.hostname == n1]}}
        """);
    Files.writeString(
        project.resolve("base.yaml"), "services: {base: {image: process, volumes: [~/tilde:/t]}}");
    Files.writeString(
        project.resolve("ssh"),
        "#!/bin/sh\nexec /usr/bin/ssh -F /dev/null -i %1$s/id_ed25519 -oHostKeyAlias=192.0.2.1 -oUserKnownHostsFile=%1$s/known_hosts \"$@\"\n"
            .formatted(home.resolve(".ssh")));
    String script =
        "cd \"$0\"; chmod +x ssh; ln -s \"$1/docker-compose\" .; PATH=$PWD:$PATH"
            + " meshctl -H ssh://$2 stack deploy --compose --resolve-image never app";
    String engine = cluster.script("lib/engine", "trixie").orFail();
    String error =
        cluster
            .run("client", "sh", "-c", script, "" + project, engine, Cluster.address("n1"))
            .err();
    for (String name : List.of("a", "b", "up", "var", "tilde")) {
      assertTrue(error.contains("/" + name + " is a new or changed bind source"), error);
    }
    assertFalse(error.contains("/srv/literal is a new"), error);
    assertTrue(error.contains("does not see the images that are built on this machine"), error);
  }

  @Test
  @Order(6)
  void meshctlWorksBesideAndAfterMeshd() throws IOException {
    String meshd =
        cluster.script("../daemon/package/assemble").orFail().lines().toList().getFirst();
    Files.copy(Path.of(meshd), home.resolve("meshd.deb"));
    String version = "meshctl version " + Version.TEXT;
    // Unpacking is the part of meshd's installation that concerns the shared paths.
    run(
        "dpkg --unpack meshd.deb; dpkg -r meshctl; dpkg -i meshctl.deb; test ! -L /usr/bin/meshctl");
    assertEquals(version, run("meshctl --version"));
    run("dpkg -P meshd");
    assertEquals(version, run("meshctl --version"));
    run("dpkg -r meshctl");
    assertEquals("", run("find /usr -name '*meshctl*'"));
    assertEquals(version, run("tar -xf meshctl.tar.gz; meshctl/bin/meshctl --version"));
  }
}
