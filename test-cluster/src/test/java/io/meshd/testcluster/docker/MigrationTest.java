package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * A Docker Swarm on its usual ports, whose networks are carried by meshd on other ports. The
 * manager of the Docker Swarm is n1, the manager of meshd is n2.
 *
 * <p>{@code -Dmeshd.moves=N} ends with N moves from a Docker Swarm to meshd, each with its
 * rollback; {@code -Dmeshd.long=true} with five.
 */
@Scenario
public class MigrationTest {
  private static final List<String> NODES = List.of("n1", "n2");
  private static final String PLUGIN = "meshd-swarm:latest";
  private static final String SERVER_SCRIPT =
      "mkdir -p /w && hostname > /w/index.html; trap exit TERM; busybox httpd -f -p 80 -h /w &"
          + " wait";

  private final Cluster cluster =
      Cluster.up(
          MigrationTest.class,
          "--nodes",
          "2",
          "--bare",
          "--docker",
          "--flags",
          "--listen-addr 0.0.0.0:2387 --gossip-port 7956");

  private String vip = "";

  /** The error of swarm init on the Docker Swarm's VXLAN port. */
  private String portRefusal = "";

  /** The image busybox by its ID, so that no registry is asked. */
  private String image = "";

  @BeforeAll
  void swarms() {
    image = docker("n1", "image", "inspect", "-f", "{{.Id}}", "busybox").orFail().strip();
    docker("n1", "swarm", "init", "--advertise-addr", Cluster.address("n1")).orFail();
    String worker = docker("n1", "swarm", "join-token", "-q", "worker").orFail().strip();
    docker("n2", "swarm", "join", "--token", worker, Cluster.address("n1") + ":2377").orFail();
    NODES.forEach(cluster::start);
    String address = Cluster.address("n2") + ":2387";
    CommandWait.await("the Docker Swarm has the VXLAN port").until(() -> hasVxlanPort("n2"));
    portRefusal = cluster.meshctl("n2", "swarm", "init", "--advertise-addr", address).err();
    cluster
        .meshctl("n2", "swarm", "init", "--advertise-addr", address, "--data-path-port", "4790")
        .orFail();
    String token = cluster.meshctl("n2", "swarm", "join-token", "-q", "worker").orFail().strip();
    cluster
        .meshctl(
            "n1",
            "swarm",
            "join",
            "--advertise-addr",
            Cluster.address("n1") + ":2387",
            "--token",
            token,
            address)
        .orFail();
    for (String node : NODES) {
      assertEquals(PLUGIN, cluster.meshctl(node, "plugin", "install").orFail().strip());
    }
    // A Docker Swarm reads the plugins of its nodes every ten seconds.
    String plugins = "{{json .Description.Engine.Plugins}}";
    for (String node : NODES) {
      CommandWait.await("the Docker Swarm knows the plugin of " + node)
          .until(
              () -> docker("n1", "node", "inspect", "-f", plugins, node).orFail().contains(PLUGIN));
    }
    docker("n1", "network", "create", "-d", PLUGIN, "--subnet", "10.50.0.0/24", "swnet").orFail();
    // Engine 29 hides a network until its driver has allocated it.
    CommandWait.await("the Docker Swarm shows the network")
        .until(() -> docker("n1", "network", "inspect", "swnet").ok());
    docker(
            "n1",
            "service",
            "create",
            "--detach",
            "--no-resolve-image",
            "--name",
            "web",
            "--replicas",
            "2",
            "--network",
            "swnet",
            "--restart-delay",
            "1s",
            image,
            "sh",
            "-c",
            SERVER_SCRIPT)
        .orFail();
    awaitRunning(2);
    vip = virtualIp();
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private CommandResult docker(String node, String... args) {
    return cluster.engine(node, args);
  }

  private boolean hasVxlanPort(String node) {
    return !cluster.sh(node, "ss -Huln 'sport = :4789'").isBlank();
  }

  private String virtualIp() {
    String format = "{{(index .Endpoint.VirtualIPs 0).Addr}}";
    String address = docker("n1", "service", "inspect", "-f", format, "web").orFail().strip();
    assertTrue(address.startsWith("10.50.0.") && address.endsWith("/24"), address);
    return address.substring(0, address.indexOf('/'));
  }

  private void awaitRunning(int tasks) {
    CommandWait.await(tasks + " tasks run")
        .untilAsserted(() -> assertEquals(tasks, containers().size()));
  }

  /** The containers of all tasks, each as "NODE ID". */
  private List<String> containers() {
    List<String> all = new ArrayList<>();
    for (String node : NODES) {
      docker(node, "ps", "-q", "--filter", "label=com.docker.swarm.service.name=web")
          .orFail()
          .lines()
          .forEach(id -> all.add(node + " " + id));
    }
    return all;
  }

  private String containerOn(String node) {
    return findOn(containers(), node).orElseThrow();
  }

  private static Optional<String> findOn(List<String> containers, String node) {
    return containers.stream()
        .filter(container -> container.startsWith(node + " "))
        .map(container -> container.substring(node.length() + 1))
        .findFirst();
  }

  private CommandResult sh(String node, String container, String script) {
    return docker(node, "exec", container, "sh", "-c", script);
  }

  /**
   * Waits until a task on every node has had answers from all tasks, by the virtual IP and by the
   * service's name, and no request fails any more.
   */
  private void awaitAnswers(int tasks) {
    String ask =
        "for i in 1 2 3 4 5 6 7 8 9 10; do for place in %s web; do".formatted(vip)
            + " page=$(timeout 10 wget -q -O - http://$place/) || exit 1;"
            + " echo $place $page; done; done";
    Set<String> answered = new TreeSet<>();
    // Each look starts more than a hundred processes.
    CommandWait.await(tasks + " tasks answer on every node")
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(
            () -> {
              List<String> containers = containers();
              assertEquals(tasks, containers.size());
              Set<String> wanted = new TreeSet<>();
              Set<String> answers = new TreeSet<>();
              for (String node : NODES) {
                Optional<String> container = findOn(containers, node);
                if (container.isPresent()) {
                  for (String task : containers) {
                    String name = task.replaceFirst(".* ", "");
                    wanted.add(node + " " + vip + " " + name);
                    wanted.add(node + " web " + name);
                  }
                  sh(node, container.get(), ask)
                      .orFail()
                      .lines()
                      .forEach(answer -> answers.add(node + " " + answer));
                }
              }
              assertTrue(wanted.containsAll(answers), () -> answers + ", not only of " + wanted);
              answered.addAll(answers);
              answered.retainAll(wanted);
              assertEquals(wanted, answered);
            });
  }

  @Test
  @Order(1)
  void tasksReachEachOtherAndTheVirtualIp() {
    awaitAnswers(2);
    String there =
        docker(
                "n2",
                "inspect",
                "-f",
                "{{.NetworkSettings.Networks.swnet.IPAddress}}",
                containerOn("n2"))
            .orFail()
            .strip();
    sh("n1", containerOn("n1"), "ping -c 1 -W 60 " + there + " && ping -c 1 -W 60 " + vip).orFail();
    String link = sh("n1", containerOn("n1"), "ip addr show dev eth0").orFail();
    assertTrue(link.contains("02:42:0a:32:00:") && link.contains("mtu 1450"), link);
  }

  @Test
  @Order(1)
  void runningDockerSwarmKeepsItsVxlanPort() {
    assertTrue(
        portRefusal.matches(
            ".*port 4789/udp is already in use by the VXLAN device vxlan0 in the network namespace"
                + " /run/docker/netns/.*: take this node out of its Docker Swarm"
                + ".* and restart Docker, .*--data-path-port"),
        portRefusal);
    assertTrue(hasVxlanPort("n2"));
  }

  @Test
  @Order(2)
  void meshdListsSwarmNetworkButRefusesToRemoveIt() {
    assertTrue(cluster.meshctl("n2", "network", "ls").orFail().contains("swnet"));
    CommandResult removed = cluster.meshctl("n2", "network", "rm", "swnet");
    assertTrue(
        removed.err().contains("belongs to the Docker Swarm: remove it there"), removed.err());
  }

  @Test
  @Order(2)
  void panelsGetAnswersOfDockerSwarm() throws IOException {
    var docker = new PanelCalls(new NodeApi(cluster.state(), "n1", "/run/docker.sock"), image);
    var meshd = new PanelCalls(new NodeApi(cluster.state(), "n2"), image);
    Map<String, NodeApi.Answer> dockers = docker.play();
    // A worker's Engine removes a network later than its manager; until then its name is taken.
    CommandWait.await("the Engine of n2 has removed the network")
        .until(
            () ->
                !docker("n2", "network", "ls", "--format", "{{.Name}}").orFail().contains("panel"));
    Set<String> differences = PanelCalls.differences(dockers, meshd.play());
    assertTrue(differences.isEmpty(), () -> String.join("\n", differences));
  }

  @Test
  @Order(3)
  void virtualIpFollowsScalingAndDeadTasks() {
    docker("n1", "service", "scale", "--detach", "web=1").orFail();
    awaitAnswers(1);
    docker("n1", "service", "scale", "--detach", "web=3").orFail();
    awaitAnswers(3);
    docker("n2", "rm", "-f", containerOn("n2")).orFail();
    awaitAnswers(3);
  }

  @Test
  @Order(4)
  @LongTier
  void networkSurvivesRestartsOfMeshdAndDocker() {
    cluster.stop("n1");
    cluster.start("n1");
    awaitAnswers(3);
    cluster.script("stop", "--docker", "n1").orFail();
    cluster.script("start", "--docker", "n1").orFail();
    awaitAnswers(3);
    // A Docker Engine disables its plugin if the plugin does not answer while the Engine starts.
    cluster.script("stop", "--docker", "n2").orFail();
    cluster.stop("n2");
    cluster.script("start", "--docker", "n2").orFail();
    cluster.start("n2");
    CommandWait.await("the plugin of n2 is enabled")
        .until(
            () ->
                docker("n2", "plugin", "inspect", "-f", "{{.Enabled}}", PLUGIN)
                    .out()
                    .contains("true"));
    awaitRunning(3);
    // The added task goes to the node that has lost its own.
    docker("n1", "service", "scale", "--detach", "web=4").orFail();
    awaitAnswers(4);
  }

  @Test
  @Order(5)
  void networkRemovalLeavesNothingBehind() {
    docker("n1", "service", "rm", "web").orFail();
    awaitRunning(0);
    CommandWait.await("the network is removed")
        .until(() -> docker("n1", "network", "rm", "swnet").ok());
    CommandWait.await("what is left")
        .untilAsserted(
            () -> {
              String networks = cluster.meshctl("n2", "network", "ls").orFail();
              assertTrue(!networks.contains("swnet"), networks);
              String endpoints = cluster.meshctl("n2", "endpoint", "ls").orFail();
              assertEquals(1, endpoints.lines().count(), endpoints);
              for (String node : NODES) {
                assertEquals(0, boundEndpoints(node), node);
                assertEquals("", cluster.sh(node, "ip -o link | grep ': mt' || true"), node);
              }
            });
    for (String node : NODES) {
      cluster.meshctl(node, "plugin", "rm").orFail();
      assertTrue(!docker(node, "plugin", "inspect", PLUGIN).ok());
    }
  }

  /** Follows docs/manual/MIGRATING.md for nodes that stay, up to the way back. */
  @Test
  @Order(6)
  void meshdTakesDockerSwarmOver() throws IOException {
    docker("n1", "node", "promote", "n2").orFail();
    CommandWait.await("n2 is a manager of the Docker Swarm")
        .until(
            () -> docker("n2", "info", "-f", "{{.Swarm.ControlAvailable}}").out().contains("true"));
    docker("n1", "node", "update", "--label-add", "zone=a", "n1").orFail();
    docker("n1", "network", "create", "-d", "overlay", "--subnet", "10.60.0.0/24", "shop").orFail();
    Path secrets = Files.createDirectories(cluster.state().resolve("secrets"));
    String key = Files.writeString(secrets.resolve("key"), "s3cret").toString();
    docker("n1", "secret", "create", "key", key).orFail();
    docker("n1", "config", "create", "site", key).orFail();
    String options =
        "--detach --no-resolve-image --name shop --network shop --publish 8080:80 --secret key"
            + " --config source=site,target=/w/index.html --constraint node.labels.zone==a";
    List<String> create = new ArrayList<>(List.of("service", "create"));
    create.addAll(List.of(options.split(" ", -1)));
    create.addAll(
        List.of(image, "sh", "-c", "cp /run/secrets/key /w/key; exec httpd -f -p 80 -h /w"));
    docker("n1", create.toArray(String[]::new)).orFail();

    String once = "service create -d --no-resolve-image --name seed --restart-condition none ";
    docker("n1", (once + image + " true").split(" ", -1)).orFail();
    CommandWait.await("seed completes")
        .until(() -> docker("n1", "service", "ps", "seed").out().contains("Complete"));

    String preview = "meshctl swarm import --dry-run --secrets " + secrets;
    String plan = cluster.run("n2", preview.split(" ", -1)).orFail();
    assertTrue(plan.contains("(scaled to 0 replicas because its tasks had finished"), plan);
    assertTrue(plan.contains("service  shop     would be created\n"), plan);
    assertTrue(plan.contains("node     n1       would be updated (zone=a"), plan);
    String engine = "unix://" + cluster.inside("n2", "/run/docker.sock");
    String refusal = importSwarm("--from", engine).err();
    assertTrue(refusal.startsWith("n2 is still a node of the Docker Swarm"), refusal);
    String file = cluster.state().resolve("swarm.json").toString();
    importSwarm("--from", engine, "--save", file).orFail();
    for (String node : NODES) {
      docker(node, "swarm", "leave", "--force").orFail();
    }

    importSwarm("--secrets", secrets.toString(), file).orFail();
    for (String node : NODES) {
      CommandWait.await("the service answers on " + node)
          .until(
              () ->
                  cluster.page(node, 8080).equals("s3cret")
                      && cluster
                          .run("client", "curl", "-s", url(node, "key"))
                          .out()
                          .equals("s3cret"));
    }
    assertEquals("", cluster.meshctl("n2", List.of("service", "ps", "-q", "seed")));
    String again = importSwarm(file).orFail();
    assertTrue(again.strip().endsWith("Nothing was changed."), again);
  }

  /** dockerd leaves such a namespace only sometimes, so the test makes one, as if encrypted. */
  @Test
  @Order(7)
  void vxlanDeviceOfFormerDockerSwarmIsDeleted() {
    endDockerSwarm("n1");
    cluster.meshctl("n1", "swarm", "leave", "--force").orFail();
    cluster.sh(
        "n1",
        """
        netns=/run/docker/netns/1-0123456789 && touch $netns && unshare --net=$netns true &&
          ip link add vxlan0 netns $netns type vxlan id 4999 dstport 4789 &&
          nsenter --net=$netns ip link set vxlan0 up &&
          rule='-p udp --dport 4789' u32='-m u32 --u32 0>>22&0x3C@12&0xFFFFFF00' &&
          iptables -A INPUT $rule -m policy --dir in --pol none -j DROP -m bpf --bytecode \
            '7,32 0 0 4294963252,7 0 0 0,64 0 0 4,116 0 0 8,21 1 0 4999,6 0 0 0,6 0 0 4294967295' &&
          iptables -t mangle -A OUTPUT $rule $u32=$((4999 << 8)) -j MARK --set-mark 13681891 &&
          iptables -A INPUT $rule $u32=$((0xabcd << 8)) -j DROP
        """);
    assertTrue(hasVxlanPort("n1"));
    String address = Cluster.address("n1") + ":2387";
    cluster.meshctl("n1", "swarm", "init", "--advertise-addr", address).orFail();
    String rules = cluster.sh("n1", "{ iptables -S INPUT; iptables -t mangle -S; } | grep 4789");
    assertTrue(rules.matches(".*=0xabcd00\" -j DROP"), "only that of another VNI: " + rules);
  }

  @Test
  @Order(8)
  void documentedMoveAndRollbackWorkRepeatedly() throws IOException {
    int moves = Integer.getInteger("meshd.moves", Boolean.getBoolean("meshd.long") ? 5 : 0);
    assumeTrue(moves > 0, "needs -Dmeshd.moves=N or -Dmeshd.long=true");
    Files.delete(cluster.state().resolve("flags")); // meshd gets Docker's ports
    for (String node : NODES.reversed()) {
      endDockerSwarm(node);
      // These fail where an earlier test has done the same.
      var _ = cluster.meshctl(node, "plugin", "rm");
      var _ = cluster.meshctl(node, "swarm", "leave", "--force");
      cluster.stop(node);
      cluster.start(node);
    }
    Migration move = new Migration(cluster, image);
    move.createDockerSwarm();
    for (int i = 0; i < moves; i++) {
      move.move();
      move.rollBack();
    }
    for (String node : NODES) {
      Files.readAllLines(cluster.state().resolve(node).resolve("meshd.log")).stream()
          .filter(line -> line.contains("a former Docker Swarm left"))
          .forEach(line -> System.out.println(node + ": " + line));
    }
  }

  /** Restarts a dockerd that keeps its gossip port after it has left, as meshd's error advises. */
  private void endDockerSwarm(String node) {
    var _ = docker(node, "swarm", "leave", "--force"); // fails if an earlier test has done it
    if (!cluster.sh(node, "ss -Htln 'sport = :7946'").isBlank()) {
      cluster.script("stop", "--docker", node).orFail();
      cluster.script("start", "--docker", node).orFail();
    }
  }

  private CommandResult importSwarm(String... options) {
    List<String> words = new ArrayList<>(List.of("swarm", "import"));
    words.addAll(List.of(options));
    return cluster.meshctl("n2", words.toArray(String[]::new));
  }

  private static String url(String node, String page) {
    return "http://%s:8080/%s".formatted(Cluster.address(node), page);
  }

  private int boundEndpoints(String node) {
    try {
      JsonNode file =
          Json.MAPPER.readTree(
              Files.readAllBytes(
                  cluster.state().resolve(node).resolve("data/docker-networks.json")));
      return file.path("endpoints").size();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
