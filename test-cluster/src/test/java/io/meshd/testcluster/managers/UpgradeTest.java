package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Version;
import io.meshd.api.VersionFloor;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.peer.Requests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Upgrades clusters of released versions to the current meshd. Everything that users made stays as
 * it was, no task is replaced, and the previous release's meshctl still works.
 *
 * <p>With {@code -Dmeshd.long=true} there are containers, forty more services and a worker that is
 * upgraded first, and each mix of old and new daemons runs for a minute. The tests need the
 * project's git history; where it is missing, {@code -Dmeshd.noHistory=true} skips them.
 */
@Timeout(value = 60, unit = TimeUnit.MINUTES)
class UpgradeTest {

  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final Duration MIXED_VERSIONS_TIME = Duration.ofSeconds(LONG ? 60 : 0);

  private static final String PAYLOADS = "--secret key --config source=conf,target=/run/app.conf";

  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");

  @TempDir Path folder;

  @Test
  @LongTier
  void singleNodeSkipsAllVersionsSinceTheFirst() throws Exception {
    try (ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.1", 1, 0, false)) {
      UpgradeWorkload workload = new UpgradeWorkload(nodes);
      workload.record();

      nodes.upgrade("n1");

      workload.assertUnchanged();
      workload.assertServicesCanChange();
    }
  }

