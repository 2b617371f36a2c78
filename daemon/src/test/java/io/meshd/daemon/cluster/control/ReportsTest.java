package io.meshd.daemon.cluster.control;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.reconcile.TaskReports;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("slow")
final class ReportsTest {
  private static final String AT = "2026-01-01T00:00:00Z";
  private static final Duration LIMIT = Duration.ofSeconds(90);

  @TempDir Path folder;
  private TestManager manager;
  private ClusterClient client;
  private NodeIdentity node;
  private RemoteReports remote;

  @SuppressWarnings("NullAway.Init") // set before each test
  ReportsTest() {}

  @BeforeEach
  void start() throws Exception {
    manager = TestManager.create(folder);
    node = manager.join("w1");
    client = PatientClients.ofManagers(new NodeCredentials(node));
    remote =
        PatientClients.reports(
            new ManagerAddresses(List.of(manager.identity.controlAddress()), list -> {}), client);
  }

  @AfterEach
  void stop() throws Exception {
    client.close();
    manager.close();
  }

  /** Creates tasks on the node and returns their IDs. */
  private List<String> tasks(String nodeId, int count) throws IOException {
    Services.ServiceSpec spec =
        Json.MAPPER.readValue(
            """
            {"Name": "web%s", "Mode": {"Replicated": {"Replicas": 1}},
             "TaskTemplate": {"Runtime": "process",
                              "ContainerSpec": {"Command": ["sleep"], "Args": ["1"]}}}
            """
                .formatted(nodeId.substring(0, 5)),
            Services.ServiceSpec.class);
    Ids ids = Ids.random();
    String service = manager.must(new Command.CreateService(AT, ids.next(), spec)).id();
    List<Command.NewTask> tasks =
        IntStream.rangeClosed(1, count)
            .mapToObj(
                slot -> new Command.NewTask(ids.next(), slot, nodeId, TaskState.RUNNING, null))
            .toList();
    manager.must(new Command.CreateTasks(AT, service, tasks));
    return tasks.stream().map(Command.NewTask::id).toList();
  }

  private static TaskRecord.Status status(TaskState state, String message) {
    return new TaskRecord.Status(state, AT, message, null, 17, null);
  }

  private TaskRecord.Status statusOf(String taskId) {
    TaskRecord task = manager.state().tasks().get(taskId);
    assertNotNull(task);
    return task.status();
  }

  @Test
  void storesReportedStatus() throws Exception {
    String task = tasks(node.nodeId(), 1).getFirst();
    TaskRecord.Status running = status(TaskState.RUNNING, "started");
    remote.send(List.of(new Command.Report(task, running)));
    assertEquals(running, statusOf(task));
  }

  /** Together they fit into no request, and as sent by an older node, each into no log entry. */
  @Test
  void longErrorsAreShortenedAndSentInParts() throws Exception {
    List<String> tasks = tasks(node.nodeId(), 500);
    String error = "expanding env " + "\1".repeat(300_000) + " failed";
    remote.send(
        List.of(
            new Command.Report(
                tasks.getFirst(),
                new TaskRecord.Status(TaskState.REJECTED, AT, "preparing", error, null, null))));
    try (TaskReports reports = new TaskReports(remote::send)) {
      synchronized (reports) { // so that all wait at the same time
        for (String task : tasks.subList(1, tasks.size())) {
          reports.onStatus(
              task,
              new TaskStatus(
                  TaskStatus.Phase.REJECTED, Instant.now(), "preparing", error, null, null));
        }
      }
      await()
          .atMost(LIMIT)
          .until(() -> tasks.stream().allMatch(id -> statusOf(id).state() == TaskState.REJECTED));
    }
    for (String task : List.of(tasks.getFirst(), tasks.getLast())) {
      String stored = String.valueOf(statusOf(task).err());
      assertEquals(2000, stored.length());
      assertEquals("expanding env  [...]  failed", stored.replaceAll("[\\\\u01]", ""));
    }
  }

  @Test
  void ignoresReportsOfOtherNodesTasks() throws Exception {
    String task = tasks(manager.identity.nodeId(), 1).getFirst();
    TaskRecord.Status before = statusOf(task);
    remote.send(List.of(new Command.Report(task, status(TaskState.FAILED, "not mine"))));
    assertEquals(before, statusOf(task));
  }

