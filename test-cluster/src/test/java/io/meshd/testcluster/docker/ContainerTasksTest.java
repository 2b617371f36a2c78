package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.StockCli;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * ServiceCommands with an image: their tasks are containers of each node's own Docker Engine.
 *
 * <p>The class is longer than most because its last tests break the cluster that the others need,
 * so it cannot use a shared one, and a second cluster with Docker Engines would cost a third of the
 * time of these tests.
 */
@Scenario
class ContainerTasksTest {
  /** Prints the limit of process 1: runc before 1.1.13 can get it wrong for an exec. */
  private static final String OPEN_FILES = "awk '/open files/ {print $4}' /proc/1/limits";

  private static final List<String> NODES = List.of("n1", "n2");

  /** Prefix of images in a registry whose port refuses connections at once. */
  private static final String UNREACHABLE_REGISTRY = "127.0.0.1:1/";

  /** Serves two pages: one names the task, the other one the client's address. */
  private static final String SERVER_SCRIPT =
      "mkdir -p /w/cgi-bin; echo begun; echo task $(hostname) >/w/index.html;"
          + " printf '#!/bin/sh\\necho; echo $REMOTE_ADDR\\n' >/w/cgi-bin/who;"
          + " chmod +x /w/cgi-bin/who; exec busybox httpd -f -p 80 -h /w";

  private final Cluster cluster =
      Cluster.up(
          ContainerTasksTest.class,
          "--nodes",
          "2",
          "--docker",
          "--flags",
          "--allow-devices /dev/zero");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final StockCli stock = StockCli.all(cluster).getFirst();

