package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.StockCli;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Calls for the Docker Engine pass through meshd's socket unchanged: streams, terminals, large
 * bodies, connections that are closed in one direction. Objects of the Engine and of meshd are
 * listed together.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("newest-clients")
class EngineRelayTest {

  private final Cluster cluster = Cluster.shared(EngineRelayTest.class);
  private final List<StockCli> all = StockCli.all(cluster);
  private final StockCli cli = all.getFirst();

  /** A container for the tests that need no container of their own. */
  @BeforeAll
  void container() {
    cli.docker(
        "run", "-d", "--name", "theirs", "--restart", "always", "busybox", "sleep", "1000000");
  }

  @AfterAll
  void down() {
    cli.docker("stop", "-t", "0", "theirs");
    cli.docker("rm", "theirs");
    cluster.close();
  }

  private String shell(String script) {
    return cli.shell(script).orFail().strip();
  }

  @Test
  void everyDockerClientRunsContainers() {
    for (StockCli each : all) {
      assertEquals("hello", each.docker("run", "--rm", "busybox", "echo", "hello").strip());
      assertTrue(each.docker("images").contains("busybox"), each.program());
      String format = "{{.Server.Version}} {{.Client.APIVersion}}";
      String[] direct = {
        each.program(), "-H", "unix:///run/docker.sock", "version", "--format", format
      };
      assertEquals(cluster.run("n1", direct).orFail(), each.docker("version", "--format", format));
    }
  }

  @Test
  void streamsAndTerminalsPassUnchanged() {
    shell("head -c 10000000 /dev/urandom > /run/big");
    String sum = shell("sha256sum < /run/big");
    assertEquals(sum, shell("docker run --rm -i busybox cat < /run/big | sha256sum"));
    assertEquals(sum, shell("docker exec -i theirs sha256sum < /run/big"));
    cli.docker("cp", "/run/big", "theirs:/big");
    assertEquals(sum, shell("docker exec -i theirs cat /big | sha256sum"));
    assertEquals(sum, shell("docker cp theirs:/big - | tar xO | sha256sum"));
    assertEquals(4, cli.on("n1", "exec", "theirs", "sh", "-c", "exit 4").exitCode());
    String docker = cli.program() + " -H unix:///run/meshd/meshd.sock";
    String terminal =
        shell("script -qec \"" + docker + " exec -it theirs tty\" /dev/null </dev/null");
    assertTrue(terminal.contains("/dev/pts/"), terminal);
    terminal =
        shell("script -qec \"" + docker + " run --rm -it busybox tty\" /dev/null </dev/null");
    assertTrue(terminal.contains("/dev/pts/"), terminal);
  }

  @Test
  void buildReceivesContextAndLogsAreFollowed() {
    String built =
        shell(
            """
            mkdir -p /run/b && head -c 9000000 /dev/urandom > /run/b/big
            printf 'FROM busybox\\nCOPY big /big\\n' > /run/b/Dockerfile
            DOCKER_BUILDKIT=0 docker build -t mine /run/b 2>&1
            docker run --rm mine sha256sum /big; sha256sum /run/b/big
            """);
    List<String> sums =
        built
            .lines()
            .filter(line -> line.matches("[0-9a-f]{64} .*"))
            .map(line -> line.split(" ", 2)[0])
            .toList();
    assertEquals(2, sums.size(), built);
    assertEquals(sums.getFirst(), sums.getLast());
    cli.docker(
        "run",
        "-d",
        "--name",
        "talks",
        "busybox",
        "sh",
        "-c",
        "i=0; while :; do echo $((i=i+1)); sleep 0.1; done");
    assertEquals("5", shell("docker logs -f talks | sed -n 5p\\;5q"));
    assertTrue(shell("timeout 60 docker attach --no-stdin talks | head -n1").matches("\\d+"));
    cli.docker("rm", "-f", "talks");
  }

  @Test
  void containersAndTasksAreListedTogether() {
    cli.docker(
        "service create -d --name ours --constraint node.hostname==n1 process sleep 1000"
            .split(" ", -1));
    CommandWait.await()
        .until(() -> cli.docker("ps", "--format", "{{.Names}} {{.Image}}").contains("ours.1."));
    List<String> ps = cli.docker("ps", "--format", "{{.Names}} {{.Image}}").lines().toList();
    assertEquals(2, ps.size(), ps.toString());
    assertTrue(ps.getFirst().matches("ours\\.1\\.[0-9a-z]{25} process"), ps.toString());
    assertEquals("theirs busybox", ps.getLast());
    assertEquals(
        "theirs busybox",
        cli.docker(
                "ps",
                "-n",
                "2",
                "--filter",
                "ancestor=busybox",
                "--format",
                "{{.Names}} {{.Image}}")
            .strip());
    assertEquals("2", cli.docker("info", "--format", "{{.ContainersRunning}}").strip());
    assertEquals(
        "busybox", cli.docker("inspect", "--format", "{{.Config.Image}}", "theirs").strip());
    String task = ps.getFirst().split(" ", 2)[0];
    assertEquals("process", cli.docker("inspect", "--format", "{{.Config.Image}}", task).strip());
    cli.docker("service", "rm", "ours");
  }

