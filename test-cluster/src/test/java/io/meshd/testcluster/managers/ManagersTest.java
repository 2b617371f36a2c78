package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.faults.Writers;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.RequestLoad;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServedState;
import io.meshd.testcluster.harness.ServiceCommands;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Three managers and two workers: the CA is replaced, nodes are promoted and demoted, managers die,
 * and a majority of them is lost. Acknowledged writes stay, and no request to a service fails.
 *
 * <p>With {@code -Dmeshd.long=true} ten rounds of promotions, demotions and restarts are run, and
 * every manager is killed in each; otherwise one round, in which only the leader is killed. Only
 * the long form removes managers that do not know it.
 */
@Scenario
class ManagersTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final int ROUNDS = LONG ? 10 : 1;
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");
  private static final List<String> MANAGERS = List.of("n1", "n2", "n3");
  private static final List<String> KILLED_MANAGERS = LONG ? MANAGERS : List.of("n1");

  /** Workers that are promoted and demoted. The service runs on them and is asked there. */
  private static final List<String> WORKERS = List.of("n4", "n5");

  private static final int PORT = 8080;

  private final Cluster cluster = Cluster.up(ManagersTest.class, "--nodes", "5", "--managers", "3");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final Writers writers = new Writers(cluster.state());

  @BeforeAll
  void services() {
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", Writers.NETWORK));
    List<String> onWorkers = new ArrayList<>(List.of("--network", Writers.NETWORK));
    for (String node : MANAGERS) {
      onWorkers.addAll(List.of("--constraint", "node.hostname!=" + node));
    }
    List<String> web = new ArrayList<>(onWorkers);
    web.addAll(List.of("--replicas", "2", "-p", PORT + ":80"));
    services.start("web", web, Cluster.nginx());
    services.start("client", onWorkers, "sleep", "1000000");
    services.awaitConverged("web", "client");
    NODES.forEach(node -> await().atMost(TIMEOUT).until(() -> !cluster.page(node, PORT).isEmpty()));
  }

  @AfterAll
  void down() {
    writers.close();
    cluster.close();
  }

  /** Manager status by hostname ("Leader", "Reachable", "Unreachable"); empty for a worker. */
  private Map<String, String> status(String askedNode) {
    return cluster
        .meshctl(askedNode, "node", "ls", "--format", "{{.Hostname}}={{.ManagerStatus}}")
        .out()
        .lines()
        .map(line -> line.split("=", 2))
        .collect(Collectors.toMap(words -> words[0], words -> words[1]));
  }

  private String leader(String askedNode) {
    return status(askedNode).entrySet().stream()
        .filter(each -> each.getValue().equals("Leader"))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse("");
  }

  /** Waits until one of these managers leads, and returns its name. */
  private String awaitLeader(String askedNode, List<String> managers) {
    return await("a manager leads")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .until(() -> leader(askedNode), managers::contains);
  }

  private void awaitStatus(String askedNode, String node, String status) {
    awaitTrue(node + " " + status, () -> status.equals(status(askedNode).get(node)));
  }

  private void awaitManagers(String askedNode, String... wanted) {
    List<String> managing = List.of("Leader", "Reachable");
    try {
      awaitTrue(
          "managers " + List.of(wanted),
          () ->
              status(askedNode).entrySet().stream()
                  .filter(each -> managing.contains(each.getValue()))
                  .map(Map.Entry::getKey)
                  .sorted()
                  .toList()
                  .equals(List.of(wanted)));
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(
          "the managers are not %s, but %s%s"
              .formatted(List.of(wanted), status(askedNode), diagnosis()),
          e);
    }
  }

  /** What each node finds wrong with itself, and the end of its log. */
  private String diagnosis() {
    StringBuilder all = new StringBuilder();
    for (String node : NODES) {
      Path log = cluster.state().resolve(node).resolve("meshd.log");
      String end = cluster.sh("client", "grep -vi audit " + log + " | tail -n 8 | cut -c 12-240");
      String findings = cluster.meshctl(node, "doctor", "--local").out();
      all.append("\n%s:\n%s\n%s".formatted(node, findings, end));
    }
    return all.toString();
  }

  private static void awaitTrue(String what, BooleanSupplier condition) {
    await()
        .alias(what)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .until(condition::getAsBoolean);
  }

  private void assertServed(List<String> nodes) {
    for (String node : nodes) {
      new PortClient(cluster, PORT).pages(node, 1);
    }
  }

  @Test
  @Order(1)
  void managersForwardToLeaderAndWorkersRefuse() {
    // A busy leader may have lost its place to another manager.
    awaitTrue("n3 knows the leader", () -> MANAGERS.contains(leader("n3")));
    cluster.meshctl("n2", List.of("network", "create", "--driver", "overlay", "asked"));
    assertTrue(
        cluster.meshctl("n3", List.of("network", "ls", "--format", "{{.Name}}")).contains("asked"));
    cluster.meshctl("n3", List.of("network", "rm", "asked"));
    for (List<String> words :
        List.of(
            List.of("node", "ls"),
            List.of("swarm", "join-token", "manager"),
            List.of("service", "scale", "web=1"))) {
      String answer = cluster.meshctl("n4", words.toArray(String[]::new)).err();
      assertTrue(
          answer.endsWith(
              "Error response from daemon: This node is not a swarm manager. Worker nodes can't be"
                  + " used to view or modify cluster state. Please run this command on a manager"
                  + " node or promote the current node to a manager."),
          answer);
    }
  }

  /** The leader is killed by the next test, and so starts with the CA of the operator. */
  @Test
  @Order(2)
  void rootRotationFailsNoRequest() throws Exception {
    new RootRotation(cluster).run();
    // Both workers were away, one after the other: each gets a task again.
    services.awaitRunning("web", 2);
    services.update("web", "--force");
  }

  /**
   * The managers grow from three to five and shrink to three again, and the leader is killed, while
   * clients write all the time.
   */
  @Test
  @Order(3)
  @Timeout(value = 40, unit = TimeUnit.MINUTES)
  void managerChangesFailNoRequestAndLoseNoWrite() throws Exception {
    try (writers) {
      writers.start(MANAGERS, LONG ? 2 : 1, 1);
      new RequestLoad(cluster, "client", "web", PORT, 2, 100)
          .assertNoneFails(WORKERS, 200, this::changeManagers);
    }
    NodeApi.awaitSameState(cluster.state(), MANAGERS, TIMEOUT);
    MANAGERS.forEach(writers::readEverything);
    System.out.println(writers);
    assertEquals(List.of(), writers.violations());
  }

  private void changeManagers() {
    assertWritesContinue("in the beginning");
    for (int round = 0; round < ROUNDS; round++) {
      promoteAndDemoteWorkers();
      for (String node : KILLED_MANAGERS) {
        cluster.kill(node);
        assertWritesContinue("while " + node + " is away");
        String other = node.equals("n1") ? "n2" : "n1";
        awaitStatus(other, node, "Unreachable");
        assertServed(WORKERS);
        cluster.start(node);
        awaitManagers(node, "n1", "n2", "n3");
      }
      assertWritesContinue("after the restarts");
    }
  }

  private void promoteAndDemoteWorkers() {
    changeRole("n2", "promote", "n4");
    changeRole("n1", "promote", "n5");
    awaitManagers("n1", "n1", "n2", "n3", "n4", "n5");
    assertEquals(
        "Node n4 is already a manager.", cluster.meshctl(List.of("node", "promote", "n4")));
    awaitTrue("n4 answers as a manager", () -> cluster.meshctl("n4", "node", "ls").ok());
    assertWritesContinue("with five managers");
    awaitTrue(
        "n4 must be demoted first",
        () ->
            cluster
                .meshctl("n1", "node", "rm", "n4")
                .err()
                .contains("It must be demoted to worker"));
    changeRole("n4", "demote", "n4");
    changeRole("n1", "demote", "n5");
    awaitManagers("n1", "n1", "n2", "n3");
    awaitTrue("n4 answers as a worker", () -> !cluster.meshctl("n4", "node", "ls").ok());
    assertEquals("Node n4 is already a worker.", cluster.meshctl(List.of("node", "demote", "n4")));
    assertWritesContinue("with three again");
  }

  /**
   * Promotes or demotes a node. That changes the quorum or removes the leader, and so can cause an
   * election. The managers then may not know whether the change was made, and this repeats it.
   */
  private void changeRole(String manager, String verb, String node) {
    List<CommandResult> results = new ArrayList<>();
    awaitTrue(
        verb + " " + node,
        () -> {
          results.add(cluster.meshctl(manager, "node", verb, node));
          return !results.getLast().err().contains("The swarm does not have a leader.");
        });
    String said = results.getLast().orFail();
    String changed =
        verb.equals("promote")
            ? "Node %s promoted to a manager in the swarm."
            : "Manager %s demoted in the swarm.";
    String unchanged =
        verb.equals("promote") ? "Node %s is already a manager." : "Node %s is already a worker.";
    if (results.size() > 1) {
      System.out.printf("%s %s waited for a leader, %d calls%n", verb, node, results.size());
    }
    boolean doneByEarlierCall = results.size() > 1 && said.startsWith(unchanged.formatted(node));
    assertTrue(doneByEarlierCall || said.equals(changed.formatted(node)), said);
  }

  private void assertWritesContinue(String when) {
    long before = writers.acknowledged();
    awaitTrue("writes " + when, () -> writers.acknowledged() >= before + 20);
    Duration pause = writers.longestPause();
    System.out.printf("%s: longest pause %d ms%n", when, pause.toMillis());
    assertEquals(List.of(), writers.violations(), when);
  }

  @Test
  @Order(4)
  void demotedLeaderHandsOver() {
    String first = awaitLeader("n1", MANAGERS);
    changeRole("n1", "demote", first);
    List<String> remaining = MANAGERS.stream().filter(node -> !node.equals(first)).toList();
    awaitStatus(remaining.getFirst(), first, "");
    String last = awaitLeader(remaining.getFirst(), remaining);
    String other = remaining.get(remaining.indexOf(last) == 0 ? 1 : 0);
    changeRole(last, "demote", other);
    awaitTrue(
        "the last manager stays one",
        () ->
            cluster
                .meshctl(last, "node", "demote", last)
                .err()
                .endsWith("attempting to demote the last manager of the swarm"));
    changeRole(last, "promote", first);
    changeRole(last, "promote", other);
    // Each answers as a manager once it has a vote; the leader lists it sooner.
    MANAGERS.forEach(node -> awaitManagers(node, "n1", "n2", "n3"));
    assertServed(NODES);
  }

  /** A firewall keeps n4 from the leader's port, and not from those of the other managers. */
  @Test
  @Order(5)
  void workerReportsItsTasksThroughAnotherManager() {
    // The other managers were workers a moment ago, and n4 must have learned of their promotion.
    ServedState.await(cluster, List.of("n4"));
    String leader = awaitLeader("n1", MANAGERS);
    String address =
        cluster.meshctl(List.of("node", "inspect", "--format", "{{.Status.Addr}}", leader));
    cluster.sh(
        "n4",
        "nft 'table inet closed { chain out { type filter hook output priority 0; ip daddr "
            + address.strip()
            + " tcp dport 2377 reject with tcp reset; }; }'");
    services.startIdle("reported", "--constraint", "node.hostname==n4");
    awaitTrue("its task runs", () -> services.running("reported").size() == 1);
    cluster.sh("n4", "nft delete table inet closed");
    services.remove("reported");
  }

  /** The managers cannot connect to n4, and its daemon dies while it tries to join their log. */
  @Test
  @Order(6)
  void nodeStartsAfterPromotionThatWasTakenBack() {
    String closed = "tcp dport 2377 reject with tcp reset";
    cluster.sh(
        "n4",
        "nft 'table inet closed { chain in { type filter hook input priority 0; "
            + closed
            + "; }; }'");
    changeRole("n1", "promote", "n4");
    awaitTrue(
        "n4 joins the log",
        () -> !cluster.sh("n4", "ls /var/lib/meshd/raft/meshd.conf || true").isEmpty());
    cluster.kill("n4");
    changeRole("n1", "demote", "n4");
    cluster.sh("n4", "nft delete table inet closed");
    cluster.start("n4");
    awaitTrue("n4 serves", () -> !cluster.page("n4", PORT).isEmpty());
  }

  @Test
  @Order(7)
  void lostMajorityRefusesChangesUntilForceNewCluster() {
    assertTrue(
        cluster
            .meshctl("n1", "swarm", "leave")
            .err()
            .startsWith(
                "Error response from daemon: You are attempting to leave the swarm on a node that"
                    + " is participating as a manager. "));
    cluster.kill("n2");
    cluster.kill("n3");
    assertEquals(
        "Error response from daemon: The swarm does not have a leader. It's possible that too few"
            + " managers are online. Make sure more than half of the managers are online.",
        cluster.meshctl("n1", "network", "create", "--driver", "overlay", "frozen").err());
    awaitTrue(
        "doctor names the lost quorum",
        () -> cluster.meshctl("n1", "doctor", "--local").out().contains("lost its quorum"));
    List<String> alive = List.of("n1", "n4", "n5");
    assertServed(alive);
    String id = cluster.meshctl("n1", "info", "--format", "{{.Swarm.NodeID}}").orFail();
    assertTrue(
        cluster
            .meshctl("n1", "swarm", "init", "--force-new-cluster")
            .orFail()
            .startsWith("Swarm initialized: current node (" + id + ") is now a manager."));
    awaitManagers("n1", "n1");
    writers.readEverything("n1");
    assertEquals(List.of(), writers.violations());
    assertServed(alive);
    // The others would be a majority of the old cluster. They return as workers, and can be
    // promoted.
    List.of("n2", "n3").parallelStream().forEach(cluster::start);
    for (String node : List.of("n2", "n3")) {
      awaitTrue(
          node + " is a worker",
          () ->
              cluster
                  .meshctl(node, "node", "ls")
                  .err()
                  .contains("Worker nodes can't be used to view or modify cluster state"));
    }
    for (String node : List.of("n3", "n4")) {
      changeRole("n1", "promote", node);
    }
    awaitManagers("n4", "n1", "n3", "n4");
    cluster.meshctl("n4", List.of("network", "create", "--driver", "overlay", "anew"));
    awaitTrue("n3 serves", () -> !cluster.page("n3", PORT).isEmpty());
  }

  @Test
  @Order(8)
  void clusterAcceptsChangesAfterManagerLeaves() {
    cluster.sh("n3", "mkdir /var/lib/meshd/raft.damaged-20260101-000000");
    cluster.meshctl("n3", "swarm", "leave", "--force").orFail();
    assertEquals("", cluster.sh("n3", "find /var/lib/meshd/ -name 'raft*'"));
    awaitStatus("n1", "n3", "");
    awaitTrue("n3 is removed", () -> cluster.meshctl("n1", "node", "rm", "n3").ok());
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "without"));
  }

  /**
   * The two managers were removed after {@code swarm init --force-new-cluster}, while they were
   * down.
   */
  @Test
  @Order(9)
  @LongTier // restarts two managers, and watches them for ten seconds
  void removedManagersThatReturnTogetherElectNoLeader() {
    List<String> lost = List.of("n2", "n4");
    changeRole("n1", "promote", "n2");
    awaitManagers("n2", "n1", "n2", "n4");
    lost.forEach(cluster::kill);
    cluster.meshctl("n1", "swarm", "init", "--force-new-cluster").orFail();
    for (String node : lost) {
      awaitTrue(node + " is removed", () -> cluster.meshctl("n1", "node", "rm", node).ok());
    }
    lost.parallelStream().forEach(cluster::start);
    for (String node : lost) {
      awaitTrue(
          node + " knows that it was removed",
          () ->
              cluster
                  .meshctl(node, "info", "--format", "{{.Swarm.Error}}")
                  .out()
                  .endsWith(" was removed from swarm"));
    }
    await()
        .during(Duration.ofSeconds(10))
        .atMost(TIMEOUT)
        .until(() -> lost.stream().noneMatch(node -> cluster.meshctl(node, "node", "ls").ok()));
  }

  /** A firewall keeps n5 from asking for its new role before it is removed. */
  @Test
  @Order(10)
  @LongTier // continues from the test before
  void managerThatIsDemotedAndRemovedAtOnceEndsItsTasks() {
    String task = "nginx: master";
    changeRole("n1", "promote", "n5");
    awaitManagers("n5", "n1", "n5");
    awaitTrue("n5 has a task", () -> cluster.run("n5", "pgrep", "-f", task).ok());
    cluster.sh(
        "n5",
        "nft 'table inet closed { chain out { type filter hook output priority 0; tcp dport 2377"
            + " reject with tcp reset; }; }'");
    changeRole("n1", "demote", "n5");
    String log = cluster.state().resolve("n5/meshd.log").toString();
    awaitTrue(
        "n5 knows its demotion",
        () ->
            cluster
                .run("n5", "grep", "-q", "cannot change this node's role.*be a worker", log)
                .ok());
    awaitTrue("n5 is removed", () -> cluster.meshctl("n1", "node", "rm", "--force", "n5").ok());
    cluster.sh("n5", "nft delete table inet closed");
    awaitTrue(
        "n5 is a worker",
        () ->
            cluster
                .meshctl("n5", "node", "ls")
                .err()
                .contains("Worker nodes can't be used to view or modify cluster state"));
    awaitTrue("its tasks have ended", () -> !cluster.run("n5", "pgrep", "-f", task).ok());
  }
}
