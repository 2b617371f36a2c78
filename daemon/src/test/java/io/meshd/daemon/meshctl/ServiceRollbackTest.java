package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * What {@code service update} and {@code service rollback} print and do when a version is taken
 * back.
 */
class ServiceRollbackTest extends MeshctlOnSimulation {
  /**
   * With these delays, the update reaches only the first replica, and its failed task is not
   * restarted.
   */
  private static final String SLOW =
      "--replicas 2 --update-monitor 1s --update-delay 10m --restart-delay 10m";

  private static final String FAILING_UPDATE =
      "service update --update-monitor 10m --args exit=1 web --update-failure-action ";
  private static final String CAUSE = " due to failure or early termination of task [a-z0-9]{25}";

  private String status() {
    return meshctl("service inspect -f {{.UpdateStatus.State}}:{{.UpdateStatus.Message}} web");
  }

  private void assertRolledBackTo(String version, int replicas) {
    pass(10);
    assertEquals("rollback_completed:rollback completed", status());
    assertEquals(
        "[" + version + "]",
        meshctl("service inspect -f {{.Spec.TaskTemplate.ContainerSpec.Args}} web"));
    assertEquals(Collections.nCopies(replicas, version), runningScripts("web"));
  }

  @Test
  void rollbackRestoresPreviousSpec() {
    givenService("web", "--update-monitor 1s", "v1");
    meshctl("service update --args v2 web");
    List<String> lines = meshctl("service rollback web").lines().toList();
    assertEquals(
        List.of(
            "web",
            "rollback: manually requested rollback",
            "overall progress: rolling back update: 0 out of 1 tasks"),
        lines.subList(0, 3));
    assertTrue(
        lines.contains("overall progress: rolling back update: 1 out of 1 tasks"),
        lines.toString());
    assertEquals("verify: Service converged", lines.getLast());
    assertRolledBackTo("v1", 1);
  }

  @Test
  void rollbackFlagUndoesARollbackAndAllowsNoOtherFlag() {
    givenService("web", "", "v1");
    meshctl("service update --args v2 --rollback-monitor 1s web");
    meshctl("service rollback web");
    assertEquals(
        "other flags may not be combined with --rollback",
        run("service update --rollback --force web").err());
    meshctl("service update -d --rollback web");
    assertRolledBackTo("v2", 1);
  }

  @Test
  void failedUpdateRollsBackAndKeepsTheTaskThatItDidNotReach() {
    givenService("web", SLOW, "v1");
    List<String> before = running("web");
    List<String> lines = meshctl(FAILING_UPDATE + "rollback").lines().toList();
    assertTrue(
        lines.stream().anyMatch(line -> line.matches("rollback: update rolled back" + CAUSE)),
        lines.toString());
    assertEquals("verify: Service converged", lines.getLast());
    assertRolledBackTo("v1", 2);
    assertEquals(1, running("web").stream().filter(before::contains).count());
  }

  @Test
  void doctorAdvisesNoRollbackToAnotherFailedUpdate() {
    givenService("web", SLOW, "v1");
    run(FAILING_UPDATE + "pause").assertFails();
    assertTrue(findings().contains("service rollback web"), findings());

    run("service update --args exit=2 web").assertFails();
    assertEquals(List.of("v1"), runningScripts("web"));
    assertTrue(findings().contains("its update is paused"), findings());
    assertFalse(findings().contains("service rollback web"), findings());
  }

  @Test
  void failedUpdatePausesUntilTheNextUpdate() {
    givenService("web", SLOW, "v1");
    MeshctlResult paused = run(FAILING_UPDATE + "pause -q");
    paused.assertFails();
    assertTrue(paused.err().matches("service update paused: update paused" + CAUSE), paused.err());
    assertTrue(status().matches("paused:update paused" + CAUSE), status());
    assertEquals(List.of("v1"), runningScripts("web"));
    run("service inspect --pretty web").assertPrints("UpdateStatus:\n State:\t\tpaused\n");

    meshctl("service update -q --update-monitor 1s --update-delay 0s --args v1 web");
    assertEquals(List.of("v1", "v1"), runningScripts("web"));
  }
}
