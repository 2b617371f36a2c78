package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.FindingCode;
import io.meshd.api.TaskExits;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.observe.doctor.cluster.ServiceCheck;
import io.meshd.daemon.observe.doctor.cluster.StartOrderFindings;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskRuns;
import io.meshd.daemon.state.view.NodeSecrets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code stack stop} and {@code stack start}, and what other commands do with stopped services. */
class StackStopTest extends ComposeOnSimulation {
  /** The application needs the database only through its migration. */
  private static final String PROJECT =
      """
      db: {command: [start=20s]}
      migrate: {command: [run=1s], depends_on: {db: {condition: service_healthy}}}
      app: {command: [stop=8s], depends_on: {migrate: {condition: service_completed_successfully}}}
      """;

  private static final String STACK =
      """
      db: {Script: start=20s}
      web: {Script: stop=8s, Mode: {Replicated: {Replicas: 3}}, Labels: {io.meshd.wait-for: db}}
      agent: {Script: v1, Mode: {Global: {}}}
      """;

  private void assertRunning(String counts, String... services) {
    assertEquals(
        counts,
        String.join(" ", Stream.of(services).map(one -> "" + running("s_" + one).size()).toList()));
  }

  private List<String> tasks() {
    return simulation.tasks(_ -> true).stream().map(TaskRecord::id).sorted().toList();
  }

  @Test
  void projectStopsAndStartsInOrderWithItsContainersAndWithoutItsJob() {
    compose(PROJECT).orFail();
    List<String> tasks = tasks();

    after(5, () -> assertRunning("1 1", "db", "app"));
    run("stack stop s").assertTookSeconds(8, 11);
    assertRunning("0 0", "db", "app");
    assertUpdatesNothing(() -> meshctl("stack stop s"));

    after(15, () -> assertRunning("1 0", "db", "app"));
    run("stack start s").assertPrints("Stack s is started");
    assertRunning("1 1", "db", "app");
    assertEquals(tasks, tasks());
    assertUpdatesNothing(() -> meshctl("stack start s"));
  }

  @Test
  void stackFileStopsAndStartsInOrderWithItsGlobalServices() {
    givenStack(STACK);

    after(5, () -> assertRunning("1 3 0", "db", "web", "agent"));
    meshctl("stack stop s");
    assertRunning("0 0 0", "db", "web", "agent");
    pass(600);
    assertEquals(
        "0/0 (stopped)\n0/1 (stopped)\n0/3 (stopped)",
        meshctl("service ls --format {{.Replicas}}"));

    after(15, () -> assertRunning("0 3", "web", "agent"));
    meshctl("stack start s");
    assertRunning("1 3 3", "db", "web", "agent");
  }

  @Test
  void namedStopTakesOnlyThoseServicesAndNamedStartAlsoTheirDependencies() {
    compose(PROJECT + "other: {}").orFail();

    meshctl("stack stop s db s_other");
    assertRunning("0 1 0", "db", "app", "other");
    meshctl("stack stop s app");
    meshctl("stack start s app");
    assertRunning("1 1 0", "db", "app", "other");

    run("stack stop s db typo").assertFails("no service typo");
    run("stack stop s migrate").assertFails("is a job");
    run("stack start typo").assertFails("nothing found");
    assertRunning("1", "db");
  }

  @Test
  void startWaitsForHealthOnlyWhereTheFileDoes() {
    compose("{db: {command: [start=20s]}, app: {depends_on: {db: {condition: service_started}}}}")
        .orFail();
    meshctl("stack stop s");

    after(5, () -> assertRunning("1", "app"));
    meshctl("stack start s");
  }

  @Test
  void failedStartHoldsDependentsBackAndResumes() {
    compose(PROJECT).orFail();
    meshctl("stack stop s");

    run("stack start --timeout 5s s")
        .assertFails("its start continues", "repeat the command: s_app");
    meshctl("stack start s");
    assertRunning("1 1", "db", "app");
  }

  @Test
  void taskThatIsAskedToStartShowsTheErrorOfItsStartButNotThatOfItsStop() {
    compose("db: {}").orFail();
    meshctl("stack stop s");
    meshctl("stack start --detach s");
    TaskRecord task = simulation.tasks(_ -> true).getFirst();
    TaskExits exits = Objects.requireNonNull(task.status().exits());
    assertTrue(TaskRuns.isAskedToStart(task, machine.state()));

    for (boolean tried : List.of(false, true)) {
      TaskRecord.Status reported =
          task.status()
              .withError("why")
              .withExits(new TaskExits(exits.count(), exits.latest(), !tried));
      TaskRecord shown =
          TaskRuns.present(task.with(task.desiredState(), reported), machine.state());
      assertEquals(tried ? "why" : null, shown.status().err());
    }
  }

