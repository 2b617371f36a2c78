package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.StockCli;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Commands of Swarm's manual, typed with the stock docker command line against meshd's socket. The
 * image {@code process} makes the tasks processes. docs/reference/DOCKER.md lists what differs from
 * Docker.
 */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("newest-clients")
class StockCliTest {
  private static final String DAEMON = "Error response from daemon: ";
  private static final String RPC = DAEMON + "rpc error: code = ";

  private final Cluster cluster = Cluster.shared(StockCliTest.class);
  private final List<StockCli> all = StockCli.all(cluster);
  private final StockCli cli = all.getFirst();

  @BeforeAll
  public void createNetworks() {
    cli.docker("network", "create", "--driver=overlay", "--attachable", "mynet");
    cli.docker("network", "create", "-d", "overlay", "mytest-overlay");
  }

  @AfterAll
  public void down() {
    cli.docker("swarm", "update", "--task-history-limit", "5");
    cluster.close();
  }

  private String create(String name, String... rest) {
    String[] line = {"service", "create", "-d", "--name", name};
    return cli.docker(Stream.of(line, rest).flatMap(Arrays::stream).toArray(String[]::new));
  }

  private void awaitReplicas(String service, String wanted) {
    CommandWait.await("replicas of " + service)
        .until(
            () ->
                cluster
                    .meshctl(List.of("service", "ls", "--format", "{{.Name}} {{.Replicas}}"))
                    .lines()
                    .anyMatch((service + " " + wanted)::equals));
  }

  private Set<String> lines(String... args) {
    return cli.docker(args).lines().map(String::strip).collect(Collectors.toSet());
  }

  /** Returns the container ID of the service's first task on the manager. */
  private String containerId(String service) {
    return cli.docker("ps", "-q", "--no-trunc", "--filter", "name=" + service + ".")
        .lines()
        .findFirst()
        .orElseThrow();
  }

  @Test
  public void everyDockerVersionListsClusterObjects() {
    for (StockCli each : all) {
      assertTrue(each.docker("version").contains("API version"), each.program());
      assertTrue(each.docker("info").contains("Swarm: active"), each.program());
      List<String> networks =
          each.docker("network", "ls", "--format", "{{.Name}} {{.Driver}} {{.Scope}}")
              .lines()
              .toList();
      assertTrue(
          networks.containsAll(
              List.of(
                  "bridge bridge local",
                  "docker_gwbridge bridge local",
                  "host host local",
                  "none null local",
                  "ingress overlay swarm",
                  "mynet overlay swarm")),
          networks.toString());
      List<String> nodes = List.of("n1 Ready Active Leader", "n2 Ready Active", "n3 Ready Active");
      String[] list = {
        "node", "ls", "--format", "{{.Hostname}} {{.Status}} {{.Availability}} {{.ManagerStatus}}"
      };
      CommandWait.await()
          .untilAsserted(
              () -> assertEquals(nodes, each.docker(list).lines().map(String::strip).toList()));
      assertEquals("", each.docker("secret", "ls", "-q"));
      assertEquals("", each.docker("config", "ls", "-q"));
      assertTrue(each.docker("swarm", "join-token", "-q", "worker").startsWith("SWMTKN-1-"));
      assertEquals(
          DAEMON
              + "This node is not a swarm manager. Worker nodes can't be used to view or modify"
              + " cluster state. Please run this command on a manager node or promote the current"
              + " node to a manager.",
          each.on("n2", "service", "ls").err().strip());
    }
  }

  /** The script test-cluster/rows covers other published ports. */
  @Test
  public void surplusReplicaWaitsForHostPort() {
    create(
        "static",
        "--replicas",
        "4",
        "--publish",
        "published=5354,target=53,protocol=udp,mode=host",
        "process",
        "sleep",
        "1000");
    CommandWait.await()
        .until(
            () ->
                cli.docker(
                        "service",
                        "ps",
                        "--no-trunc",
                        "--format",
                        "{{.CurrentState}} {{.Error}}",
                        "static")
                    .matches(
                        "(?s).*Pending.*no suitable node \\(host-mode port already in use on 3"
                            + " nodes\\).*"));
    cli.docker("service", "rm", "static");
  }

