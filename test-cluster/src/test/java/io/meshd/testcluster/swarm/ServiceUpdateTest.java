package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Updates and rollbacks of a service, with their effect on its tasks, names and addresses. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ServiceUpdateTest {
  /** Nodes that take tasks: n3 is paused. */
  private static final List<String> TASK_NODES = List.of("n1", "n2");

  private final Cluster cluster = Cluster.shared(ServiceUpdateTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void createNetworksAndClients() {
    cluster.meshctl(List.of("node", "update", "--availability", "pause", "n3"));
    for (String network : List.of("front", "back")) {
      cluster.createNetwork(network);
      services.startIdle(network + "-asker", "--network", network, "--mode", "global");
    }
    services.awaitConverged("front-asker", "back-asker");
  }

  /**
   * Options for a service on the network front, monitored for 1 s after an update instead of 5 s.
   */
  private static String[] monitoredBriefly(String... options) {
    List<String> all = new ArrayList<>(List.of("--network", "front"));
    all.addAll(List.of("--update-monitor", "1s"));
    all.addAll(List.of(options));
    return all.toArray(String[]::new);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void updateOfNetworksReplacesTasksAndNames() {
    services.createPageServer(
        "moves", "--network", "back", "--replicas", "2", "--update-parallelism", "0");
    awaitName("back", "moves", vips("moves"));

    List<Task> both = services.update("moves", "--network-add", "front");
    for (Task task : both) {
      assertTrue(services.addressWithPrefix(task, "eth0").matches(subnet("back")), "eth0");
      assertTrue(services.addressWithPrefix(task, "eth1").matches(subnet("front")), "eth1");
      assertTrue(services.addressWithPrefix(task, "eth2").matches("172\\.18\\..*/16"), "eth2");
    }
    List<String> vips = vips("moves");
    assertEquals(2, vips.size(), vips.toString());
    awaitName("back", "moves", vips.subList(0, 1));
    awaitName("front", "moves", vips.subList(1, 2));

    for (Task task : services.update("moves", "--network-rm", "back")) {
      assertTrue(services.addressWithPrefix(task, "eth0").matches(subnet("front")), "eth0");
      assertTrue(services.addressWithPrefix(task, "eth1").matches("172\\.18\\..*/16"), "eth1");
    }
    assertEquals(vips.subList(1, 2), vips("moves"), "the other network's VIP stays");
    awaitName("back", "moves", List.of());
    awaitName("front", "moves", vips.subList(1, 2));
    awaitPages("front", "moves", 2);

    for (Task task : services.update("moves", "--network-rm", "front")) {
      assertTrue(services.addressWithPrefix(task, "eth0").matches("172\\.17\\..*/16"), "eth0");
    }
    assertEquals(List.of(), vips("moves"));
    awaitName("front", "moves", List.of());
    String history = cluster.meshctl(List.of("service", "ps", "moves"));
    for (int slot = 1; slot <= 2; slot++) {
      String old = " \\\\_ moves\\." + slot + " .* Shutdown +Shutdown .*";
      assertEquals(
          3, history.lines().filter(line -> line.matches("\\S+ +" + old)).count(), history);
    }
    services.remove("moves");
  }

  @Test
  void updateOfEndpointModeChangesNamesButNotTasks() {
    services.createPageServer("turns", "--network", "front", "--replicas", "2");
    List<Task> tasks = services.awaitRunning("turns", 2);
    List<String> addresses =
        tasks.stream().map(task -> services.address(task, "eth0")).sorted().toList();
    List<String> vip = vips("turns");
    awaitName("front", "turns", vip);

    changeEndpointMode("turns", "dnsrr", addresses);
    assertEquals(List.of(), vips("turns"));
    await().until(() -> pages("front", "turns").size() == 2);
    Task asker = services.awaitRunning("front-asker", 2).getFirst();
    assertFalse(pings(asker, vip.getFirst()), "nobody has the virtual IP any more");

    CommandResult refused =
        cluster.meshctl("n1", "service", "update", "-d", "--publish-add", "8090:80", "turns");
    assertEquals(
        "Error response from daemon: rpc error: code = InvalidArgument desc = EndpointSpec: port"
            + " published with ingress mode can't be used with dnsrr mode",
        refused.err());

    changeEndpointMode("turns", "vip", null);
    assertEquals(1, vips("turns").size());
    assertTrue(pings(asker, "turns"));
    await().until(() -> pages("front", "turns").size() == 2);
    assertEquals(tasks, services.awaitRunning("turns", 2), "the tasks are not touched");
    services.remove("turns");
  }

  /**
   * Changes the endpoint mode, waits until every node resolves the name accordingly, and prints how
   * long that took.
   *
   * @param wanted the expected addresses, or null for the service's virtual IP
   */
  private void changeEndpointMode(String service, String mode, @Nullable List<String> wanted) {
    int count = wanted == null ? 1 : wanted.size();
    String seen = "[ $(dig +short " + service + " | wc -l) = " + count + " ]";
    String loop =
        "i=0; until " + seen + "; do sleep 0.1; i=$((i + 1)); [ $i -lt 900 ] || exit 1; done;";
    List<CompletableFuture<Long>> times =
        services.awaitRunning("front-asker", 2).stream()
            .map(
                task ->
                    CompletableFuture.supplyAsync(
                        () -> Long.parseLong(services.sh(task, loop + " date +%s%3N")),
                        run -> Thread.ofVirtual().start(run)))
            .toList();
    cluster.meshctl(List.of("service", "update", "-d", "--endpoint-mode", mode, service));
    long told = System.currentTimeMillis();
    for (CompletableFuture<Long> time : times) {
      long late = time.join() - told;
      System.out.println(mode + " was seen " + late + " ms after the command");
    }
    awaitName("front", service, wanted == null ? vips(service) : wanted);
  }

  @Test
  void portChangesItsModeAndDoctorNamesTasksWithoutIt() {
    services.createPageServer(
        "modes",
        monitoredBriefly(
            "-p", "8095:80", "--constraint=node.hostname==n2", "--update-order=start-first"));
    PortClient client = new PortClient(cluster, 8095);
    client.awaitAnswers(TASK_NODES);
    String toHost = "update -d --publish-rm 80 --publish-add mode=host,published=8095,target=80";

    changeModes(toHost + " --entrypoint /missing");
    CommandWait.await("doctor names the task")
        .untilAsserted(
            () -> {
              String report =
                  cluster.meshctl("n2", "doctor", "--local").out().replaceAll("\\s+", " ");
              assertTrue(report.contains("to host mode, so modes.1 gets no clients"), report);
            });
    changeModes("rollback -q");
    client.awaitAnswers(TASK_NODES);

    services.update("modes", "--publish-rm=80", "--publish-add=mode=host,published=8095,target=80");
    client.awaitAnswers(List.of("n2"));
    services.update("modes", "--publish-rm=mode=host,target=80", "--publish-add=8095:80");
    client.awaitAnswers(TASK_NODES);
    services.remove("modes");
  }

  private void changeModes(String command) {
    cluster.meshctl(List.of(("service " + command + " modes").split(" ", -1)));
  }

  @Test
  void publishedConnectionEndsWithATaskWhoseFinIsLost() throws IOException {
    services.create(
        "mute",
        List.of("--network=front", "--publish=8096:80", "--stop-grace-period=1s"),
        "busybox",
        "nc",
        "-ll",
        "-p",
        "80",
        "-e",
        "cat");
    Task task = services.awaitTask("mute");
    Process client =
        cluster.interactive(
            "client",
            "bash",
            "-c",
            "until exec 3<>/dev/tcp/10.99.0.3/8096 && echo a >&3 && read <&3; do sleep 0.2; done 2>/dev/null; echo open; read <&3");
    try {
      assertEquals("open", client.inputReader(StandardCharsets.UTF_8).readLine());
      long before = cluster.counter("n3", "ingress.failed.task_gone");
      String inTask = "nsenter --net=/run/meshd/netns/" + task.id();
      cluster.sh(task.node(), inTask + " tc qdisc replace dev eth0 root pfifo limit 0");
      services.remove("mute");
      await().until(() -> !client.isAlive());
      assertEquals(before + 1, cluster.counter("n3", "ingress.failed.task_gone"));
    } finally {
      client.destroy();
    }
  }

  @Test
  void updateChangesEnvironmentAndPorts() {
    services.createPageServer(
        "page",
        monitoredBriefly(
            "--replicas",
            "2",
            "--update-parallelism",
            "0",
            "-e",
            "COLOUR=green",
            "-e",
            "X=1",
            "-p",
            "8091:80"));
    String[] environment = {"--env-add", "COLOUR=blue", "--env-add", "Y=1", "--env-rm", "X"};
    for (Task task : services.update("page", environment)) {
      assertEquals("blue 1", services.sh(task, "echo $COLOUR$X $Y"));
    }

    // The servers move to port 81; a node does not answer before its target listens there.
    services.update("page", "--args", "81", "--publish-rm", "80", "--publish-add", "8091:81");
    TASK_NODES.forEach(node -> await().until(() -> cluster.page(node, 8091).startsWith("task ")));
    services.remove("page");
  }

  /** The daemon's {@code ServiceRollbackTest} checks the output of these commands. */
  @Test
  @LongTier
  void serviceRespondsDuringPausedUpdateAndAfterRollback() {
    // A failed task that starts again would be asked too, and refuse. A busy machine's task takes a
    // while to fail, and until then the update must not go on to the second one.
    String[] once = {"--replicas", "2", "--update-delay", "10m", "--restart-delay", "10m"};
    services.createPageServer("frail", monitoredBriefly(once));
    String update = "service update -q --update-monitor 10m --args no-port frail";
    CommandResult paused = cluster.meshctl("n1", update.split(" ", -1));
    assertTrue(paused.err().startsWith("service update paused"), paused.toString());
    awaitPages("front", "frail", 1);

    cluster.meshctl(List.of("service", "rollback", "-d", "frail"));
    services.awaitRunning("frail", 2);
    awaitPages("front", "frail", 2);
    services.remove("frail");
  }

  private List<String> vips(String service) {
    String format = "{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}";
    String said = services.inspect(service, format);
    return said.isBlank()
        ? List.of()
        : List.of(said.strip().replaceAll("/\\d+", "").split(" +", -1));
  }

  private static String subnet(String network) {
    return network.equals("front") ? "10\\.0\\.1\\.\\d+/24" : "10\\.0\\.2\\.\\d+/24";
  }

  /** Waits until the network's client on every node resolves the name to these addresses. */
  private void awaitName(String network, String name, List<String> addresses) {
    for (Task task : services.awaitRunning(network + "-asker", 2)) {
      await(name + " on " + network + " of " + task.node())
          .until(() -> dig(task, name).equals(addresses));
    }
  }

  private List<String> dig(Task task, String name) {
    return services.exec(task, "dig", "+short", name).out().lines().sorted().toList();
  }

  private boolean pings(Task task, String name) {
    return services.exec(task, "ping", "-c", "1", "-W", "20", name).ok();
  }

  /**
   * Waits until so many tasks answer every node, and no request fails any more. At first the server
   * of a new task may not listen yet, and a node may still ask one that has just ended.
   */
  private void awaitPages(String network, String name, int tasks) {
    await().untilAsserted(() -> assertEquals(tasks, pages(network, name).size()));
  }

  /**
   * Makes twelve requests by name from every node, none of which may fail; returns who answered.
   */
  private Set<String> pages(String network, String name) {
    // A curl for each request: one alone would ask for the name once, and use its first address.
    String loop = "for i in $(seq 12); do curl -sf -m 60 http://" + name + "/ || exit 1; done";
    return services.awaitRunning(network + "-asker", 2).stream()
        .flatMap(task -> services.sh(task, loop).lines())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