  @Test
  void describesOnlyCallerWhateverHostnameItClaims() throws Exception {
    NodeRecord other = requireNonNull(manager.state().nodes().get(manager.identity.nodeId()));
    NodeRecord before = requireNonNull(manager.state().nodes().get(node.nodeId()));

    remote.describe(TestManager.description(other.hostname()));

    NodeRecord after = requireNonNull(manager.state().nodes().get(node.nodeId()));
    assertEquals(other.hostname(), after.hostname());
    assertEquals(before.spec(), after.spec());
    assertEquals(
        other.description(), requireNonNull(manager.state().nodes().get(other.id())).description());
  }

  @Test
  void deliversReportsAfterManagerOutage() throws Exception {
    List<String> tasks = tasks(node.nodeId(), 3);
    try (TaskReports reports = new TaskReports(remote::send)) {
      reports.onStatus(tasks.get(0), local(TaskStatus.Phase.STARTING));
      await().atMost(LIMIT).until(() -> statusOf(tasks.get(0)).state() == TaskState.STARTING);
      manager.close();
      tasks.forEach(task -> reports.onStatus(task, local(TaskStatus.Phase.STARTING)));
      tasks.forEach(task -> reports.onStatus(task, local(TaskStatus.Phase.RUNNING)));
      manager = TestManager.reopen(folder);
      for (String task : tasks) {
        await().atMost(LIMIT).until(() -> statusOf(task).state() == TaskState.RUNNING);
      }
    }
  }

  private static TaskStatus local(TaskStatus.Phase phase) {
    return new TaskStatus(phase, Instant.EPOCH, "", null, 17, null);
  }

  @Test
  void batchesConcurrentReports() throws Exception {
    List<String> tasks = tasks(node.nodeId(), 200);
    long before = manager.state().version();
    List<Thread> nodes = new ArrayList<>();
    for (String task : tasks) {
      nodes.add(
          Thread.ofVirtual()
              .start(
                  () ->
                      manager.reports.accept(
                          node.nodeId(),
                          List.of(new Command.Report(task, status(TaskState.RUNNING, "up"))))));
    }
    for (Thread each : nodes) {
      each.join();
    }
    tasks.forEach(task -> assertEquals(TaskState.RUNNING, statusOf(task).state()));
    long versions = manager.state().version() - before;
    assertEquals(true, versions < 100, versions + " versions for 200 reports");
  }

  /** A node may reach a follower and not the leader. */
  @Test
  void followerStoresStatusAndDescription() throws Exception {
    String task = tasks(node.nodeId(), 1).getFirst();
    TaskRecord.Status running = status(TaskState.RUNNING, "started");
    manager.stepDown();
    remote.send(List.of(new Command.Report(task, running)));
    assertEquals(running, statusOf(task));
    remote.describe(TestManager.description("renamed"));
    NodeRecord described = manager.state().nodes().get(node.nodeId());
    assertNotNull(described);
    assertEquals("renamed", described.hostname());
  }

  /** The node may hear of a new task from another manager. */
  @Test
  void followerCatchesUpBeforeItIgnoresReports() throws Exception {
    ClusterState old = manager.state();
    String task = tasks(node.nodeId(), 1).getFirst();
    Proposer follower =
        new Proposer() {
          private volatile ClusterState known = old;

          @Override
          public Outcome propose(Command command) {
            return manager.proposer.propose(command);
          }

          @Override
          public boolean confirm() {
            known = manager.state();
            return true;
          }

          @Override
          public ClusterState state() {
            return known;
          }
        };
    TaskRecord.Status running = status(TaskState.RUNNING, "started");
    new TaskReportHandler(() -> follower)
        .accept(node.nodeId(), List.of(new Command.Report(task, running)));
    assertEquals(running, statusOf(task));
  }

  @Test
  void followerRefusesHeartbeats() {
    manager.stepDown();
    IOException refused = assertThrows(IOException.class, () -> remote.send(List.of()));
    assertEquals(RaftProposer.NO_LEADER, refused.getMessage());
  }

  @Test
  void reportsLoseDetailsWhileStateIsPastItsLimit() throws Exception {
    String task = tasks(node.nodeId(), 1300).getFirst();
    long version = requireNonNull(manager.state().cluster()).version();
    manager.must(
        new Command.UpdateCluster(
            AT,
            version,
            5,
            null,
            new SwarmSettings(Map.of(), Map.of(), 0, null, 1L << 20, null, null, null)));
    String text = "x".repeat(5000);

    remote.send(
        List.of(
            new Command.Report(
                task, new TaskRecord.Status(TaskState.FAILED, AT, text, text, 17, 1))));

    assertEquals(TaskState.FAILED, statusOf(task).state());
    assertEquals(200, String.valueOf(statusOf(task).err()).length());
    assertEquals(200, String.valueOf(statusOf(task).message()).length());
  }
}
