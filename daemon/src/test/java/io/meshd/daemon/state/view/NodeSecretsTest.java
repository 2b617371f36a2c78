package io.meshd.daemon.state.view;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.format.StateDelta;
import io.meshd.daemon.state.template.TaskTemplates;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What nodes learn of a service with "hush" in every field that may hold a password. */
final class NodeSecretsTest {
  private static final String SPEC =
      """
      {"Name": "db", "Labels": {"auth": "hush#", "zone": "east"},
       "TaskTemplate": {"LogDriver": {"Name": "splunk", "Options": {"splunk-token": "hush"}},
         "ContainerSpec": {"Image": "hush/db:#", "Command": ["hush"], "Args": ["hush"],
           "Env": ["PASSWORD=hush"], "Labels": {"a": "hush"}, "User": "hush", "Dir": "/hush",
           "Hostname": "db-{{index .Service.Labels \\"zone\\"}}",
           "Healthcheck": {"Test": ["CMD", "hush"]},
           "Mounts": [{"Type": "bind", "Source": "/hush", "Target": "/data"}]}}}
      """;

  private final TestCluster cluster = TestCluster.of(3);
  private final List<ClusterState> history = new ArrayList<>();

  private static Services.ServiceSpec spec(int version) throws IOException {
    return Json.MAPPER.readValue(
        SPEC.replace("#", Integer.toString(version)), Services.ServiceSpec.class);
  }

  private void apply(Command command) {
    cluster.done(command);
    history.add(cluster.state().redacted());
  }

  private static Command create(String task, String node) {
    return new Command.CreateTasks(
        TestCluster.AT, "s", List.of(new Command.NewTask(task, 1, node, TaskState.RUNNING, null)));
  }

  @BeforeEach
  void serviceMovesFromN1ToN2() throws IOException {
    history.add(cluster.state().redacted());
    apply(new Command.CreateService(TestCluster.AT, "s", spec(1), new RegistryAuth("hush")));
    apply(create("t1", "n1"));
    long version = cluster.service("db").version();
    apply(new Command.UpdateService(TestCluster.AT, "s", version, spec(2), null, null));
    var failed = new TaskRecord.Status(TaskState.FAILED, TestCluster.AT, "m", "hush", null, 1);
    apply(new Command.ReportTasks(TestCluster.AT, List.of(new Command.Report("t1", failed))));
    apply(create("t2", ""));
    apply(new Command.AssignTasks(TestCluster.AT, List.of(new Command.Assignment("t2", "n2"))));
    apply(new Command.RemoveTasks(TestCluster.AT, List.of("t1")));
  }

  @Test
  void onlyTheTwoNodesOfACopyingMoveKnowIt() {
    apply(new Command.SetVolumeHomes(TestCluster.AT, "s", Map.of(1L, VolumeHome.on("n2", null))));
    ClusterState before = history.getLast();
    var move = new SlotMove("m", "n2", "n3", List.of("rows"), SlotMove.Phase.COPYING, "");
    apply(new Command.BeginMove(TestCluster.AT, "s", 1, move));
    ClusterState during = history.getLast();
    apply(new Command.EndMove(TestCluster.AT, "s", 1, "m", true));

    for (String node : List.of("n1", "n2", "n3")) {
      boolean involved = !node.equals("n1");
      assertEquals(involved ? Map.of(1L, move) : Map.of(), moves(during, node));
      assertEquals(Map.of(), moves(history.getLast(), node));
      assertTrue(
          !involved
              || NodeSecrets.concerned(StateDelta.between(before, during), before, during)
                  .test(node));
    }
  }

  private static Map<Long, SlotMove> moves(ClusterState state, String node) {
    return Objects.requireNonNull(NodeSecrets.of(state, node).services().get("s")).moves();
  }

  private static boolean leaks(ClusterState state) {
    return new String(StateCodec.encode(state), UTF_8).contains("hush");
  }

  @Test
  void nodeWithoutTaskOfTheServiceLearnsNothing() {
    history.forEach(state -> assertFalse(leaks(NodeSecrets.of(state, "n3"))));
    history.forEach(state -> assertFalse(leaks(NodeSecrets.without(state))));
    assertTrue(leaks(NodeSecrets.of(history.get(2), "n1")));
    assertFalse(leaks(NodeSecrets.of(history.getLast(), "n1")), "after its task is removed");
  }

  @Test
  void nodeGetsItsWholeTaskAndTheLabelsForItsTemplates() {
    ClusterState own = NodeSecrets.of(history.getLast(), "n2");
    assertEquals(cluster.task("t2"), own.tasks().get("t2"));
    ServiceRecord service = requireNonNull(own.services().get("s"));
    assertEquals(cluster.service("db").spec().labels(), service.spec().labels());
    assertNull(service.spec().taskTemplate().containerSpec().env());
    assertNull(service.registryAuth());
  }

  @Test
  void otherNodesCanStillExpandTheHostnameForDns() {
    ClusterState other = NodeSecrets.of(history.getLast(), "n3");
    TaskRecord task = requireNonNull(other.tasks().get("t2"));
    assertEquals(
        "db-east", new TaskTemplates(task, other).fill(task.spec()).containerSpec().hostname());
  }

  @Test
  void everyDeltaLeadsToWhatTheWholeStateWouldShow() {
    for (String node : List.of("n1", "n2", "n3")) {
      for (int i = 0; i < history.size(); i++) {
        ClusterState from = history.get(i);
        for (ClusterState to : history.subList(i + 1, history.size())) {
          StateDelta all = StateDelta.between(from, to);
          StateDelta sent =
              NodeSecrets.concerned(all, from, to).test(node)
                  ? NodeSecrets.between(all, from, to, node)
                  : NodeSecrets.without(all);
          assertEquals(NodeSecrets.of(to, node), sent.applyTo(NodeSecrets.of(from, node)));
        }
      }
    }
  }

  @Test
  void outlinesAndOwnTasksRestoreTheNodesState() {
    ClusterState state = history.getLast();
    ClusterState own = NodeSecrets.ownTasks(state, "n2");
    assertEquals(
        NodeSecrets.of(state, "n2"),
        NodeSecrets.restore(NodeSecrets.without(state), own, PayloadStore.EMPTY, "n2"));
  }

  @Test
  void taskThatEndedAfterTheOutlinesWereWrittenIsNotRestored() {
    ClusterState older = NodeSecrets.without(history.get(2));
    ClusterState own = NodeSecrets.ownTasks(history.getLast(), "n1");
    assertTrue(NodeSecrets.restore(older, own, PayloadStore.EMPTY, "n1").tasks().isEmpty());
  }
}
