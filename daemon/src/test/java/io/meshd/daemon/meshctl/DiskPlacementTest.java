package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.DiskLevel;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.control.TaskReportHandler;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where tasks and jobs run while disks are nearly full. */
class DiskPlacementTest extends MeshctlOnSimulation {
  private static final String JOB = "--mode replicated-job --restart-condition none";
  private static final String VOLUME = " --mount src=rows,dst=/rows";

  /** The node of each task that a node has seen, by task ID. Unlike the history, it has all. */
  private final Map<String, String> attempts = new LinkedHashMap<>();

  private void disks(String... levels) {
    for (int i = 0; i < levels.length; i++) {
      describeNode(i + 1, DiskLevel.LABEL, levels[i].equals("ok") ? null : levels[i]);
    }
  }

  private void rejectOn(String... nodes) {
    simulation.scripts =
        task -> {
          if (task.jobIteration() == null) {
            return TaskScript.of(task);
          }
          attempts.put(task.id(), task.nodeId());
          return List.of(nodes).contains(task.nodeId())
              ? TaskScript.parse("rejected")
              : TaskScript.of(task);
        };
  }

  private List<String> attempts() {
    return List.copyOf(attempts.values());
  }

  private String jobHistory() {
    return simulation.tasks(task -> task.jobIteration() != null).stream()
        .sorted(Comparator.comparing(TaskRecord::createdAt))
        .map(task -> task.nodeId() + " " + task.status().state().word())
        .collect(Collectors.joining(", "));
  }

  @Test
  void newTasksPreferTheEmptiestLevelAndNothingIsEvicted() {
    givenService("old", "--replicas 3", "");
    disks("full", "low", "ok");
    givenService("web", "--replicas 3", "");
    givenService("few", "--replicas 2 --replicas-max-per-node 1", "");
    givenService("all", "--replicas 3 --replicas-max-per-node 1", "");
    givenService("agent", "--mode global", "");
    assertEquals("1/1/1", spread("old"));
    assertEquals("0/0/3", spread("web"));
    assertEquals("0/1/1", spread("few"));
    assertEquals("1/1/1", spread("all"));
    assertEquals("1/1/1", spread("agent"));
    meshctl("service rebalance web");
    assertEquals("0/0/3", spread("web"));
  }

  @Test
  void updateLeavesReplicasOnNearlyFullNodesButNotOnFullOnes() {
    givenService("web", "--replicas 3", "");
    disks("low", "ok", "low");
    meshctl("service update --force web");
    assertEquals("1/1/1", spread("web"));
    disks("low", "ok", "full");
    meshctl("service update --force web");
    assertEquals("1/2/0", spread("web"));
  }

  @Test
  void serviceThatFailsOnTheOnlyNodeWithSpaceRunsOnTheOthers() {
    disks("ok", "low", "low");
    simulation.scripts =
        task -> task.nodeId().equals("n1") ? TaskScript.parse("exit=1") : TaskScript.of(task);
    givenService("web", "--replicas 3", "");
    pass(600);
    assertEquals(3, running("web").size());
  }

  @Test
  void jobGetsTheNearlyFullNodeThatHasItsImage() {
    disks("low", "ok", "ok");
    rejectOn("n2", "n3");
    givenService("job", JOB, "exit=0");
    assertEquals(List.of("n2", "n3", "n1"), attempts());
  }

  @ParameterizedTest
  @CsvSource({"/srv, n1", "/etc/localtime, n1 n2"})
  void jobIsNotTriedAwayFromADirectory(String source, String nodes) {
    disks("full", "full", "full");
    rejectOn("n1");
    givenService("job", JOB + " --mount type=bind,readonly,dst=/mounted,src=" + source, "exit=0");
    assertEquals(nodes, String.join(" ", attempts()));
  }

  @Test
  void heldSlotStaysOnItsFullNode() {
    givenService("db", VOLUME, "v1");
    disks("full", "ok", "ok");
    meshctl("service update --force db");
    assertEquals("1/0/0", spread("db"));
  }

  @Test
  void deployWaitsForTheJobThatFullNodesHaveRejected() {
    disks("low", "low", "full");
    rejectOn("n1", "n2");
    deploy(
            """
            migrate: {Script: exit=0, Mode: {ReplicatedJob: {}}, TaskTemplate: {RestartPolicy: {Condition: none}}}
            api: {Labels: {io.meshd.wait-for: migrate}}
            """)
        .orFail();
    assertEquals("n1 rejected, n2 rejected, n3 complete", jobHistory());
    assertEquals(1, running("s_api").size());
  }

  @ParameterizedTest
  @ValueSource(strings = {JOB, "--mode replicated-job --restart-max-attempts 1"})
  void eachNodeIsTriedOnceDespiteNewLeadersAndNoHistory(String flags) {
    meshctl("swarm update --task-history-limit 0");
    disks("full", "full", "full");
    rejectOn("n1", "n2", "n3");
    meshctl("service create -d --no-resolve-image --name job " + flags + " image exit=0");
    for (int i = 0; i < 400; i++) {
      simulation.newLeader();
      simulation.run(Duration.ofMillis(50));
    }
    pass(600);
    assertEquals(List.of("n1", "n2", "n3"), attempts());
  }

  @Test
  void rejectionByNodeThatReportsNoShortageIsFinal() {
    rejectOn("n1");
    givenService("job", JOB, "exit=0");
    disks("full", "ok", "ok");
    pass(60);
    assertEquals("n1 rejected", jobHistory());
  }

  @Test
  void jobThatHasRunIsNotRepeated() {
    disks("full", "full", "full");
    givenService("job", JOB, "exit=1");
    assertEquals("n1 failed", jobHistory());
  }

  @Test
  void rejectionAfterTheStartCountsAsFailure() {
    disks("full", "full", "full");
    givenService("job", JOB, "");
    TaskRecord task = simulation.tasks(TaskRecord::running).getFirst();
    new TaskReportHandler(leader::proposer)
        .accept(
            "n1",
            List.of(
                new Command.Report(
                    task.id(), task.status().in(TaskState.REJECTED, simulation.at()))));
    pass(60);
    assertEquals("n1 failed", jobHistory());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",readonly"})
  void jobIsNotTriedAwayFromTheVolumeOfAService(String option) {
    givenService("db", VOLUME, "v1");
    disks("full", "ok", "ok");
    rejectOn("n1");
    givenService("job", JOB + VOLUME + option, "exit=0");
    assertEquals(List.of("n1"), attempts());
  }

  @Test
  void jobIsNotTriedAwayFromTheDataOfItsLastRun() {
    givenService("job", JOB + VOLUME, "exit=0");
    disks("full", "ok", "ok");
    rejectOn("n1");
    meshctl("service update -d --force job");
    pass(60);
    assertEquals(List.of("n1"), attempts());
  }
}