  @BeforeAll
  void network() {
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "mynet"));
    awaitEngines();
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private void awaitEngines() {
    awaitTrue(
        "both nodes have told of their Engines",
        () ->
            NODES.stream()
                .allMatch(
                    node ->
                        cluster
                            .meshctl(List.of("node", "inspect", node))
                            .contains("meshd.docker-api")));
  }

  private static void awaitTrue(String what, BooleanSupplier holds) {
    CommandWait.await(what).until(holds::getAsBoolean);
  }

  private void createService(String name, List<String> options, String... imageAndCommand) {
    startService(name, options, imageAndCommand);
    services.awaitConverged(name);
  }

  private void startService(String name, List<String> options, String... imageAndCommand) {
    List<String> line =
        new ArrayList<>(List.of("service", "create", "-d", "--no-resolve-image", "--name", name));
    // Process 1 of a container ignores signals without a handler, SIGTERM among them.
    line.addAll(List.of("--stop-signal", "KILL"));
    line.addAll(options);
    line.addAll(List.of(imageAndCommand));
    cluster.meshctl(line);
  }

  private void removeServices(String... names) {
    List<String> line = new ArrayList<>(List.of("service", "rm"));
    line.addAll(List.of(names));
    cluster.meshctl(line);
  }

  private CommandResult docker(String node, String... args) {
    return cluster.engine(node, args);
  }

  private static String containerName(Task task) {
    return task.name() + "." + task.id();
  }

  private String sh(Task task, String script) {
    return docker(task.node(), "exec", containerName(task), "sh", "-c", script).orFail();
  }

  /** Reads a field of the task's container from the Docker Engine. */
  private String inspect(Task task, String format) {
    return docker(task.node(), "inspect", "-f", format, containerName(task)).orFail().strip();
  }

  private JsonNode taskStatus(Task task) {
    return new NodeApi(cluster.state(), "n1").get("/tasks/" + task.id()).path("Status");
  }

  private String taskError(String service, String state) {
    return cluster
        .meshctl(
            List.of(
                "service", "ps", "--no-trunc", "--format", "{{.CurrentState}}|{{.Error}}", service))
        .lines()
        .filter(line -> line.startsWith(state + " "))
        .map(line -> line.replaceFirst("[^|]*\\|", "").replace("\"", ""))
        .findFirst()
        .orElse("");
  }

  private void awaitError(String service, String state, String words) {
    CommandWait.await(service + " is " + state + ": " + words)
        .untilAsserted(() -> assertTrue(taskError(service, state).contains(words)));
  }

  private static List<String> nonBlankLines(String all) {
    return all.lines().filter(line -> !line.isBlank()).toList();
  }

  /** Its subnet and MTU are those of tasks that only publish a port. */
  @Test
  @Order(0)
  void ingressNetworkIsReplaced() {
    cluster.sh("n1", "echo y | DOCKER_HOST=unix:///run/meshd/meshd.sock docker network rm ingress");
    stock.docker(
        ("network create -d overlay --ingress --subnet 10.77.0.0/16"
                + " --opt com.docker.network.driver.mtu=1400 my-ingress")
            .split(" ", -1));
    createService("only", List.of("-p", "8090:80"), "busybox", "sh", "-c", SERVER_SCRIPT);
    for (String node : NODES) {
      awaitTrue(node + " answers", () -> cluster.page(node, 8090).startsWith("task "));
    }
    var only = services.awaitTask("only");
    awaitTrue("eth0 has no qdisc", () -> sh(only, "ip link show dev eth0").contains("noqueue"));
    String link = sh(only, "ip addr show dev eth0");
    assertTrue(link.contains("inet 10.77.0.") && link.contains("mtu 1350"), link);
    removeServices("only");
  }

  /** The interface on ingress gives the tasks no egress, no names and no way to each other. */
  @Test
  @Order(-1)
  void encryptedIngressReachesTasksOnPlaintextNetwork() {
    cluster.sh("n1", "echo y | DOCKER_HOST=unix:///run/meshd/meshd.sock docker network rm ingress");
    stock.docker(
        "network create -d overlay --ingress --subnet 10.78.0.0/24 --opt encrypted ingress"
            .split(" ", -1));
    stock.docker("network create -d overlay --internal --subnet 10.79.0.0/24 inner".split(" ", -1));
    String options =
        "--replicas 2 --network inner -p 8091:80 -p published=8092,target=80,client-address=preserve";
    createService("sealed", List.of(options.split(" ", -1)), "busybox", "sh", "-c", SERVER_SCRIPT);
    List<Task> tasks = services.awaitRunning("sealed", 2);
    for (String node : NODES) {
      awaitClient(node, 8091, "10.78.0.");
      awaitClient(node, 8092, "10.99.0.254");
    }
    Task task = tasks.getFirst();
    String own = sh(task, "grep $(hostname) /etc/hosts | grep -v '^#'").strip();
    assertTrue(own.matches("10\\.79\\.0\\..*"), own);
    assertEquals("", sh(task, "ip route | grep default; true").strip());
    assertTrue(sh(task, "wget -q -O - http://sealed/").startsWith("task "));
    String other =
        sh(tasks.getLast(), "ip addr").replaceFirst("(?s).*inet (10\\.78[0-9.]+).*", "$1");
    assertTrue(sh(task, "ping -c 1 -W 1 " + other + "; true").contains("100% packet loss"));
    assertDoctorReportsRuleOnContainerButNoNameServer();
    String ping = "ping -c 1 -W 1 " + own.split("\\s", -1)[0] + "; true";
    cluster.meshctl(List.of("network", "update", "--default-policy", "deny", "inner"));
    awaitTrue(
        "the network is closed", () -> sh(tasks.getLast(), ping).contains("100% packet loss"));
    cluster.meshctl(List.of("network", "update", "--default-policy", "allow", "inner"));
    awaitTrue("the network is open", () -> sh(tasks.getLast(), ping).contains(" 0% packet loss"));
    removeServices("sealed");
  }

  private void assertDoctorReportsRuleOnContainerButNoNameServer() {
    String warning = "label io.meshd.allow-from has no effect";
    CommandResult run =
        stock.on(
            "n1",
            "run -d --name loose --network none -l io.meshd.allow-from=none busybox sleep 600"
                .split(" ", -1));
    try {
      assertTrue(run.err().contains("WARNING: " + warning), run.toString());
      CommandWait.await("doctor's findings")
          .untilAsserted(
              () -> {
                String doctor = cluster.meshctl("n1", "doctor").out();
                assertTrue(doctor.contains("container loose: " + warning), doctor);
                assertFalse(doctor.contains("cannot query the name server"), doctor);
              });
    } finally {
      docker("n1", "rm", "-f", "loose");
    }
  }

  private void awaitClient(String node, int port, String address) {
    String url = Cluster.address(node) + ":" + port + "/cgi-bin/who";
    CommandWait.await(url + " sees " + address)
        .until(
            () -> cluster.run("client", "curl", "-sf", "-m", "5", url).out(),
            page -> page.contains(address));
  }

  @Test
  @Order(1)
  void tasksAreContainersOnTheirNetworks() {
    createService(
        "web",
        List.of(
            ("--replicas 2 --network mynet --container-label a=b -p 8080:80"
                    + " -p published=8081,target=80,client-address=preserve")
                .split(" ", -1)),
        "busybox",
        "sh",
        "-c",
        SERVER_SCRIPT);
    List<Task> tasks = services.awaitRunning("web", 2);
    assertEquals(NODES, tasks.stream().map(Task::node).sorted().toList());
    for (String node : NODES) {
      awaitTrue(node + " answers", () -> cluster.page(node, 8080).startsWith("task "));
    }
    Task task = tasks.getFirst();
    String links = sh(task, "ip addr show dev eth0; ip addr show dev eth1");
    assertTrue(links.contains("inet 10.0.1.") && links.contains("mtu 1450"), links);
    assertTrue(links.contains("link/ether 02:42:0a:00:01:") && links.contains("mtu 1500"), links);
    assertTrue(sh(task, "nslookup web; nslookup tasks.web").matches("(?s).*10.0.1.2\\b.*10.0.1.*"));
    assertTrue(sh(task, "ping -c 1 -W 60 web").contains(" 0% packet loss"));
    assertTrue(sh(task, "wget -q -O - http://web/").startsWith("task "));
    assertTrue(cluster.meshctl(List.of("service", "ls")).contains("2/2"));
  }

  @Test
  @Order(2)
  void dockerShowsTasksBySwarmNamesAndLabels() {
    for (Task task : services.awaitRunning("web", 2)) {
      String name = containerName(task);
      assertEquals(
          name + " busybox:latest",
          docker(
                  task.node(),
                  "ps",
                  "--filter",
                  "label=com.docker.swarm.service.name=web",
                  "--format",
                  "{{.Names}} {{.Image}}")
              .orFail()
              .strip());
      JsonNode status = taskStatus(task).path("ContainerStatus");
      String hostname = sh(task, "hostname").strip();
      assertEquals(
          List.of(
              task.id(),
              name,
              "b",
              status.path("ContainerID").asText(),
              status.path("PID").asText(),
              hostname),
          List.of(
              inspect(
                      task,
                      "{{index .Config.Labels \"com.docker.swarm.task.id\"}} {{index .Config.Labels"
                          + " \"com.docker.swarm.task.name\"}} {{.Config.Labels.a}} {{.Id}}"
                          + " {{.State.Pid}} {{.Config.Hostname}}")
                  .split(" ", -1)));
      assertEquals("begun", docker(task.node(), "logs", name).orFail().strip());
      // The container can be named through meshd's socket too, as meshd's users name tasks.
      assertEquals(hostname, stock.on(task.node(), "exec", name, "hostname").orFail().strip());
      for (String called : List.of(task.id(), task.id().substring(0, 12), task.name())) {
        assertEquals(
            hostname, cluster.meshctl(task.node(), "exec", called, "hostname").orFail().strip());
      }
    }
    String logs = cluster.meshctl(List.of("service", "logs", "-t", "--since", "1h", "web"));
    assertEquals(2, logs.lines().filter(l -> l.matches("20\\S+Z web\\..*\\| begun")).count(), logs);
    assertEquals("", cluster.meshctl(List.of("service", "logs", "--until", "1h", "web")));
  }

  @Test
  @Order(3)
  void publishedPortPreservesClientAddress() {
    awaitClientAddress();
    // A task's egress address exists on every node, so it gets the node's ingress address.
    for (Task task : services.awaitRunning("web", 2)) {
      String seen =
          sh(task, "wget -q -O - http://" + Cluster.address(task.node()) + ":8081/cgi-bin/who");
      assertTrue(seen.contains("10.77.0."), seen);
    }
  }

  /** Waits until the tasks see the client's own address behind port 8081 of every node. */
  private void awaitClientAddress() {
    String client =
        cluster.sh("client", "ip -4 -o addr show | grep -o '10.99.0.[0-9]*/' | head -1");
    for (String node : NODES) {
      String ask = "curl -sm 5 http://" + Cluster.address(node) + ":8081/cgi-bin/who";
      awaitTrue(
          node + " preserves the client's address",
          () -> cluster.run("client", "sh", "-c", ask).out().contains(client.replace("/", "")));
    }
  }

  @Test
  @Order(4)
  void serviceUpdateLosesNoRequest() throws IOException {
    List<Task> before = services.awaitRunning("web", 2);
    Path output = Files.createTempFile("requests", ".txt");
    Process requests =
        cluster.background(
            output,
            "client",
            "curl",
            "-fsSN",
            "-m",
            "60",
            "--rate",
            "50/s",
            "-H",
            "Connection: close",
            "http://10.99.0.2:8080/?[1-1000000]");
    try {
      awaitTrue("requests are answered", () -> countPages(output) > 10);
      // The Engine refuses containers with so small a reservation.
      List<Task> after =
          services.update(
              "web", "--env-add", "X=1", "--dns-option-add", "ndots:1", "--reserve-memory", "5m");
      assertNotEquals(before, after);
      int pagesSoFar = countPages(output);
      awaitTrue("requests are still answered", () -> countPages(output) > pagesSoFar + 10);
      assertEquals("1", sh(after.getFirst(), "echo $X").strip());
      String asked = sh(after.getFirst(), "cat /etc/resolv.conf; wget -q -O - http://web/");
      assertTrue(asked.matches("(?s).*ndots:1.*task .*"), asked);
    } finally {
      requests.descendants().forEach(ProcessHandle::destroy);
      requests.destroy();
    }
    // Every other line is an error of curl.
    List<String> others =
        Files.readAllLines(output).stream().filter(line -> !line.startsWith("task ")).toList();
    assertEquals(List.of(), others, "requests were lost");
    Files.delete(output);
    for (Task old : before) {
      // The old container is kept for its logs as long as the task history has the task.
      assertEquals("exited", inspect(old, "{{.State.Status}}"));
      docker(old.node(), "rm", containerName(old)).orFail();
    }
    // As after a prune: the logs of the containers that are left, without an error.
    assertEquals("begun\nbegun", cluster.meshctl(List.of("service", "logs", "--raw", "web")));
  }

  private static int countPages(Path output) {
    try {
      return (int)
          Files.readString(output).lines().filter(line -> line.startsWith("task ")).count();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  @Order(5)
  void endedTasksAreReportedAndReplaced() {
    cluster.meshctl(List.of("config", "create", "conf", "/etc/hostname"));
    startService(
        "three",
        List.of("--restart-condition", "none", "--config", "source=conf,target=/app.conf"),
        "busybox",
        "sh",
        "-c",
        "exit 3");
    startService("done", List.of("--restart-condition", "none"), "busybox", "true");
    startService("nothing", List.of("--restart-condition", "none"), "busybox", "/nothing");
    startService(
        "nope", List.of("--restart-condition", "none"), UNREACHABLE_REGISTRY + "nope:1", "true");
    stock.docker(
        "service create -d --no-resolve-image --name big --reserve-memory 100000g busybox"
            .split(" ", -1));
    awaitError("big", "Pending", "insufficient resources on 2 nodes");
    awaitError("three", "Failed", "task: non-zero exit (3)");
    awaitError("nothing", "Failed", "starting container failed: ");
    awaitError("nope", "Rejected", "connection refused");
    awaitTrue(
        "done is complete",
        () -> services.all("done").stream().anyMatch(one -> one.state().equals("Complete")));
    Task task = services.awaitRunning("web", 2).getFirst();
    docker(task.node(), "rm", "-f", containerName(task)).orFail();
    awaitTrue(
        "another task replaces it",
        () -> {
          List<Task> now = services.running("web");
          return now.size() == 2 && !now.contains(task);
        });
    Task ended = services.all("three").getFirst();
    docker(ended.node(), "cp", containerName(ended) + ":/etc/passwd", "-").orFail();
    removeServices("three", "done", "nothing", "nope", "big");
  }

  @Test
  @Order(6)
  void containersSurviveKilledMeshd() {
    createService(
        "panel",
        List.of(
            "--constraint",
            "node.hostname==n1",
            "--mount",
            "type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock,readonly"),
        "busybox",
        "sleep",
        "1000000");
    Task panel = services.awaitTask("panel");
    assertEquals(NODES, nodesOnEngineSocketOf(panel));
    String before = runningContainers();
    cluster.kill("n1");
    cluster.start("n1");
    awaitTrue("n1 leads again", () -> cluster.meshctl("n1", "service", "ls").ok());
    services.awaitConverged("web");
    for (String node : NODES) {
      awaitTrue(node + " answers", () -> cluster.page(node, 8080).startsWith("task "));
    }
    assertEquals(before, runningContainers());
    assertEquals(NODES, nodesOnEngineSocketOf(panel));
    awaitClientAddress();
    removeServices("panel");
  }

  /** Asks for the swarm's nodes on the socket that the task has mounted as the Engine's. */
  private List<String> nodesOnEngineSocketOf(Task task) {
    String socket = "/proc/" + inspect(task, "{{.State.Pid}}") + "/root/var/run/docker.sock";
    String answer =
        cluster.run(task.node(), "curl", "-fs", "--unix-socket", socket, "http://d/nodes").orFail();
    try {
      return Json.MAPPER
          .readTree(answer)
          .valueStream()
          .map(node -> node.path("Description").path("Hostname").asText())
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private String runningContainers() {
    return NODES.stream()
        .map(
            node ->
                docker(node, "ps", "--format", "{{.ID}}", "--filter", "name=web").orFail().strip())
        .toList()
        .toString();
  }

  @Test
  @Order(7)
  void containerOfFailedTaskDoesNotRunBesideItsReplacement() {
    createService("single", List.of("--restart-delay", "0s"), "busybox", "sleep", "1000000");
    Task task = services.awaitRunning("single", 1).getFirst();
    docker(task.node(), "kill", containerName(task)).orFail();
    awaitError("single", "Failed", "non-zero exit");

    docker(task.node(), "start", containerName(task)).orFail();

    awaitTrue("it is stopped", () -> inspect(task, "{{.State.Running}}").strip().equals("false"));
    removeServices("single");
  }

  /** dockerd without live-restore ends its containers when it starts again. */
  @Test
  @Order(8)
  void tasksReturnAfterDockerdIsKilled() {
    List<Task> before = services.awaitRunning("web", 2);
    cluster.script("kill", "--docker", "n2").orFail();
    awaitTrue("the containers of n2 answer", () -> cluster.page("n2", 8080).startsWith("task "));
    assertEquals(before, services.awaitRunning("web", 2));
    cluster.script("start", "--docker", "n2").orFail();
    awaitTrue(
        "new tasks run",
        () -> {
          List<Task> now = services.running("web");
          return now.size() == 2 && !now.equals(before);
        });
    awaitEngines();
    for (String node : NODES) {
      awaitTrue(node + " answers", () -> cluster.page(node, 8080).startsWith("task "));
    }
  }

  @Test
  @Order(9)
  void nodeWithoutEngineGetsNoTask() {
    cluster.script("stop", "--docker", "n2").orFail();
    awaitTrue(
        "n2 has told that its Engine is gone",
        () -> !cluster.meshctl(List.of("node", "inspect", "n2")).contains("meshd.docker-api"));
    awaitTrue(
        "n1 has the tasks of both",
        () ->
            services.running("web").stream().map(Task::node).toList().equals(List.of("n1", "n1")));
    awaitTrue(
        "the list of findings has the stopped Engine",
        () ->
            cluster
                .meshctl(List.of("monitor", "--once"))
                .contains("the Docker Engine is not running"));
    String incomplete = cluster.meshctl("n1", "service", "logs", "web").err();
    assertTrue(incomplete.contains("the log stream from node n2 was interrupted"), incomplete);
    assertTrue(stock.on("n2", "images").err().contains("this needs a Docker Engine"));
    assertTrue(stock.on("n2", "network", "ls").orFail().contains("docker_gwbridge"));
    startService(
        "there",
        List.of(
            "--constraint node.hostname==n2 -p 8083:80 --network mynet --read-only".split(" ", -1)),
        "busybox",
        "sleep",
        "1000000");
    awaitError("there", "Pending", "no Docker Engine on 1 node");
    cluster.script("start", "--docker", "n2").orFail();
    services.awaitConverged("there");
    assertTrue(stock.on("n2", "images").orFail().contains("busybox"));
  }

  @Test
  @Order(10)
  void healthCheckDecidesWhenTaskIsReadyAndEnds() {
    stock.docker(
        "service",
        "create",
        "-d",
        "--no-resolve-image",
        "--name",
        "health",
        "--stop-signal",
        "WINCH",
        "--stop-grace-period",
        "1m",
        "--publish",
        "8092:80",
        "--restart-condition",
        "none",
        "--health-cmd",
        "test -e /tmp/well",
        "--health-interval",
        "1s",
        "--health-retries",
        "2",
        "--health-start-period",
        "60s",
        "busybox",
        "sh",
        "-c",
        SERVER_SCRIPT);
    awaitTrue(
        "the task is starting",
        () -> services.all("health").stream().anyMatch(task -> task.state().equals("Starting")));
    Task task = services.all("health").getFirst();
    awaitTrue(
        "the container runs",
        () -> docker(task.node(), "exec", containerName(task), "touch", "/tmp/well").ok());
    services.awaitConverged("health");
    assertEquals(task.id(), services.awaitTask("health").id());
    NODES.forEach(node -> cluster.awaitPage(node, 8092));
    sh(task, "rm /tmp/well");
    for (String node : NODES) {
      awaitTrue(node + " sends it no client", () -> cluster.page(node, 8092).isEmpty());
    }
    // It ignores the stop signal, so it would run on for its grace period.
    docker(task.node(), "kill", containerName(task)).orFail();
    awaitError("health", "Failed", "dockerexec: unhealthy container: health check exited with 1");
    assertTrue(
        cluster
            .meshctl("n1", "service", "logs", "health")
            .err()
            .contains("meshd: health check exited with 1"));
    removeServices("health");
  }

  @Test
  @Order(11)
  void containerGetsOptionsOfServiceSpec() {
    stock.docker(
        ("service create -d --no-resolve-image --name spec"
                + " --hostname {{.Service.Name}}-{{.Task.Slot}}-{{.Node.Hostname}}"
                + " --env WHERE={{.Node.Hostname}} --user 65534 --workdir /tmp"
                + " --mount type=tmpfs,target=/scratch --mount type=volume,source=kept,target=/kept"
                + " --read-only --init --host elsewhere:192.0.2.77"
                + " --sysctl net.ipv4.ip_default_ttl=77 --ulimit nofile=1000:1000"
                + " --label io.meshd.shm-size=96m --label io.meshd.devices=/dev/zero:/dev/chosen:r"
                + " --cap-drop CHOWN --stop-signal KILL --network mynet busybox sleep 1000000")
            .split(" ", -1));
    services.awaitConverged("spec");
    Task task = services.awaitTask("spec");
    String node = task.node();
    assertEquals(
        "spec-1-" + node + " " + node + " 65534 /tmp 77 1000",
        sh(
                task,
                "echo $(hostname) $WHERE $(id -u) $(pwd)"
                    + " $(cat /proc/sys/net/ipv4/ip_default_ttl) $(%s)".formatted(OPEN_FILES))
            .strip());
    assertTrue(sh(task, "cat /etc/hosts").contains("192.0.2.77\telsewhere"));
    assertTrue(sh(task, "touch /scratch/x; touch /y 2>&1 || true").contains("Read-only"));
    String engines =
        inspect(task, "{{.HostConfig.Init}} {{.Config.StopSignal}} {{.HostConfig.CapDrop}}");
    assertTrue(engines.matches("true KILL \\[(CAP_)?CHOWN]"), engines);
    assertEquals(
        "98304 1:5",
        sh(task, "echo $(df -k /dev/shm | awk 'END {print $2}') $(stat -c %t:%T /dev/chosen)")
            .strip());
    assertSpecChangesApply();
    removeServices("spec");
  }

  /** Tasks of both runtimes listen on their node's own addresses. */
  @Test
  @Order(11)
  void hostNetworkIsTheNodesOwn() {
    String options = "--network host --constraint node.hostname==n2";
    createService(
        "agent",
        List.of(options.split(" ", -1)),
        "busybox httpd -f -p 9100 -h /etc".split(" ", -1));
    stock.docker(
        "service create -d %s --name process-agent process busybox httpd -f -p 9101 -h /etc"
            .formatted(options)
            .split(" ", -1));
    services.awaitConverged("process-agent");
    for (int port : List.of(9100, 9101)) {
      String url = "http://" + Cluster.address("n2") + ":" + port + "/hostname";
      awaitTrue(url + " answers", () -> cluster.run("client", "curl", "-sfm", "5", url).ok());
    }
    removeServices("agent", "process-agent");
  }

  /** The first has room for two tasks beside its gateway, the virtual IP and two nodes. */
  @Test
  @Order(11)
  void tasksOfSeveralSubnetsReachEachOther() {
    cluster.createNetwork("wide", "--subnet", "10.60.1.0/29", "--subnet", "10.60.2.0/24");
    createService(
        "many",
        List.of("--replicas", "4", "--network", "wide", "-p", "8091:80"),
        "busybox",
        "sh",
        "-c",
        SERVER_SCRIPT);
    List<Task> tasks = services.awaitRunning("many", 4);
    List<String> addresses =
        tasks.stream()
            .map(task -> sh(task, "ip -4 -o addr show dev eth0"))
            .map(shown -> shown.replaceFirst("(?s).*inet ([0-9.]+)/.*", "$1"))
            .toList();
    assertEquals(2, addresses.stream().filter(a -> a.startsWith("10.60.2.")).count(), "" + tasks);
    String ask =
        "for server in many %s; do wget -q -O - http://$server/; done"
            .formatted(String.join(" ", addresses));
    for (Task task : tasks) {
      // Its node may not know all the others yet.
      CommandWait.await("all answer " + task.name())
          .untilAsserted(
              () -> {
                String pages = sh(task, ask);
                assertEquals(
                    5, pages.lines().filter(page -> page.startsWith("task ")).count(), pages);
              });
    }
    for (String node : NODES) {
      awaitTrue(node + " answers", () -> cluster.page(node, 8091).startsWith("task "));
    }
    removeServices("many");
    awaitTrue("the network is unused", () -> cluster.meshctl("n1", "network", "rm", "wide").ok());
  }

  private void assertSpecChangesApply() {
    List<Task> after =
        services.update(
            "spec",
            ("--mount-rm /kept --mount-add type=tmpfs,target=/other,tmpfs-size=1m"
                    + " --host-rm elsewhere --host-add somewhere:192.0.2.78"
                    + " --sysctl-add net.ipv4.ip_default_ttl=78 --ulimit-add nofile=1001 --cap-add CHOWN"
                    + " --cap-drop MKNOD --group-add 7 --dns-search-add some.test")
                .split(" ", -1));
    Task task = after.getFirst();
    String mounts = sh(task, "cat /proc/mounts");
    assertTrue(mounts.contains(" /scratch tmpfs ") && mounts.contains(" /other tmpfs "), mounts);
    assertFalse(mounts.contains(" /kept "), mounts);
    String hosts = sh(task, "cat /etc/hosts");
    assertTrue(hosts.contains("192.0.2.78\tsomewhere") && !hosts.contains("elsewhere"), hosts);
    // The user's own group may be listed too.
    String numbers =
        sh(
            task,
            "cat /proc/sys/net/ipv4/ip_default_ttl; %s; grep ^Groups: /proc/self/status"
                .formatted(OPEN_FILES));
    assertTrue(numbers.matches("(?s)78\\s+1001\\s+Groups:\\s+7\\b.*"), numbers);
    assertTrue(sh(task, "cat /etc/resolv.conf").contains("some.test"));
    String dropped = inspect(task, "{{.HostConfig.CapDrop}}");
    assertTrue(dropped.matches("\\[(CAP_)?MKNOD]"), dropped);
  }

  /** Local copies of the image are enough; the client is warned that they may differ. */
  @Test
  @Order(12)
  void unreachableRegistryGivesWarning() {
    docker("n1", "tag", "busybox", UNREACHABLE_REGISTRY + "busybox").orFail();
    String other = docker("n2", "create", "busybox", "true").orFail().strip();
    docker("n2", "commit", other, UNREACHABLE_REGISTRY + "busybox").orFail();
    docker("n2", "rm", other).orFail();
    CommandResult created =
        cluster.meshctl(
            "n1",
            ("service create -d --name local --replicas 2 --stop-signal KILL "
                    + UNREACHABLE_REGISTRY
                    + "busybox sleep 1000000")
                .split(" ", -1));
    assertTrue(created.ok(), created.err());
    assertTrue(
        created
            .err()
            .startsWith(
                "image "
                    + UNREACHABLE_REGISTRY
                    + "busybox:latest could not be accessed on a registry"),
        created.err());
    services.awaitConverged("local");
    CommandResult shown = cluster.meshctl("n1", "service", "ps", "local");
    assertTrue(
        shown
            .err()
            .matches(
                "image .*busybox:latest is not the same on all nodes:"
                    + " sha256:[0-9a-f]{12} on n[12]; sha256:[0-9a-f]{12} on n[12]\\s*"),
        shown.err());
    removeServices("local");
  }

  @Test
  @Order(12)
  void containersContinueAfterTheirFilesWereCorrupt() {
    Task task = services.awaitTask("there");
    String started = inspect(task, "{{.State.StartedAt}}");
    cluster.script("stop", "--replaced", "n2").orFail();
    cluster.sh(
        "n2", "cd /var/lib/meshd && truncate -s 9 docker-networks.json */" + task.id() + ".json");
    cluster.script("start", "n2").orFail();

    awaitTrue(
        "the task reaches a service",
        () -> docker("n2", "exec", containerName(task), "ping", "-c1", "-W1", "web").ok());
    awaitTrue(
        "n2 is ready",
        () -> cluster.meshctl(List.of("node", "inspect", "n2")).contains("\"ready\""));
    assertEquals(task.id(), services.awaitTask("there").id());
    assertEquals(started, inspect(task, "{{.State.StartedAt}}"));
  }

  @Test
  @Order(13)
  void leavingNodeAndRemovedServicesLeaveNothingBehind() {
    assertEquals("n2", services.awaitTask("there").node());
    cluster.meshctl("n2", "swarm", "leave").orFail();
    awaitNothingLeft("n2");
    awaitTrue("n2 is down", () -> cluster.meshctl("n1", "node", "rm", "n2").ok());
    removeServices("web", "there");
    awaitNothingLeft("n1");
    // Docker waits a second for the end of an endpoint, and then removes its network all the same.
    Path networks = cluster.state().resolve("n1/data/docker-networks.json");
    CommandWait.await("no endpoint and no device is left")
        .untilAsserted(
            () -> {
              JsonNode left = Json.MAPPER.readTree(Files.readAllBytes(networks)).path("endpoints");
              assertEquals(0, left.size(), left.toString());
              for (String node : NODES) {
                String links = cluster.sh(node, "ip -o link");
                assertFalse(links.contains(": mt") || links.contains(": mfc"), links);
              }
            });
  }

  private void awaitNothingLeft(String node) {
    String format = "{{.Names}} {{.Status}}";
    CommandWait.await("the containers of " + node + " are gone")
        .untilAsserted(
            () ->
                assertEquals(
                    List.of(),
                    nonBlankLines(docker(node, "ps", "-a", "--format", format).orFail())));
    awaitTrue(
        "the networks of " + node + " are gone",
        () ->
            nonBlankLines(docker(node, "network", "ls", "-q", "-f", "driver=meshd").orFail())
                .isEmpty());
  }

  @Test
  @Order(14)
  void errorWithoutEngineNamesProcessRuntime() {
    cluster.script("stop", "--docker", "n1").orFail();
    awaitTrue(
        "the refusal names the other runtime",
        () ->
            cluster
                .meshctl("n1", "service", "create", "-d", "--name", "no", "busybox")
                .err()
                .contains("use --runtime process"));
  }
}