  @Test
  public void psListsTaskAndExecEntersIt() {
    create(
        "testnginx",
        "--network",
        "mytest-overlay",
        "-p",
        "8082:80",
        "--constraint",
        "node.hostname==n1",
        "--env",
        "A=b",
        "process",
        Cluster.pageServer());
    create("testalpine", "--constraint", "node.hostname==n1", "process", "sleep", "1000");
    awaitReplicas("testnginx", "1/1");
    awaitReplicas("testalpine", "1/1");
    String id = containerId("testnginx");
    assertTrue(
        cli.docker("ps", "--no-trunc", "--format", "{{.ID}} {{.Image}} {{.Names}}")
            .contains(id + " process testnginx.1." + id));
    assertEquals("b", cli.docker("exec", id, "printenv", "A").strip());
    String vip =
        cli.docker(
                "service",
                "inspect",
                "--format",
                "{{(index .Endpoint.VirtualIPs 1).Addr}}",
                "testnginx")
            .strip();
    assertTrue(
        cli.docker("exec", id, "nslookup", "testnginx")
            .contains("Address: " + vip.replace("/24", "")));
    cli.docker("exec", id, "ping", "-c1", "-W60", "testnginx");
    assertFalse(
        cli.on("n1", "exec", containerId("testalpine"), "ping", "-c1", "-W2", "testnginx").ok());
    assertTrue(cli.docker("exec", id, "ip", "addr", "show", "eth0").contains("mtu 1450"));
    assertTrue(
        cli.docker("exec", containerId("testalpine"), "ip", "addr", "show", "eth0")
            .contains("mtu 1500"));
    assertEquals(3, cli.on("n1", "exec", id, "sh", "-c", "exit 3").exitCode());
    assertEquals("in\n", shell("printf 'in\\n' | docker exec -i " + id + " cat") + "\n");
    // script(1) gives the client a terminal.
    String typed =
        shell(
            "script -qec \""
                + cli.program()
                + " -H unix:///run/meshd/meshd.sock exec -it "
                + id
                + " tty\" /dev/null </dev/null");
    assertTrue(typed.contains("/dev/pts/"), typed);
    assertEquals("/testnginx.1." + id, cli.docker("inspect", "--format", "{{.Name}}", id).strip());
    String attached =
        cli.docker(
            "network",
            "inspect",
            "--format",
            "{{range .Containers}}{{.Name}} {{end}}",
            "mytest-overlay");
    assertTrue(attached.contains("testnginx.1." + id), attached);
    assertEquals(
        DAEMON
            + "testnginx.1."
            + id
            + " is a process task of service testnginx: this operation is not supported for"
            + " process tasks; scale, update or remove the service instead",
        cli.refused("stop", id));
    cli.docker("service", "rm", "testnginx", "testalpine");
  }

  private String shell(String script) {
    return cli.shell(script).orFail();
  }

  @Test
  public void refusalsHaveDockersWords() {
    create("taken", "-p", "8083:80", "process", "sleep", "1000");
    String id = cli.docker("service", "inspect", "--format", "{{.ID}}", "taken").strip();
    assertEquals(
        RPC
            + "InvalidArgument desc = EndpointSpec: port published with ingress mode can't be used"
            + " with dnsrr mode",
        cli.refused(
            "service",
            "create",
            "-d",
            "--endpoint-mode",
            "dnsrr",
            "-p",
            "80:80",
            "process",
            "true"));
    assertEquals(
        RPC
            + "InvalidArgument desc = port '8083' is already in use by service 'taken' ("
            + id
            + ") as an ingress port",
        cli.refused("service", "create", "-d", "-p", "8083:80", "process", "true"));
    assertEquals(
        RPC
            + "AlreadyExists desc = name conflicts with an existing object: service taken already"
            + " exists",
        cli.refused("service", "create", "-d", "--name", "taken", "process", "true"));
    assertEquals(
        DAEMON + "network with name mynet already exists",
        cli.refused("network", "create", "-d", "overlay", "mynet").replaceFirst("\n.*", ""));
    assertEquals(DAEMON + "service nosuch not found", cli.refused("service", "rm", "nosuch"));
    cli.docker("service", "rm", "taken");
  }

