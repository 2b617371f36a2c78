package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.DurableState;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.peer.EchoPeer;
import io.meshd.testcluster.peer.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Daemons are replaced, as by an upgrade, and killed, while clients have connections open on the
 * overlay, both to a task's address and to a virtual IP. No connection breaks. Connections through
 * published ports outlast replacements too, with both flow-cache settings.
 *
 * <p>By default the daemons of the manager and of one worker are replaced under twenty connections,
 * and the manager's is killed once. With {@code -Dmeshd.long=true} there are a hundred replacements
 * and ten kills under a thousand connections.
 */
@SharesCluster
@Isolated("beside other clusters, a daemon can take so long to start that its node counts as down")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DaemonReplacementTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final int REPLACEMENTS = LONG ? 100 : 2;
  private static final int KILLS = LONG ? 10 : 1;
  private static final int CONNECTIONS = LONG ? 500 : 10;

  /** Pause of a connection between exchanges: a thousand are to be open, not busy. */
  private static final String PING_MILLIS = LONG ? "5000" : "500";

  private static final int CLIENTS = LONG ? 500 : 4;

  /** 500 clients make one request a second each; four times as many would fill two processors. */
  private static final int PAUSE_MILLIS = LONG ? 1_000 : 20;

  private static final int PORT = 8080;

  /** Pattern for pgrep that finds the processes of the tasks on n1. */
  private static final String TASK_PROCESSES = "[p]eer.EchoPeer talk|[n]ginx: master";

  /** Port of a service with one task: none stands in while the daemon of its node is away. */
  private static final int SINGLE_TASK_PORT = 8081;

  private static final int ECHO_PORT = 8082;
  private static final int PRESERVING_PORT = 8083;

  private static final List<String> NODES = List.of("n1", "n2", "n3");

  /** The order of the replacements. The connections run between the first two nodes. */
  private static final List<String> REPLACEMENT_ORDER = List.of("n1", "n3", "n2");

  private static final String UDP_BATCHES = "ethtool -K eth0 tx-udp-segmentation";

  private static final Pattern DATAGRAMS = Pattern.compile("(\\d+) datagrams, (\\d+) lost");

  @TempDir Path folder;

  private final Cluster cluster = Cluster.shared(DaemonReplacementTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  private final List<OpenConnections> opened = new ArrayList<>();

  @BeforeAll
  void service() {
    // A network card cuts a batch of datagrams apart, but a veth passes it on whole, and the kernel
    // of n3 leaves whole batches to its daemon. A client that has to catch up sends such batches.
    cluster.sh("n1", UDP_BATCHES + " off");
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "net"));
    services.start(
        "web", List.of("--network", "net", "--replicas", "3", "-p", PORT + ":80"), Cluster.nginx());
    services.start(
        "single", List.of("--network", "net", "-p", SINGLE_TASK_PORT + ":80"), Cluster.nginx());
    List<String> options = new ArrayList<>(stayingOn("n3"));
    for (String protocol : List.of("tcp", "udp")) {
      String port = "target=9000,protocol=" + protocol + ",published=";
      options.addAll(List.of("-p", port + ECHO_PORT));
      options.addAll(List.of("-p", port + PRESERVING_PORT + ",client-address=preserve"));
    }
    services.create("answers", options, ServiceCommands.program(EchoPeer.class, "answer", "9000"));
    services.awaitConverged("web", "single");
    for (String node : NODES) {
      awaitPage(node);
    }
    // Its clients connect once: both sockets must be there.
    Task answers = services.awaitTask("answers");
    String sockets = "ss -Hltn 'sport = :9000'; ss -Hlun 'sport = :9000'";
    await().until(() -> services.sh(answers, sockets).lines().count() == 2);
  }

  @AfterAll
  void down() {
    try (cluster) {
      opened.forEach(OpenConnections::kill);
      cluster.sh("n1", UDP_BATCHES + " on");
    }
  }

  /** Options for a task that is not replaced when its node is down. */
  private static List<String> stayingOn(String node) {
    return List.of(
        "--network",
        "net",
        "--constraint",
        "node.hostname==" + node,
        "--restart-condition",
        "none");
  }

  private void awaitPage(String node) {
    await()
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(100))
        .until(() -> !cluster.page(node, PORT).isEmpty());
  }

  /** Replaces each node's daemon in turn, while every request comes on a new connection. */
  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void replacedDaemonsFailNoRequestAndBreakNoConnection() throws Exception {
    long downBefore = nodesDeclaredDown();
    List<Path> reports = startEchoClients("upgrades");
    OpenConnections published = newConnections();
    published.open("n1", PRESERVING_PORT, 10);
    published.open("n3", ECHO_PORT, 10);
    Path stopFile = folder.resolve("done");
    Path output = folder.resolve("requests");
    long begin = System.nanoTime();
    Process requests = cluster.background(output, "client", requests(stopFile));
    try {
      for (int i = 0; i < REPLACEMENTS; i++) {
        String node = REPLACEMENT_ORDER.get(i % NODES.size());
        cluster.script("stop", "--replaced", node).orFail();
        cluster.start(node);
        awaitPage(node);
      }
    } finally {
      Files.createFile(stopFile);
    }
    assertTrue(requests.waitFor(300, TimeUnit.SECONDS), "the requests end");
    String result = Files.readString(output).strip();
    System.out.println(result + " in " + (System.nanoTime() - begin) / 1_000_000_000 + " s");
    assertTrue(result.endsWith(" requests, 0 failed"), result);
    assertEquals(downBefore, nodesDeclaredDown(), "nodes declared down in the log of n1");
    published.assertNoneBroke();
    assertNoneBroke(reports);
  }

  /** n3 has the task and {@code flow-cache: kernel}, like the node of PackageTest. */
  static List<String> killedNodes() {
    return LONG ? List.of("n2", "n3") : List.of("n2");
  }

  @ParameterizedTest
  @MethodSource("killedNodes")
  void idlePublishedConnectionsOutlastKill(String node) throws Exception {
    await().until(() -> cluster.heldConnections(node) == 0);
    List<Process> clients = new ArrayList<>();
    Path resume = cluster.state().resolve("resume-" + node);
    try {
      for (int port : List.of(ECHO_PORT, PRESERVING_PORT)) {
        await().until(() -> !cluster.sh(node, "ss -Hltn sport = :" + port).isBlank());
        String script =
            """
            exec 3<>/dev/tcp/%s/%d
            until [ -e '%s' ]; do sleep 0.2; done
            echo again >&3 && read -r line <&3 && [ $line = again ]
            """
                .formatted(Cluster.address(node), port, resume);
        clients.add(
            cluster.background(
                folder.resolve("idle"), "client", "timeout", "200", "bash", "-c", script));
      }
      await().until(() -> cluster.heldConnections(node) == 2);
      // On a busy machine the start can take longer than the holders wait after a crash.
      cluster.sh(node, "touch /run/meshd/followed /run/meshd/connections/followed");

      cluster.kill(node);
      cluster.start(node);
    } finally {
      Files.createFile(resume);
    }

    for (Process client : clients) {
      assertEquals(0, client.waitFor(), Files.readString(folder.resolve("idle")));
    }
    await().until(() -> statusOf(node).equals("Ready"));
  }

  /** The clients compare every byte that comes back. */
  @Test
  @LongTier
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void thousandPublishedConnectionsOutlastTwentyReplacements() throws Exception {
    List<String> nodes = List.of("n2", "n3");
    OpenConnections published = newConnections();
    for (String node : nodes) {
      published.open(node, ECHO_PORT, 250);
      published.open(node, PRESERVING_PORT, 250);
    }
    for (int i = 0; i < 20; i++) {
      runOnAll(nodes, "stop", "--replaced");
      runOnAll(nodes, "start");
      nodes.forEach(this::awaitPage);
    }
    published.assertNoneBroke();
  }

  /** Runs a script for all nodes concurrently. */
  private void runOnAll(List<String> nodes, String script, String... options) throws Exception {
    List<Process> runs = new ArrayList<>();
    for (String node : nodes) {
      String[] args = Stream.concat(Stream.of(options), Stream.of(node)).toArray(String[]::new);
      runs.add(cluster.startScript(folder.resolve(node), script, args));
    }
    for (int i = 0; i < runs.size(); i++) {
      int exit = runs.get(i).waitFor();
      assertEquals(0, exit, Files.readString(folder.resolve(nodes.get(i))));
    }
  }

  private OpenConnections newConnections() throws IOException {
    opened.add(new OpenConnections(cluster));
    return opened.getLast();
  }

  private static void stop(List<Path> reports) throws IOException {
    for (Path file : reports) {
      Files.createFile(file.resolveSibling(file.getFileName() + ".until"));
    }
  }

  @Test
  void killedManagerRecoversStateAndBreaksNoConnection() throws Exception {
    List<Path> reports = startEchoClients("crashes");
    List<String> all = List.of("web", "single", "answers", "crashes1", "crashes2");
    services.awaitConverged(all.toArray(String[]::new));
    await().until(() -> NODES.stream().allMatch(node -> statusOf(node).equals("Ready")));
    DurableState before = DurableState.of(cluster, all, TASK_PROCESSES);
    for (int i = 0; i < KILLS; i++) {
      cluster.kill("n1");
      cluster.start("n1");
      awaitPage("n1");
    }
    await()
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertEquals(before, DurableState.of(cluster, all, TASK_PROCESSES)));
    Task outlived = Task.on("n1", services.running("web"));
    await().untilAsserted(() -> services.sh(outlived, "getent hosts answers"));
    DurableState.assertNewAddressesAreUnused(cluster, all);
    assertNoneBroke(reports);
  }

  /**
   * The kernel of n3 carries frames, also while the other nodes take n3 for dead. Without it a
   * third of the datagrams would be lost; a busy machine may lose a few.
   */
  @Test
  void hungAndKilledDaemonInterruptsNoOpenFlow() throws Exception {
    List<Path> reports = startEchoClients("unattended");
    String server = services.address(services.awaitTask("answers"), "eth0");
    // After the kill, n3 begins with the state on its disk, which must have the clients.
    awaitOnDisk("n3", services.awaitTask("unattended1"));
    awaitOnDisk("n3", services.awaitTask("unattended2"));
    cluster.signal("n3", "STOP");
    try {
      await().until(() -> statusOf("n3").equals("Down"));
      Task client = services.awaitTask("unattended1");
      services.sh(client, "ping -q -i 0.1 -c 50 " + server);
    } finally {
      cluster.signal("n3", "CONT");
    }
    await().until(() -> statusOf("n3").equals("Ready"));
    cluster.kill("n3");
    cluster.start("n3");
    await().until(() -> statusOf("n3").equals("Ready"));
    for (Path file : assertNoneBroke(reports)) {
      String report = Files.readString(file);
      Matcher datagrams = DATAGRAMS.matcher(report);
      assertTrue(datagrams.find(), report);
      long sent = Long.parseLong(datagrams.group(1));
      assertTrue(Long.parseLong(datagrams.group(2)) <= sent / 100, report);
    }
  }

  private void awaitOnDisk(String node, Task task) {
    await()
        .until(() -> cluster.run(node, "grep", "-q", task.id(), "/var/lib/meshd/state.json").ok());
  }

  private String statusOf(String node) {
    return cluster.meshctl(
        List.of("node", "ls", "--filter", "name=" + node, "--format", "{{.Status}}"));
  }

  private long nodesDeclaredDown() throws IOException {
    try (Stream<String> log = Files.lines(cluster.state().resolve("n1/meshd.log"))) {
      return log.filter(line -> line.contains(" is DOWN: ")).count();
    }
  }

  private static String[] requests(Path stopFile) {
    List<String> args =
        new ArrayList<>(List.of("" + CLIENTS, "" + PAUSE_MILLIS, "200", stopFile.toString()));
    NODES.forEach(node -> args.add(Cluster.address(node) + ":" + PORT));
    NODES.forEach(node -> args.add(Cluster.address(node) + ":" + SINGLE_TASK_PORT));
    return ServiceCommands.program(Requests.class, args.toArray(String[]::new));
  }

  /**
   * Starts clients on n1 that keep connections to n3 open, one to the task's address and one to the
   * virtual IP. Returns the files that will hold their reports.
   */
  private List<Path> startEchoClients(String name) throws IOException {
    List<Path> files = new ArrayList<>();
    String task = services.address(services.awaitTask("answers"), "eth0");
    for (String server : List.of(task, "answers")) {
      Path file = cluster.state().resolve(name + "-" + files.size());
      files.add(file);
      services.start(
          name + files.size(),
          stayingOn("n1"),
          ServiceCommands.program(
              EchoPeer.class,
              "talk",
              server,
              "9000",
              "" + CONNECTIONS,
              PING_MILLIS,
              file.toString()));
    }
    for (Path file : files) {
      await().atMost(Duration.ofSeconds(90)).until(() -> Files.exists(file));
    }
    return files;
  }

  /** Ends the clients, and returns their reports. */
  private static List<Path> assertNoneBroke(List<Path> reports) throws IOException {
    stop(reports);
    for (Path file : reports) {
      await().atMost(Duration.ofMinutes(4)).until(() -> Files.size(file) > 0);
      List<String> report = Files.readAllLines(file);
      System.out.println(report);
      assertTrue(report.getFirst().contains(" 0 errors, "), report.toString());
      assertTrue(report.get(1).contains(" 0 broken, "), report.toString());
    }
    return reports;
  }
}
