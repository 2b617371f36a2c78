package io.meshd.testcluster.managers;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ReleasedMeshctl;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.peer.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades three managers from the released meshd to the current one, daemon after daemon, while
 * clients send requests. Everything that users made stays as it was, and the released meshctl still
 * works.
 *
 * <p>With {@code -Dmeshd.long=true} there are forty more services, and old and new daemons run
 * together for a minute after each replacement. The class is skipped, with a message, where the
 * project's git history is missing.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UpgradeTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final int EXTRA_SERVICES = LONG ? 40 : 0;
  private static final Duration MIXED_VERSIONS_TIME = Duration.ofSeconds(LONG ? 60 : 0);
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration API_TIMEOUT = Duration.ofSeconds(20);
  private static final int NO_HISTORY_EXIT_CODE = 3;
  private static final int PORT = 8080;
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  /** Parts of the errors with which a released daemon times out; the test then tries again. */
  private static final List<String> GAVE_UP =
      List.of("no answer", "request timed out", "does not have a leader");

  /** API paths that show everything that users make. */
  private static final List<String> API_PATHS =
      List.of("/swarm", "/networks", "/services", "/nodes", "/tasks", "/mesh/v1/endpoints");

  /** Fields that show the momentary state of an object and may change by themselves. */
  private static final Set<String> VOLATILE_FIELDS =
      Set.of("Version", "UpdatedAt", "Timestamp", "Message", "Leader", "Engine");

  /** End of the line that {@link #apiLines} gives for a task that is to run. */
  private static final String RUNNING = "/DesiredState = \"running\"";

  @TempDir Path folder;

  private final Cluster cluster = Cluster.up(UpgradeTest.class, "--bare");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private @Nullable ReleasedMeshctl meshctl;

  @BeforeAll
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void releasedCluster() throws Exception {
    meshctl = new ReleasedMeshctl(releasedBuild(), cluster.state());
    for (String node : NODES) {
      cluster.script("lib/released", node).orFail();
    }
    await().atMost(Duration.ofMinutes(20)).until(this::swarmForms);
  }

  /**
   * Makes all nodes managers of one swarm. On a busy machine the released build gives up a join
   * before the manager answers, and the manager may admit the node all the same. So all nodes leave
   * then, and this returns false.
   */
  private boolean swarmForms() throws Exception {
    List<String> members = new ArrayList<>();
    try {
      released("n1", "swarm", "init", "--advertise-addr", Cluster.address("n1"));
      members.add("n1");
      String token = released("n1", "swarm", "join-token", "-q", "manager");
      String first = Cluster.address("n1") + ":2377";
      for (String node : List.of("n2", "n3")) {
        String own = Cluster.address(node);
        released(node, "swarm", "join", "--advertise-addr", own, "--token", token, first);
        members.add(node);
      }
      return true;
    } catch (AssertionError e) {
      if (GAVE_UP.stream().noneMatch(String.valueOf(e.getMessage())::contains)) {
        throw e;
      }
      System.out.println("the released nodes begin again: " + e.getMessage());
      for (String node : members.reversed()) {
        released(node, "swarm", "leave", "--force");
      }
      return false;
    }
  }

  @AfterAll
  void down() throws IOException {
    cluster.close();
    if (meshctl != null) {
      meshctl.close();
    }
  }

  private String released(String node, String... args) throws Exception {
    return requireNonNull(meshctl).run(node, args);
  }

  /** Returns the folder of the released build, which takes long to make the first time. */
  private Path releasedBuild() throws IOException, InterruptedException {
    Path output = cluster.state().resolve("released");
    int exitCode = cluster.startScript(output, "lib/released").waitFor();
    String answer = Files.readString(output).strip();
    if (exitCode == NO_HISTORY_EXIT_CODE) {
      System.out.println("UpgradeTest is skipped: " + answer);
    }
    assumeTrue(exitCode != NO_HISTORY_EXIT_CODE, answer);
    assertEquals(0, exitCode, answer);
    return Path.of(answer.lines().toList().getLast());
  }

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void releasedClusterSurvivesUpgrade() throws Exception {
    makeObjects();
    Set<String> before = apiLines();
    String releasedOutput = releasedOutput();
    long downBefore = nodesDeclaredDown();

    Path stopFile = folder.resolve("done");
    Path output = folder.resolve("requests");
    Process requests = cluster.background(output, "client", requests(stopFile));
    try {
      for (String node : NODES) {
        cluster.script("stop", "--replaced", node).orFail();
        cluster.start(node);
        awaitLines(before, downBefore);
        assertNetworksWork();
        Thread.sleep(MIXED_VERSIONS_TIME);
        // Old and new managers replicate each other's changes.
        cluster.meshctl(node, List.of("network", "create", "-d", "overlay", "after-" + node));
        for (String other : NODES) {
          await()
              .atMost(TIMEOUT)
              .until(() -> cluster.meshctl(other, "network", "inspect", "after-" + node).ok());
        }
      }
    } finally {
      Files.createFile(stopFile);
    }
    assertTrue(requests.waitFor(300, TimeUnit.SECONDS), "the requests end");
    String result = Files.readString(output).strip();
    boolean nodeWasDown = nodesDeclaredDown() > downBefore;
    System.out.println(result + (nodeWasDown ? "; tasks were replaced, as a start took long" : ""));
    assertTrue(nodeWasDown || result.endsWith(" requests, 0 failed"), result);

    await().atMost(TIMEOUT).untilAsserted(() -> assertEquals(releasedOutput, releasedOutput()));
    released("n2", "service", "rollback", "-d", "web");
    assertEquals(
        "back",
        cluster.meshctl(List.of("service", "inspect", "-f", "{{.Spec.Labels.tier}}", "web")));
    released("n3", "service", "scale", "-d", "web=2");
    services.awaitRunning("web", 2);
  }

  /** Makes one object of each kind, with options that are stored in fields of their own. */
  private void makeObjects() throws Exception {
    released("n1", "node", "update", "--label-add", "rack=a", "n2");
    String[] network = {"network", "create", "--driver", "overlay"};
    released("n1", concat(network, "--subnet", "10.77.0.0/24", "--label", "team=red", "plain"));
    released("n1", concat(network, "--opt", "encrypted", "secret"));
    released("n1", concat(network, "--ipv6", "--attachable", "six"));
    String[] service = {"service", "create", "-d", "--runtime", "process", "--name"};
    String page = Cluster.pageServer();
    released(
        "n1",
        concat(
            service,
            "web",
            "--network",
            "plain",
            "--replicas",
            "3",
            "--label",
            "tier=back",
            "-p",
            PORT + ":80",
            page,
            "80"));
    released(
        "n1",
        concat(
            service,
            "pair",
            "--network",
            "secret",
            "--network",
            "six",
            "--mode",
            "global",
            "--endpoint-mode",
            "dnsrr",
            "--publish",
            "mode=host,published=8090,target=80",
            page,
            "80"));
    for (int i = 0; i < EXTRA_SERVICES; i++) {
      released("n1", concat(service, "more" + i, "--network", "plain", "sleep", "1000000"));
    }
    services.awaitConverged("web", "pair");
    released("n1", "service", "update", "-d", "--label-add", "tier=front", "web");
    cluster.sh("n2", "ip netns add box && ip -n box link set lo up");
    released("n2", "endpoint", "attach", "--network", "six", "--netns", "/run/netns/box");
    for (String node : NODES) {
      await().atMost(TIMEOUT).until(() -> !cluster.page(node, PORT).isEmpty());
    }
    assertNetworksWork();
  }

  private static String[] concat(String[] first, String... rest) {
    List<String> all = new ArrayList<>(List.of(first));
    all.addAll(List.of(rest));
    return all.toArray(String[]::new);
  }

  /** What the released meshctl prints about the objects of {@link #makeObjects}. */
  private String releasedOutput() throws Exception {
    return String.join(
        "\n",
        released("n1", "service", "ls"),
        released("n2", "endpoint", "ls"),
        released(
            "n3",
            "network",
            "inspect",
            "--format",
            "{{.Id}} {{json .IPAM}} {{json .Options}} {{json .Labels}}",
            "plain",
            "secret",
            "six"));
  }

  private static String[] requests(Path stopFile) {
    List<String> args = new ArrayList<>(List.of("2", "50", "100", stopFile.toString()));
    NODES.forEach(node -> args.add(Cluster.address(node) + ":" + PORT));
    return ServiceCommands.program(Requests.class, args.toArray(String[]::new));
  }

  /** Asserts that tasks reach the next node's task on the encrypted and on the IPv6 network. */
  private void assertNetworksWork() {
    List<Task> tasks = services.awaitRunning("pair", NODES.size());
    for (int i = 0; i < tasks.size(); i++) {
      Task from = tasks.get(i);
      Task to = tasks.get((i + 1) % tasks.size());
      for (String address : addresses(to)) {
        await()
            .alias(from.node() + " to " + to.node() + " at " + address)
            .atMost(TIMEOUT)
            .until(() -> services.exec(from, "ping", "-c1", "-W2", address).ok());
      }
    }
  }

  private List<String> addresses(Task task) {
    List<String> all = new ArrayList<>();
    JsonNode shown = ask("n1", "/tasks/" + task.id());
    for (JsonNode attachment : shown.path("NetworksAttachments")) {
      attachment.path("Addresses").forEach(a -> all.add(a.asText().replaceFirst("/.*", "")));
    }
    return all;
  }

  /** Asks until a manager answers: while they elect a leader, they refuse to. */
  private JsonNode ask(String node, String path) {
    NodeApi api = new NodeApi(cluster.state(), node);
    return await(path + " on " + node)
        .atMost(TIMEOUT)
        .until(() -> api.ask("GET", path, null, API_TIMEOUT), NodeApi.Answer::done)
        .body();
  }

  /**
   * Waits until every line of {@code before} is shown again; new lines are allowed. If a node was
   * declared down meanwhile, tasks that were replaced are left out.
   *
   * @param downBefore {@link #nodesDeclaredDown} when {@code before} was read
   */
  private void awaitLines(Set<String> before, long downBefore) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(
            () -> {
              TreeSet<String> missing = new TreeSet<>(before);
              missing.removeAll(apiLines());
              if (nodesDeclaredDown() > downBefore) {
                List<String> ended =
                    missing.stream()
                        .filter(line -> line.endsWith(RUNNING))
                        .map(line -> line.replace(RUNNING, "/"))
                        .toList();
                missing.removeIf(line -> ended.stream().anyMatch(line::startsWith));
              }
              assertEquals(Set.of(), missing);
            });
  }

  /**
   * Counts how often a node was declared down so far. On a busy machine a daemon may start more
   * slowly than the other nodes wait for it.
   */
  private long nodesDeclaredDown() throws IOException {
    long count = 0;
    for (String node : NODES) {
      try (Stream<String> log = Files.lines(cluster.state().resolve(node).resolve("meshd.log"))) {
        count += log.filter(line -> line.contains(" is DOWN: ")).count();
      }
    }
    return count;
  }

  /** A line for every value of the API, for example {@code n1/networks/ID/Name = "plain"}. */
  private Set<String> apiLines() {
    Set<String> lines = new TreeSet<>();
    for (String node : NODES) {
      API_PATHS.forEach(path -> addLines(lines, node + path, ask(node, path)));
    }
    return lines;
  }

  private static void addLines(Set<String> lines, String path, JsonNode value) {
    if (value.isArray()) {
      for (int i = 0; i < value.size(); i++) {
        JsonNode id = value.get(i).path("ID");
        id = id.isMissingNode() ? value.get(i).path("Id") : id;
        addLines(lines, path + "/" + (id.isTextual() ? id.asText() : i), value.get(i));
      }
    } else if (value.isObject()) {
      value
          .properties()
          .forEach(
              field -> {
                if (!VOLATILE_FIELDS.contains(field.getKey())) {
                  addLines(lines, path + "/" + field.getKey(), field.getValue());
                }
              });
    } else {
      lines.add(path + " = " + value);
    }
  }
}