  @Test
  void findingsOnlyNoteAStoppedStackAlsoOnAWorker() {
    compose("{db: {restart: 'no'}, app: {deploy: {labels: {io.meshd.wait-for: db}}}}").orFail();
    meshctl("stack stop s");
    pass(3600);

    for (ClusterState state : List.of(machine.state(), NodeSecrets.without(machine.state()))) {
      var found = ServiceCheck.of("host1", state, simulation.now());
      assertTrue(found.stream().anyMatch(one -> one.is(FindingCode.STACK_STOPPED)), "" + found);
      assertFalse(
          Stream.concat(found.stream(), StartOrderFindings.of("host1", state).stream())
              .anyMatch(one -> one.result().faulty()),
          "" + found);
      assertFalse(
          state.services().values().stream().anyMatch(one -> ServiceSpecs.wantsTasks(one.spec())));
    }
  }

  @Test
  void stopEndsACrashLoop() {
    compose("db: {command: [run=1s, exit=1], restart: always}", "--detach").orFail();
    pass(100);

    run("stack stop s").assertTookSeconds(0, 2);
    assertUnchangedAfter(() -> pass(600));
  }

  @ParameterizedTest
  @ValueSource(strings = {"scale s_web=2", "update --force s_web", "rollback s_web"})
  void serviceCommandsLeaveAServiceStoppedAndSaySo(String command) {
    givenStack("web: {Script: v1}");
    givenStack("web: {Script: v2}");
    meshctl("stack stop s");

    MeshctlResult result = run("service " + command);
    result.orFail();
    assertTrue(result.err().contains("`meshctl stack start s s_web`"), result::toString);
    pass(600);
    assertRunning("0", "web");

    meshctl("stack start s");
    assertEquals(
        command.startsWith("scale")
            ? List.of("v2", "v2")
            : List.of(command.startsWith("rollback") ? "v1" : "v2"),
        runningScripts("s_web"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failedStartAfterARollbackDoesNotReturnToTheUndoneRelease(boolean deploys) {
    String file = "web: {Script: %s, UpdateConfig: {FailureAction: rollback}}";
    givenStack(file.formatted("v1"));
    givenStack(file.formatted("v2"));
    meshctl("stack stop s");
    meshctl("stack rollback s");

    scriptNewTasks("run=2s exit=1");
    (deploys ? deploy(file.formatted("v1"), "--detach") : run("stack start -d s")).orFail();
    pass(10);
    scriptNewTasks("");
    pass(120);
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void stopAndStartKeepThePreviousSpecOfAServiceWithUpdateSettings() {
    String file = "web: {Script: %s, UpdateConfig: {Delay: 1s}, RollbackConfig: {Delay: 1s}}";
    givenStack(file.formatted("v1"));
    givenStack(file.formatted("v2"));
    meshctl("stack stop s");
    meshctl("stack start s");

    meshctl("service rollback s_web");
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void deployStartsStoppedServices() {
    compose(PROJECT).orFail();
    List<String> db = running("s_db");
    meshctl("stack stop s");

    compose(PROJECT).orFail();
    assertEquals(db, running("s_db"));
    assertRunning("1", "app");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void startOrDeployDuringAnInterruptedStopLeavesTheServiceRunning(boolean deploys) {
    String project = "db: {command: [stop=8s]}";
    compose(project).orFail();
    meshctl("service update -d --label-add " + ComposeLabels.STOPPED + "=true s_db");

    (deploys ? compose(project) : run("stack start s")).assertTookSeconds(8, 30);
    pass(60);
    assertRunning("1", "db");
  }

  @Test
  void stopFailsIfSomebodyStartsTheServiceMeanwhile() {
    givenStack(STACK);
    after(2, () -> meshctl("service update -d --label-rm meshd.stack.stopped s_web"));

    run("stack stop s").assertFails("somebody else has started");
    assertRunning("1", "db");
  }

  @ParameterizedTest
  @CsvSource({"false, 1", "true, 0"})
  void taskOnANodeThatIsDownFailsTheStopIfItWritesData(boolean readOnly, int exitCode) {
    givenStack(
        "db: {TaskTemplate: {Placement: {Constraints: [node.hostname==host2]}, ContainerSpec: {Mounts: [{Type: volume, Source: rows, Target: /d, ReadOnly: %s}]}}}"
            .formatted(readOnly));
    silenceNode(2);
    after(5, () -> loseNode(2));

    MeshctlResult result = run("stack stop s");

    assertEquals(exitCode, result.exitCode(), result::toString);
    assertTrue(result.err().contains("may still run task"), result::toString);
  }

  @Test
  void deployFailsIfSomebodyStopsTheServiceMeanwhile() {
    after(3, () -> meshctl("stack stop s"));
    deploy("db: {Script: start=20s}").assertFails("has superseded this command");
  }

  @Test
  void dependencyKeepsRunningIfItsDependentDoesNotStop() {
    compose(PROJECT.replace("stop=8s", "stop=never")).orFail();

    run("stack stop s").assertFails("has not stopped", "repeat the command");
    run("service scale s_db=0 s_app=0").assertFails("s_app may still need it");
    assertRunning("1", "db");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void startRefusesTheOldVersionAfterAnInterruptedMigration(boolean wasStopped) {
    compose(PROJECT).orFail();
    if (wasStopped) {
      meshctl("stack stop s");
    }
    compose(PROJECT.replace("run=1s", "run=100s").replace("stop=8s", "v2"), "--timeout 60s")
        .assertFails("stay stopped");

    assertTrue(run("stack stop s db").err().contains("job s_migrate has not finished"));
    run("stack start s").assertFails("may have migrated its data");
    assertRunning("1 0", "db", "app");
  }

  @Test
  void plainServiceThatWasChangedOrScaledGetsNewContainers() {
    compose("{db: {}, app: {}}").orFail();
    meshctl("service scale s_app=2");
    List<String> db = running("s_db");
    meshctl("stack stop s");
    meshctl("service update --env-add A=b s_db");

    meshctl("stack start s");
    assertRunning("1 2", "db", "app");
    assertNotEquals(db, running("s_db"));
  }

  @Test
  void startWarnsOfAServiceWithoutReplicas() {
    compose("{db: {}, app: {}}").orFail();
    meshctl("service scale s_app=0");

    MeshctlResult result = run("stack start s");
    result.orFail();
    assertTrue(result.err().contains("s_app stays stopped: it has 0 replicas"), result::toString);
    assertFalse(result.err().contains("s_db"), result::toString);
  }

  @Test
  void stoppedContainersOutlastADrain() {
    compose("{db: {}, once: {command: [run=1s]}}").orFail();
    List<String> tasks = tasks();
    meshctl("stack stop s db");

    assertFalse(run("node drain host1").err().contains("s_db"));
    pass(600);
    meshctl("node update --availability active host1");
    meshctl("stack start s");
    assertEquals(tasks, tasks());
    assertRunning("1", "db");
  }

  @Test
  void stoppedContainerOnADrainedNodeIsReplacedAtItsStart() {
    meshctl("node update --availability pause host3");
    compose("db: {deploy: {placement: {constraints: ['node.hostname!=host1']}}}").orFail();
    meshctl("node update --availability active host3");
    meshctl("stack stop s");
    meshctl("node drain host2");

    meshctl("stack start s");
    assertEquals("0/0/1", spread("s_db"));
  }

  @Test
  void heldSlotReturnsToItsData() {
    givenStack(
        "db: {Script: v1, TaskTemplate: {ContainerSpec: {Mounts: [{Type: volume, Source: data, Target: /d}]}}}");
    String home = spread("s_db");
    meshctl("swarm update --task-history-limit 0");
    meshctl("stack stop s");
    givenService("other", "", "v1");

    meshctl("stack start s");
    assertEquals(home, spread("s_db"));

    meshctl("stack stop s");
    run("service move --no-copy s_db host3").assertTookSeconds(0, 5);
    meshctl("stack start s");
    assertEquals("0/0/1", spread("s_db"));
  }

  @Test
  void stopRefusesAnOlderNodeOfAPlainService() {
    meshctl("node update --label-add meshd.compose.project.s=data host2");
    compose(PROJECT).orFail();
    describeNode(2, "meshd.log-format", "17");

    assertUnchangedAfter(() -> run("stack stop s").assertFails("upgrade meshd on host2"));
  }

  @Test
  void stopRefusesAnOlderNodeAlsoBetweenTwoRuns() {
    meshctl("node update --label-add meshd.compose.project.s=data host2");
    compose("db: {command: [run=1s, exit=1], restart: always}", "--detach").orFail();
    pass(100);
    describeNode(2, "meshd.log-format", "17");

    run("stack stop s").assertFails("upgrade meshd on host2");
  }

  @Test
  void stopOfOtherServicesNeedsNoNewWorker() {
    describeNode(2, "meshd.log-format", "17");
    givenStack(STACK);

    meshctl("stack stop s");
    assertRunning("0 0 0", "db", "web", "agent");
  }

  @Test
  void scaleKeepsTheOrderWhereItStopsOrStartsServices() {
    compose(PROJECT).orFail();

    after(5, () -> assertRunning("1 1", "db", "app"));
    meshctl("service scale s_db=0 s_app=0");
    assertRunning("0 0", "db", "app");

    after(15, () -> assertRunning("1 0", "db", "app"));
    meshctl("service scale s_app=1 s_db=1");
    assertRunning("1 1", "db", "app");
  }

  @Test
  void cycleStopsAndStarts() {
    givenStack("{a: {Script: v1}, b: {Script: v1, Labels: {io.meshd.wait-for: a}}}");
    meshctl("service update -d --label-add io.meshd.wait-for=b s_a");

    meshctl("stack stop s");
    meshctl("stack start s");
    assertRunning("1 1", "a", "b");
  }
}