  /** No flag is ignored in silence. */
  @Test
  public void unsupportedFlagsAreRefused() {
    assertEquals(
        DAEMON
            + "TaskTemplate.ContainerSpec.Mounts is supported only for containers, not"
            + " for process tasks",
        cli.refused(
            "service", "create", "-d", "--mount", "type=tmpfs,target=/x", "process", "true"));
    // An update is accepted although the client sends the whole spec back.
    assertEquals(
        "Swarm updated.", cli.docker("swarm", "update", "--task-history-limit", "4").strip());
    cli.docker("swarm", "join-token", "--rotate", "-q", "worker");
    assertEquals(
        DAEMON
            + "rpc error: code = InvalidArgument desc = heartbeat time period cannot be a negative"
            + " duration",
        cli.refused("swarm", "update", "--dispatcher-heartbeat=-7s"));
    String none =
        "this needs a Docker Engine, but none is listening on"
            + " /var/run/docker.sock on this node";
    assertTrue(cli.refused("run", "busybox").contains(DAEMON + none));
    assertTrue(cli.refused("images").startsWith(DAEMON + none));
    assertTrue(cli.refused("network", "connect", "mynet", "x").startsWith(DAEMON + none));
    assertEquals(
        DAEMON
            + "network driver \"bridge\" is not supported by meshd: create the network with --driver"
            + " overlay",
        cli.refused("network", "create", "plain"));
  }

  @Test
  public void serviceFollowsNodeLabels() {
    cli.docker("node", "update", "--label-add", "disk=ssd", "n3");
    create(
        "placed",
        "--mode",
        "global",
        "--constraint",
        "node.labels.disk==ssd",
        "process",
        "sleep",
        "1000");
    awaitReplicas("placed", "1/1");
    assertEquals(Set.of("n3"), lines("service", "ps", "--format", "{{.Node}}", "placed"));
    assertEquals(
        Set.of("placed"),
        lines("node", "ps", "--format", "{{.Name}}", "--filter", "desired-state=running", "n3")
            .stream()
            .map(name -> name.replaceFirst("\\..*", ""))
            .filter("placed"::equals)
            .collect(Collectors.toSet()));
    create(
        "evenly",
        "--replicas",
        "4",
        "--placement-pref",
        "spread=node.labels.disk",
        "process",
        "sleep",
        "1000");
    awaitReplicas("evenly", "4/4");
    assertEquals(
        2,
        cli.docker("service", "ps", "-q", "--filter", "node=n3", "evenly").lines().count(),
        "n1 and n2 have no such label, and share the other half");
    cli.docker("service", "rm", "placed", "evenly");
    cli.docker("node", "update", "--label-rm", "disk", "n3");
  }

  @Test
  public void stackIsDeployedTwiceAndRemoved() throws IOException {
    Files.writeString(
        cluster.inside("n1", "/run/stack.yml"),
        """
        version: "3.8"
        services:
          web:
            image: process
            command: ["busybox", "httpd", "-f", "-p", "80", "-h", "/etc"]
            ports: ["8090:80"]
            networks: {front: {aliases: [www]}}
            environment: {A: "1"}
            deploy:
              replicas: 2
              labels: {x: "y"}
              update_config: {parallelism: 1, delay: 1s}
              restart_policy: {condition: any, delay: 2s}
        networks:
          front: {driver: overlay, attachable: true}
        """);
    for (StockCli each : all) {
      String said = each.docker("stack", "deploy", "-c", "/run/stack.yml", "st");
      assertTrue(
          said.contains("Creating network st_front") && said.contains("Creating service st_web"),
          said);
      awaitReplicas("st_web", "2/2");
      String before = each.docker("stack", "ps", "-q", "--no-trunc", "st");
      assertTrue(
          each.docker("stack", "deploy", "-c", "/run/stack.yml", "st")
              .contains("Updating service st_web"));
      // The same file again changes nothing.
      assertEquals(before, each.docker("stack", "ps", "-q", "--no-trunc", "st"));
      assertTrue(each.docker("stack", "services", "st").contains("*:8090->80/tcp"));
      assertTrue(each.docker("stack", "ls").matches("(?s).*\\bst +1\\b.*"));
      String inspected = each.docker("service", "inspect", "--pretty", "st_web");
      assertTrue(
          inspected.contains("Update order:      stop-first") && inspected.contains(" x=y"),
          inspected);
      String removed = each.docker("stack", "rm", "st");
      assertTrue(removed.contains("Removing network st_front"), removed);
    }
  }

