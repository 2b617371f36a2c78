package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Work that its restart delay repeats, when its node goes away between two runs. */
class PeriodicWorkTest extends MeshctlOnSimulation {
  private static final String FLAGS =
      "--replicas 3 --restart-delay 10m --constraint node.labels.off!=yes ";

  @Test
  void lostNodeCausesNoEarlyRun() {
    givenService("report", FLAGS, "exit=0");
    loseNode(2);
    assertNextRunIsOnTime();
  }

  @ParameterizedTest
  @ValueSource(strings = {"drain", "rm --force", "update --label-add off=yes"})
  void excludedNodeCausesNoEarlyRun(String command) {
    givenService("report", FLAGS, "exit=0");
    meshctl("node " + command + " host2");
    assertNextRunIsOnTime();
  }

  @ParameterizedTest
  @CsvSource({"'', exit=3", "'', v1", "--publish 8080:80, exit=0"})
  void unfinishedWorkAndServersMoveImmediately(String flags, String script) {
    givenService("report", FLAGS + flags, script);
    loseNode(2);
    pass(5);
    assertEquals(4, runs());
  }

  @Test
  void updateDoesNotWaitForTheDelayOnALostNode() {
    String file =
        "report: {Script: %s exit=0, Mode: {Replicated: {Replicas: 3}}, TaskTemplate: {RestartPolicy: {Delay: 86400s}}}";
    givenStack(file.formatted("v1"));
    loseNode(2);
    deploy(file.formatted("v1")).assertPrints("s_report: 3/3 complete");
    assertEquals(3, runs());
    deploy(file.formatted("v2")).assertPrints("s_report: 3/3 complete");
    assertEquals(6, runs());
  }

  @Test
  void doctorCountsTheDelayInTheInterval() {
    givenService("report", FLAGS, "exit=0");
    pass(2100);
    assertTrue(findings().contains("restarts about every 10 minutes"), findings());
  }

  private void assertNextRunIsOnTime() {
    pass(520);
    assertEquals(3, runs());
    pass(40);
    assertEquals(6, runs());
    assertEquals(1, simulation.tasks(task -> task.nodeId().equals("n2")).size());
  }

  private int runs() {
    return simulation.tasks(task -> !task.nodeId().isEmpty()).size();
  }

  /** The nightly job of RECIPES.md. */
  @Test
  void forcedUpdateRunsAJobAgainAndExitsWithItsResult() {
    givenService("backup", "--mode replicated-job --restart-condition none", "run=10s exit=0");
    MeshctlResult first = run("service update --force --quiet backup");
    first.orFail();
    first.assertTookSeconds(10, 20);
    scriptNewTasks("run=10s exit=3");
    run("service update --force --quiet backup").assertFails("job failed");
  }
}