  @Test
  @LongTier
  void opensDataOfSecondRelease() throws Exception {
    try (ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.2", 1, 1, true)) {
      UpgradeWorkload workload = new UpgradeWorkload(nodes);
      // 0.2 accepts a template with a missing label. Such a service must go on running.
      addPayloadsAndFinishedTasks(nodes, workload, "data-{{.Service.Labels.missing}}");
      workload.record();

      nodes.upgrade("n1", "n2");

      workload.assertUnchanged();
      assertOldTasksKeepPayloads(nodes, "all-new");
      workload.assertServicesCanChange();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.3", "0.4", "0.5", "0.6", "0.7", "0.8"})
  @LongTier
  void opensDataOfLaterReleaseAndKeepsItsRules(String release) throws Exception {
    try (ReleasedCluster nodes = new ReleasedCluster(getClass(), release, 1, 1, true)) {
      UpgradeWorkload workload = new UpgradeWorkload(nodes);
      addPayloadsAndFinishedTasks(nodes, workload, "data-");
      UpgradeRules rules = new UpgradeRules(nodes, workload);
      workload.record();
      nodes.upgrade("n1", "n2");
      workload.assertUnchanged();
      rules.assertEnforced();
      assertOldTasksKeepPayloads(nodes, "all-new");
      workload.assertServicesCanChange();
    }
  }

  @Test
  @LongTier
  void containerOfFourthReleaseKeepsResolvingAndDoctorNamesItsService() throws Exception {
    try (ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.4", 1, 0, true)) {
      Cluster cluster = nodes.cluster();
      ServiceCommands services = new ServiceCommands(cluster);
      cluster.createNetwork("net");
      cluster.sh(
          "n1",
          "meshctl service create -d --no-resolve-image --name old --network net --stop-signal KILL"
              + " --dns-option ndots:1 busybox sleep 1000000");
      Task task = services.awaitTask("old");
      nodes.upgrade("n1");
      String container = task.name() + "." + task.id();
      String ask =
          "nslookup -type=a old.; nslookup -type=a old. 169.254.53.53; cat /etc/resolv.conf";
      await()
          .until(
              () -> cluster.engine("n1", "exec", container, "sh", "-c", ask).out(),
              out -> out.matches("(?s)(.*Address: 10[.]){2}.*ndots:1.*"));
      String advice = "meshctl service update --force old";
      await().until(() -> cluster.meshctl("n1", "doctor").out(), out -> out.contains(advice));
      cluster.sh("n1", advice);
      await()
          .until(
              () -> cluster.meshctl("n1", "doctor").out(),
              out -> !out.isEmpty() && !out.contains(advice));
    }
  }

  @Test
  @LongTier // HeldSlotsTest, IngressSourceTest and SourceWarningTest have the logic
  void volumeWaitOfEighthReleaseLosesItsLimitAndItsPortsChangeAtAnUpdate() throws Exception {
    try (ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.8", 1, 1, false)) {
      UpgradeWorkload workload = new UpgradeWorkload(nodes);
      UpgradeRules rules = new UpgradeRules(nodes, workload);
      workload.record();

      nodes.upgrade("n1", "n2");

      workload.assertUnchanged();
      workload.assertVolumeWaitHasNoLimit();
      OpenConnections connections = new OpenConnections(nodes.cluster());
      connections.open("n2", UpgradeRules.ECHO_PORT, 4);
      rules.assertUpdateChangesClientAddress(connections);
      connections.assertNoneBroke();
    }
  }

  @Test
  @LongTier // VersionFloorTest, NodeFindingsTest and JoinHandlerTest have the logic
  void nodeBelowTheVersionFloorKeepsItsTaskAndCannotJoinAgain() throws Exception {
    try (ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.8", 1, 1, false)) {
      Cluster cluster = nodes.cluster();
      ServiceCommands services = new ServiceCommands(cluster);
      services.startIdle("old", "--constraint", "node.hostname==n2");
      Task task = services.awaitTask("old");

      nodes.upgrade("n1");

      String tooOld = "is older than " + VersionFloor.RELEASE;
      await()
          .until(
              () -> cluster.meshctl("n1", "doctor").out().lines().toList(),
              lines ->
                  lines.stream().anyMatch(line -> line.startsWith("n2") && line.contains(tooOld)));
      assertEquals(List.of(task), services.all("old"));

      nodes.released("n2", "swarm", "leave");
      cluster.sh("n1", "meshctl node rm --force n2");

      String token = cluster.sh("n1", "meshctl swarm join-token -q worker").strip();
      String join =
          "%s swarm join --advertise-addr %s --token %s %s:2377"
              .formatted(
                  nodes.releasedCommand(), Cluster.address("n2"), token, Cluster.address("n1"));
      String error = cluster.run("n2", "sh", "-c", join).err();
      assertTrue(error.matches("(?s).*meshd 0[.]8\\S* on n2 is too old to join.*"), error);
      assertTrue(error.contains("install the package of meshd " + Version.TEXT), error);
      assertEquals("n1", cluster.sh("n1", "meshctl node ls --format {{.Hostname}}").strip());
    }
  }

  /**
   * Three managers, then the worker n4, are upgraded while clients send requests. n3 and n4 have
   * {@code flow-cache: kernel}.
   */
  @Test
  void rollingUpgradeFromPreviousReleaseReplacesNoTask() throws Exception {
    try (ReleasedCluster nodes =
        new ReleasedCluster(
            getClass(), ReleasedCluster.PREVIOUS, 3, LONG ? 2 : 1, LONG, "n3", "n4")) {
      UpgradeWorkload workload = new UpgradeWorkload(nodes);
      addPayloadsAndFinishedTasks(nodes, workload, "data-");
      UpgradeRules rules = new UpgradeRules(nodes, workload);
      workload.record();
      OpenConnections connections = new OpenConnections(nodes.cluster());
      // A manager and a worker; each client is a JVM.
      connections.open("n2", UpgradeRules.ECHO_PORT, 4);
      connections.open("n4", UpgradeRules.PRESERVING_PORT, 4);

      Path stopFile = folder.resolve("done");
      Path output = folder.resolve("requests");
      Process requests = nodes.cluster().background(output, "client", requests(nodes, stopFile));
      try {
        if (LONG) {
          nodes.upgrade("n5");
          assertMixWorks(nodes, workload, rules, "new-worker");
        }

        String leader = nodes.leader("n1");
        assertTrue(nodes.managers().contains(leader), "the leader: " + leader);
        for (String follower : nodes.managers()) {
          if (!follower.equals(leader)) {
            nodes.upgrade(follower);
            workload.assertUnchanged();
          }
        }
        assertMixWorks(nodes, workload, rules, "new-followers");

        nodes.moveLeadershipFrom(leader);
        assertMixWorks(nodes, workload, rules, "new-leader");

        nodes.upgrade(leader);
        assertMixWorks(nodes, workload, rules, "new-managers");

        nodes.upgrade("n4");
        assertMixWorks(nodes, workload, rules, "all-new");
      } finally {
        Files.createFile(stopFile);
      }
      assertTrue(requests.waitFor(300, TimeUnit.SECONDS), "the requests end");
      String result = Files.readString(output).strip();
      System.out.println(result);
      assertTrue(result.endsWith(" requests, 0 failed"), result);
      connections.assertNoneBroke();
      rules.assertReplyRoutesAreConverted();
      assertReleasedMetricsExist(nodes);
      workload.assertReleasedMeshctlWorks();
    }
  }

  /** Adds what the first release did not have, and tasks that must not run a second time. */
  private void addPayloadsAndFinishedTasks(
      ReleasedCluster nodes, UpgradeWorkload workload, String data) throws Exception {
    workload.released("secret create key", file("old-secret"));
    workload.released("config create --template-driver golang conf", file("{{.Node.Hostname}}"));
    workload.createService(
        "vault --mode global --env DATA=" + data + " " + PAYLOADS, "sleep", "1000000");
    workload.createService("job --mode replicated-job", "true");
    workload.createService("once --restart-condition none", "true");
    ServiceCommands services = new ServiceCommands(nodes.cluster());
    services.awaitConverged("vault");
    if (LONG) {
      await("all nodes report their Engines")
          .until(
              () -> workload.released("node inspect", nodes.nodes().toArray(String[]::new)),
              shown -> shown.split("meshd.docker-api", -1).length > nodes.nodes().size());
      workload.released(
          "service create -d --no-resolve-image --name boxed --mode global --network plain"
              + " --env DATA=data- --mount src=%s,dst=/data ".formatted(data)
              + PAYLOADS
              + " busybox sleep 1000000");
      services.awaitConverged("boxed");
    }
    for (String finished : List.of("job", "once")) {
      await(finished + " completes")
          .until(
              () ->
                  services.all(finished).stream()
                      .anyMatch(task -> task.state().equals("Complete") && !task.isWanted()));
    }
  }

  private String file(String content) throws Exception {
    return Files.writeString(Files.createTempFile(folder, "payload", ""), content).toString();
  }

  /** Asserts that old tasks keep what they have, and that every node starts new ones. */
  private void assertMixWorks(
      ReleasedCluster nodes, UpgradeWorkload workload, UpgradeRules rules, String mix)
      throws Exception {
    long begun = System.nanoTime();
    assertNewTasksGetPayloads(nodes, mix);
    do {
      workload.assertUnchanged();
      rules.assertEnforced();
    } while (System.nanoTime() - begun < MIXED_VERSIONS_TIME.toNanos());
    assertOldTasksKeepPayloads(nodes, mix);
  }

  private static void assertOldTasksKeepPayloads(ReleasedCluster nodes, String mix) {
    ServiceCommands services = new ServiceCommands(nodes.cluster());
    String script = "echo $DATA $(cat /run/secrets/key) $(cat /run/app.conf)";
    for (Task task : services.awaitRunning("vault", nodes.nodes().size())) {
      assertEquals("data- old-secret " + task.node(), services.sh(task, script), mix);
    }
    if (LONG) {
      for (Task task : services.awaitRunning("boxed", nodes.nodes().size())) {
        String container = task.name() + "." + task.id();
        assertEquals(
            "data- old-secret " + task.node(),
            nodes.cluster().engine(task.node(), "exec", container, "sh", "-c", script).orFail(),
            mix);
      }
    }
  }

  /** Runs a task on every node that prints its environment, an old and a new secret, a config. */
  private void assertNewTasksGetPayloads(ReleasedCluster nodes, String mix) throws Exception {
    Cluster cluster = nodes.cluster();
    ServiceCommands services = new ServiceCommands(cluster);
    cluster.meshctl("n2", List.of("secret", "create", mix, file("new-secret")));
    String options =
        "--mode global --network plain --env MIX=%s --secret source=%s,target=new %s"
            .formatted(mix, mix, PAYLOADS);
    services.create(
        mix,
        List.of(options.split(" ", -1)),
        "sh",
        "-c",
        "cd /run; echo $MIX $(cat secrets/key) $(cat secrets/new) $(cat app.conf); exec sleep 9999");
    List<String> expected =
        nodes.nodes().stream().map(node -> mix + " old-secret new-secret " + node).toList();
    await()
        .untilAsserted(
            () -> {
              String log = cluster.meshctl("n3", "service", "logs", "--raw", mix).out();
              assertEquals(new TreeSet<>(expected), new TreeSet<>(log.lines().toList()));
            });
    services.remove(mix);
  }

  /** Checks the metrics that only a running node has; CounterFamiliesTest checks the counters. */
  private static void assertReleasedMetricsExist(ReleasedCluster nodes) throws Exception {
    Path list = Cluster.folder().resolve("src/test/resources/released/node-metrics.txt");
    Set<String> missing = new TreeSet<>(Files.readAllLines(list));
    await()
        .untilAsserted(
            () -> {
              for (String node : nodes.nodes()) {
                String url = "http://" + Cluster.address(node) + ":9323/metrics";
                for (String sample :
                    nodes.cluster().sh("client", "curl -fs " + url).split("\n", -1)) {
                  List<String> labels =
                      LABEL.matcher(sample).results().map(l -> l.group(1)).toList();
                  missing.remove(sample.replaceFirst("[{ ].*", "") + " " + labels);
                }
              }
              assertEquals(Set.of(), missing);
            });
  }

  private static String[] requests(ReleasedCluster nodes, Path stopFile) {
    List<String> args = new ArrayList<>(List.of("2", "50", "100", stopFile.toString()));
    nodes.nodes().forEach(node -> args.add(Cluster.address(node) + ":" + UpgradeWorkload.PORT));
    return ServiceCommands.program(Requests.class, args.toArray(String[]::new));
  }
}