  /** Each client waits until the job is complete. */
  @Test
  public void jobsRunToTheirEnd() throws IOException {
    String line =
        "service create --name job --mode replicated-job --replicas 3 --max-concurrent 2 process";
    String created = cli.docker((line + " echo done").split(" "));
    assertTrue(created.endsWith("job complete"), created);
    String[] list = {"service", "ls", "--format", "{{.Mode}} {{.Replicas}}"};
    assertEquals(Set.of("replicated job 0/2 (3/3 completed)"), lines(list));
    assertEquals(3, cli.docker("service", "logs", "job").lines().count());

    String again = cluster.meshctl(List.of("service", "update", "--force", "job"));
    assertTrue(again.endsWith("job complete"), again);
    assertEquals(Set.of("replicated job 0/2 (3/3 completed)"), lines(list));
    assertEquals(6, lines("service", "ps", "-q", "job").size(), "with the first run's tasks");
    cli.docker("service", "rm", "job");

    Files.writeString(
        cluster.inside("n1", "/run/job.yml"),
        """
        version: "3.8"
        services:
          once:
            image: process
            command: ["true"]
            deploy: {mode: global-job}
        """);
    cli.docker("stack", "deploy", "-c", "/run/job.yml", "st");
    awaitReplicas("st_once", "0/0 (3/3 completed)");
    cli.docker("stack", "rm", "st");
  }

  @Test
  public void changesAreEvents() {
    String at = shell("date +%s.%N");
    create("told", "--network", "mynet", "process", "sleep", "1000");
    cli.docker("service", "scale", "-d", "told=2");
    cli.docker("service", "rm", "told");
    cli.docker("network", "create", "-d", "overlay", "passing");
    cli.docker("network", "rm", "passing");
    List<String> told =
        cli.docker(
                "events",
                "--since",
                at,
                "--until",
                shell("date +%s.%N"),
                "--filter",
                "type=service",
                "--format",
                "{{.Action}} {{.Actor.Attributes}}")
            .lines()
            .filter(line -> line.contains("told"))
            .toList();
    assertEquals("create map[name:told]", told.getFirst());
    assertTrue(
        told.contains("update map[name:told replicas.new:2 replicas.old:1]"), told.toString());
    assertEquals("remove map[name:told]", told.getLast());
    assertEquals(
        List.of("create", "remove"),
        cli.docker(
                "events",
                "--since",
                at,
                "--until",
                shell("date +%s.%N"),
                "--filter",
                "network=passing",
                "--format",
                "{{.Action}}")
            .lines()
            .toList());
    String until = shell("date +%s.%N");
    for (String format : List.of("", "json", "{{.Type}} {{.Time}} {{.Actor.Attributes.name}}")) {
      String[] line = {
        "events", "--since", at, "--until", until, "-f", "type=service", "--format", format
      };
      assertEquals(
          cli.docker(line).strip(), cluster.meshctl("n1", line).orFail().strip(), "as Docker's");
    }
    // An open stream gets new events, too.
    String heard =
        shell(
            "timeout 120 "
                + cli.program()
                + " -H unix:///run/meshd/meshd.sock events --filter type=node --format '{{.Action}}"
                + " {{.Actor.Attributes}}' > /run/heard &\n"
                + "for i in $(seq 100); do docker node update --label-add n=$i n2 >/dev/null; grep"
                + " -q update /run/heard && break; done\n"
                + "cat /run/heard; kill $!; wait || true");
    assertTrue(heard.contains("update map[name:n2]"), heard);
  }

  /** Runs Docker's SDK for Python, and the requests of a proxy like Traefik. */
  @Test
  public void pythonSdkWorksOnSocket() {
    CommandResult result = cluster.run("n1", Cluster.folder().resolve("lib/docker-sdk").toString());
    assertEquals("ok", result.orFail().strip());
  }
}