  @Test
  void engineAndSwarmNetworksAreListedOnce() {
    cli.docker("network", "create", "theirs");
    cli.docker("network", "create", "-d", "overlay", "ours");
    List<String> networks =
        cli.docker("network", "ls", "--format", "{{.Name}} {{.Driver}} {{.Scope}}")
            .lines()
            .toList();
    assertEquals(
        List.of(
            "bridge bridge local",
            "docker_gwbridge bridge local",
            "host host local",
            "ingress overlay swarm",
            "none null local",
            "ours overlay swarm",
            "theirs bridge local"),
        networks.stream().sorted().toList());
    assertEquals(
        "theirs",
        cli.docker(
                "network ls --filter driver=bridge --filter type=custom --format {{.Name}}"
                    .split(" ", -1))
            .strip());
    assertTrue(
        cli.refused("network", "create", "ours").endsWith("network with name ours already exists"));
    assertTrue(
        cli.refused("network", "create", "-d", "overlay", "theirs")
            .endsWith("network with name theirs already exists"));
    assertTrue(
        cli.refused("run", "--rm", "--network", "ours", "busybox", "true")
            .contains(
                "Could not attach to network ours: rpc error: code = PermissionDenied desc ="
                    + " network ours not manually attachable"));
    cli.docker("network", "rm", "theirs", "ours");
    assertFalse(cli.docker("network", "ls", "-q", "--filter", "name=theirs").contains("theirs"));
  }

  /** Like "attachable" in test-cluster/rows, but with the network's ID, and a task on it. */
  @Test
  void containerJoinsOverlayByNetworkId() {
    String since = shell("date +%s.%N");
    cli.docker("network", "create", "-d", "overlay", "--attachable", "both");
    String id = cli.docker("network", "inspect", "--format", "{{.Id}}", "both").strip();
    cli.docker(
        "service",
        "create",
        "-d",
        "--name",
        "pages",
        "--network",
        "both",
        "process",
        Cluster.pageServer());
    CommandWait.await()
        .until(() -> cli.docker("service", "ls", "--format", "{{.Replicas}}").contains("1/1"));
    String[] ask = {"run", "--rm", "--network", id, "busybox", "wget", "-qO-", "http://pages/"};
    // The task runs, but its server may not listen yet.
    CommandWait.await().until(() -> cli.on("n1", ask).out().startsWith("task "));
    cli.docker("network", "connect", id, "theirs");
    assertTrue(cli.docker("exec", "theirs", "wget", "-qO-", "http://pages/").startsWith("task "));
    assertEquals(
        List.of("both overlay swarm"),
        cli.docker(
                "network",
                "ls",
                "--filter",
                "name=both",
                "--format",
                "{{.Name}} {{.Driver}} {{.Scope}}")
            .lines()
            .toList());
    String format = "{{.NetworkSettings.Networks.both.NetworkID}}";
    assertEquals(id, cli.docker("inspect", "--format", format, "theirs").strip());
    assertEquals(
        "theirs", shell("docker ps --format '{{.Names}}' -f name=theirs -f network=" + id));
    assertEquals("connect " + id + " overlay", networkEvents(since, id).getLast());
    // Tools that recreate a container send back what its inspect has shown.
    shell(
        """
        curl -sS --fail-with-body --unix-socket /run/meshd/meshd.sock http://d/containers/create?name=copy \
          --json '{"Image": "busybox", "Cmd": ["true"], "HostConfig": {"NetworkMode": "both"},
            "NetworkingConfig": {"EndpointsConfig": {"both": {"NetworkID": "%s"}}}}' &&
          docker start -a copy && docker rm copy
        """
            .formatted(id));
    cli.docker("network", "disconnect", "both", "theirs");
    cli.docker("service", "rm", "pages");
    CommandWait.await().until(() -> cli.on("n1", "network", "rm", "both").ok());
    String engines = cluster.sh("n1", "docker -H unix:///run/docker.sock network ls");
    assertFalse(engines.contains("both"), engines);
    assertEquals("destroy " + id + " overlay", networkEvents(since, id).getLast());
  }

  /** The Engine's events about a network. */
  private List<String> networkEvents(String since, String network) {
    return shell(
            "docker events --since %s --until $(date +%%s.%%N) -f scope=local -f network=%s"
                    .formatted(since, network)
                + " --format '{{.Action}} {{.Actor.ID}} {{.Actor.Attributes.type}}'")
        .lines()
        .toList();
  }

  @Test
  void engineAndSwarmEventsShareOneStream() {
    String at = shell("date +%s.%N");
    cli.docker("network", "create", "-d", "overlay", "heard");
    cli.docker("run", "--rm", "busybox", "true");
    cli.docker("network", "rm", "heard");
    String events =
        cli.docker(
            "events",
            "--since",
            at,
            "--until",
            shell("date +%s.%N"),
            "--format",
            "{{.Type}} {{.Action}}");
    assertTrue(events.contains("network create\n") && events.contains("container die"), events);
    assertTrue(events.contains("network remove"), events);
  }
}
