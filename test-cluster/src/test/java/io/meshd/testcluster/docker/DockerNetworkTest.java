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
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Containers that users start with docker on networks of the swarm.
 *
 * <p>The class is longer than most because its tests go on with each other's containers and count
 * what is left of them.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@Scenario
class DockerNetworkTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final List<String> NODES = List.of("n1", "n2");

  private final Cluster cluster = Cluster.shared(DockerNetworkTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void networks() {
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "--attachable", "mynet"));
    cluster.meshctl(
        List.of("network", "create", "--driver", "overlay", "--attachable", "--ipv6", "other"));
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "closed"));
    for (String node : NODES) {
      awaitNetwork(node, "-o", "mesh.network=mynet", "mynet");
      // The network "other" is found by its subnet and its name, without the option mesh.network.
      awaitNetwork(node, "--subnet", "10.0.2.0/24", "other");
    }
  }

  /** Creates a network of the Engine. A busy node may hear of the swarm's only after a while. */
  private void awaitNetwork(String node, String... args) {
    CommandWait.await("a network on " + node)
        .until(() -> createNetwork(node, args), CommandResult::ok);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private CommandResult docker(String node, String... args) {
    return cluster.engine(node, args);
  }

  private CommandResult createNetwork(String node, String... args) {
    List<String> line =
        new ArrayList<>(List.of("network", "create", "-d", "meshd", "--ipam-driver", "meshd"));
    line.addAll(List.of(args));
    return docker(node, line.toArray(String[]::new));
  }

  /** Starts a container that only sleeps and ends at once when it is stopped. */
  private void run(String node, String name, String... options) {
    List<String> line =
        new ArrayList<>(List.of("run", "-d", "--stop-signal", "KILL", "--name", name));
    line.addAll(List.of(options));
    line.addAll(List.of("busybox", "sleep", "1000000"));
    docker(node, line.toArray(String[]::new)).orFail();
  }

  private String sh(String node, String container, String script) {
    return docker(node, "exec", container, "sh", "-c", script).orFail();
  }

  /** Whether the container can ping every target. */
  private boolean reaches(String node, String container, String... targets) {
    String ping = "ping -c 1 -W 1 ";
    String all = ping + String.join(" && " + ping, targets);
    return docker(node, "exec", container, "sh", "-c", all).ok();
  }

  private void awaitReached(String node, String container, String... targets) {
    CommandWait.await(container + " reaches " + List.of(targets))
        .until(() -> reaches(node, container, targets));
  }

  private String address(String node, String container, String network) {
    String format = "{{(index .NetworkSettings.Networks \"" + network + "\").IPAddress}}";
    return docker(node, "inspect", "-f", format, container).orFail().strip();
  }

  private void remove(String node, String... containers) {
    List<String> line = new ArrayList<>(List.of("rm", "-f"));
    line.addAll(List.of(containers));
    docker(node, line.toArray(String[]::new)).orFail();
  }

  /**
   * What the nodes hold for containers on networks of the swarm.
   *
   * @param endpoints in the whole cluster
   * @param bound endpoints in each node's record of Docker networks
   * @param devices of containers that lie in each node's own namespace
   */
  private record Inventory(int endpoints, List<Integer> bound, List<Integer> devices) {
    static final Inventory NONE = new Inventory(0, List.of(0, 0), List.of(0, 0));
  }

  /** The inventory with one running container on each node. */
  private static final Inventory ONE_ON_EACH = new Inventory(2, List.of(1, 1), List.of(0, 0));

  private Inventory inventory() {
    long endpoints = cluster.meshctl(List.of("endpoint", "ls")).lines().skip(1).count();
    return new Inventory(
        (int) endpoints,
        NODES.stream().map(this::bound).toList(),
        NODES.stream().map(this::devices).toList());
  }

  private int bound(String node) {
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

  /** Container devices that are in the node's own namespace and not in a container. */
  private int devices(String node) {
    return (int)
        cluster.sh(node, "ip -o link").lines().filter(line -> line.contains(": mt")).count();
  }

  private void awaitInventory(Inventory wanted) {
    CommandWait.await("what is left of containers")
        .untilAsserted(() -> assertEquals(wanted, inventory()));
  }

  @Test
  @Order(1)
  void containersOfTwoNodesReachEachOther() {
    run("n1", "one", "--network", "mynet");
    run("n2", "two", "--network", "mynet", "--network-alias", "second", "--restart", "always");
    String two = address("n2", "two", "mynet");
    String hex =
        String.format(
            "%02x:%02x:%02x:%02x",
            Arrays.stream(two.split("\\.", -1)).map(Integer::valueOf).toArray());
    String link = sh("n2", "two", "ip addr show dev eth0");
    assertTrue(link.contains("02:42:" + hex) && link.contains("mtu 1450"), link);
    awaitReached("n1", "one", two);
    assertEquals(ONE_ON_EACH, inventory());
  }

  @Test
  @Order(2)
  void containersResolveSwarmNamesAndVirtualIps() {
    services.create(
        "web", List.of("--network", "mynet", "--replicas", "2"), Cluster.pageServer(), "80");
    awaitReached("n1", "one", "two", "second", "two.mynet", "web");
    String[] ask = {"exec", "one", "wget", "-q", "-O", "-", "http://web/"};
    CommandWait.await("a page").until(() -> docker("n1", ask).out().startsWith("task "));
    assertFalse(reaches("n1", "one", "nobody"));
    // A task resolves and reaches the containers too.
    Task task = services.running("web").getFirst();
    String reach = "ping -c 1 -W 5 second && ping -c 1 -W 5 one";
    CommandWait.await(reach).until(() -> services.exec(task, "sh", "-c", reach).ok());
    cluster.meshctl(List.of("service", "rm", "web"));
  }

  /** The other network has IPv6 too. */
  @Test
  @Order(3)
  void containerJoinsSecondNetwork() {
    docker("n1", "network", "connect", "--ip", "10.0.2.77", "other", "one").orFail();
    run("n2", "elsewhere", "--network", "other");
    assertEquals("10.0.2.77", address("n1", "one", "other"));
    String format = "{{(index .NetworkSettings.Networks \"other\").GlobalIPv6Address}}";
    String here = docker("n2", "inspect", "-f", format, "elsewhere").orFail();
    assertTrue(sh("n2", "elsewhere", "ip -6 addr show dev eth0").contains(here.strip() + "/64"));
    awaitReached("n1", "one", "elsewhere", "-6 elsewhere", "two");
    assertFalse(reaches("n2", "elsewhere", "two"));
    assertEquals(new Inventory(4, List.of(2, 2), List.of(0, 0)), inventory());
  }

  @Test
  @Order(4)
  void restartedContainerKeepsNameWithNewAddress() {
    String before = address("n2", "two", "mynet");
    docker("n2", "restart", "-t", "0", "two").orFail();
    assertNotEquals(before, address("n2", "two", "mynet"));
    awaitReached("n1", "one", "second");
    docker("n2", "rename", "elsewhere", "there").orFail();
    awaitReached("n1", "one", "there");
    CommandWait.await("the old name is gone").until(() -> !reaches("n1", "one", "elsewhere"));
  }

  @Test
  @Order(5)
  void invalidRequestsAreRefusedInOneSentence() {
    assertRefused(
        "network closed not manually attachable",
        createNetwork("n1", "-o", "mesh.network=closed", "c"));
    assertRefused(
        "network nowhere not found", createNetwork("n1", "-o", "mesh.network=nowhere", "n"));
    assertRefused(
        "a meshd network gets its addresses from the swarm",
        docker("n1", "network", "create", "-d", "meshd", "m"));
    assertRefused(
        "no swarm network has the subnet", createNetwork("n1", "--subnet", "10.9.0.0/24", "s"));
    assertRefused(
        "is configured in the swarm: omit --ipv6",
        createNetwork("n1", "--ipv6", "-o", "mesh.network=mynet", "v6"));
    String taken = address("n2", "two", "mynet");
    // A network that is named only by its own name is checked when a container uses it.
    createNetwork("n1", "closed").orFail();
    assertRefused(
        "network closed not manually attachable",
        docker("n1", "run", "--rm", "--network", "closed", "busybox", "true"));
    docker("n1", "network", "rm", "closed").orFail();
    assertRefused(
        "Address already in use",
        docker(
            "n2",
            "run",
            "--rm",
            "--network",
            "other",
            "--ip",
            address("n1", "one", "other"),
            "busybox",
            "true"));
    assertFalse(cluster.meshctl("n1", "network", "rm", "mynet").ok(), "it is in use by " + taken);
    awaitInventory(new Inventory(4, List.of(2, 2), List.of(0, 0)));
  }

  private static void assertRefused(String words, CommandResult result) {
    assertFalse(result.ok(), result.command());
    assertTrue(result.err().contains(words), result.err());
    assertFalse(result.err().contains("Exception"), result.err());
  }

  /** A container that stops while meshd is away loses its endpoint when meshd is back. */
  @Test
  @Order(6)
  void containersSurviveKilledMeshd() {
    run("n2", "stopped", "--network", "mynet");
    awaitReached("n2", "two", "one");
    String two = address("n2", "two", "mynet"); // the others forget its name when n2 is silent
    cluster.kill("n2");
    awaitReached("n1", "one", two); // the kernel of n2 carries frames
    // Docker retries each call to an absent plugin for 15 seconds.
    docker("n2", "stop", "-t", "0", "stopped").orFail();
    assertEquals(1, devices("n2"), "Docker has given the device back");
    awaitReached("n2", "two", "two"); // the Engine answers its own names again
    cluster.start("n2");
    awaitInventory(new Inventory(4, List.of(2, 2), List.of(0, 0)));
    awaitReached("n1", "one", "two", "there");
    awaitReached("n2", "two", "one");
    docker("n2", "start", "stopped").orFail();
    awaitReached("n1", "one", "stopped", "two", "there", "-6 there");
    docker("n1", "network", "disconnect", "other", "one").orFail();
    assertFalse(reaches("n1", "one", "there"));
    awaitReached("n1", "one", "two");
    remove("n2", "stopped", "there");
    awaitInventory(ONE_ON_EACH);
  }

  /** dockerd without live-restore ends its containers when it starts again. */
  @Test
  @Order(7)
  void containersReturnAfterDockerdIsKilled() {
    cluster.script("kill", "--docker", "n2").orFail();
    cluster.script("start", "--docker", "n2").orFail();
    awaitReached("n1", "one", "two");
    awaitInventory(ONE_ON_EACH);
  }

  @Test
  @Order(8)
  void nodeReturnsWithItsContainersAfterPowerLoss() {
    cluster.cutPower("n2");
    cluster.start("n2");
    awaitReached("n1", "one", "two");
    awaitInventory(ONE_ON_EACH);
  }

  @Test
  @Order(9)
  @Timeout(value = 40, unit = TimeUnit.MINUTES)
  void shortLivedContainersLeaveNothingBehind() {
    for (int i = 0; i < (LONG ? 200 : 0); i++) {
      runShortLived("n2").orFail();
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<CompletableFuture<CommandResult>> runs =
          IntStream.range(0, LONG ? 50 : 6)
              .mapToObj(
                  i ->
                      CompletableFuture.supplyAsync(() -> runShortLived(NODES.get(i % 2)), threads))
              .toList();
      runs.forEach(run -> run.join().orFail());
    }
    awaitInventory(ONE_ON_EACH);
  }

  /** Runs a container that pings {@code one} a few times and ends. */
  private CommandResult runShortLived(String node) {
    return docker(
        node, "run --rm --network mynet busybox ping -c 3 -i 0.3 -W 60 one".split(" ", -1));
  }

  @Test
  @Order(10)
  void floodingContainerDoesNotStarveOthers() {
    services.create(
        "sink", List.of("--network", "mynet", "--constraint", "node.hostname==n1"), "iperf3", "-s");
    run("n2", "hostile", "--network", "mynet", "--cap-add", "NET_ADMIN");
    String one = address("n1", "one", "mynet");
    awaitReached("n2", "two", one);
    awaitReached("n2", "hostile", "tasks.sink");
    // The container sends as fast as it can to a task on another node, until the checks are done.
    String sink = services.address(services.awaitTask("sink"), "eth0");
    String pid = docker("n2", "inspect", "-f", "{{.State.Pid}}", "hostile").orFail();
    String flood =
        cluster.sh(
            "n2",
            "nsenter --net=/proc/%s/ns/net iperf3 -u -b 0 -l 64 -t 600 -c %s >/dev/null 2>&1 & echo $!"
                .formatted(pid, sink));
    try {
      CommandWait.await("a flood").until(() -> packets("n2", "hostile") > 50_000);
      assertReaches("two", one);
      // The same flood goes to a MAC address that no endpoint has.
      long unknown = counter("unknown_mac");
      sh("n2", "hostile", "arp -s " + sink + " 02:42:0a:00:01:fe");
      CommandWait.await("frames to nobody").until(() -> counter("unknown_mac") > unknown + 10_000);
      assertReaches("two", one);
    } finally {
      cluster.run("n2", "kill", flood);
    }
    cluster.meshctl(List.of("service", "rm", "sink"));
  }

  /** The container "hostile" is the one that flooded in the test before. */
  @Test
  @Order(11)
  void forgedAddressesAreDroppedAndCounted() {
    String one = address("n1", "one", "mynet");
    String victim = address("n2", "two", "mynet");
    awaitReached("n2", "hostile", one);
    long ip = counter("spoofed_ip");
    sh("n2", "hostile", "ip addr add " + victim + "/32 dev eth0");
    assertFalse(
        docker("n2", "exec", "hostile", "ping", "-c", "3", "-W", "1", "-I", victim, one).ok());
    assertTrue(counter("spoofed_ip") > ip);
    long mac = counter("spoofed_mac");
    sh("n2", "hostile", "ip link set dev eth0 address 02:42:0a:00:01:fe");
    assertFalse(reaches("n2", "hostile", one));
    assertTrue(counter("spoofed_mac") > mac);
    awaitReached("n2", "two", one);
    remove("n2", "two", "hostile");
    remove("n1", "one");
    awaitInventory(Inventory.NONE);
  }

  /**
   * Engine 28 can keep a removed endpoint in its cache until it restarts, if the network is
   * inspected meanwhile. That happens on its own bridges too.
   */
  @Test
  @Order(12)
  void emptyNetworkCanBeRemoved() {
    for (String node : NODES) {
      assertEquals(
          "0",
          docker(node, "network", "inspect", "-f", "{{len .Containers}}", "mynet")
              .orFail()
              .strip());
      CommandResult removal = docker(node, "network", "rm", "mynet");
      if (cluster.hasEngine28() && removal.err().contains("has active endpoints")) {
        System.out.println("restarting the Engine of " + node + ": " + removal.err());
        cluster.script("kill", "--docker", node).orFail();
        cluster.script("start", "--docker", node).orFail();
        removal = docker(node, "network", "rm", "mynet");
      }
      removal.orFail();
    }
  }

  private long packets(String node, String container) {
    return Long.parseLong(sh(node, container, "cat /sys/class/net/eth0/statistics/tx_packets"));
  }

  /**
   * Asserts that at least four of five pings are answered: one may be lost in a queue of the node's
   * kernel that other traffic has filled.
   */
  private void assertReaches(String container, String target) {
    String answer =
        docker("n2", "exec", container, "ping", "-c", "5", "-i", "0.2", "-W", "2", target).out();
    assertTrue(
        answer.contains("5 packets received") || answer.contains("4 packets received"), answer);
  }

  private long counter(String name) {
    return cluster
        .meshctl("n2", "counters")
        .orFail()
        .lines()
        .filter(line -> line.matches(".*\\b" + name + "\\s.*"))
        .mapToLong(line -> Long.parseLong(line.replaceFirst(".*\\s", "")))
        .sum();
  }
}
