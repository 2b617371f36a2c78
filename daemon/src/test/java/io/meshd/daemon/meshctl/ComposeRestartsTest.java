package io.meshd.daemon.meshctl;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How the leader, the findings and meshctl treat a task that outlives its process. {@code
 * ComposeContainersTest} has the real Engine.
 */
class ComposeRestartsTest extends ComposeOnSimulation {
  private TaskRecord onlyTask() {
    List<TaskRecord> all = List.copyOf(machine.state().tasks().values());
    assertEquals(1, all.size(), all::toString);
    return all.getFirst();
  }

  private int exits() {
    return exits(onlyTask().id());
  }

  private int exits(String taskId) {
    TaskRecord task = requireNonNull(machine.state().tasks().get(taskId));
    return requireNonNull(task.status().exits()).count();
  }

  private String ps() {
    return meshctl("service ps --no-trunc s_db");
  }

  @ParameterizedTest
  @CsvSource({"'', 1", "'restart: \"on-failure:2\"', 3"})
  void failedCommandRunsAsOftenAsUnderCompose(String restart, int runs) {
    compose("db: {command: [run=1s, exit=3], %s}".formatted(restart))
        .assertFails("allows no further attempt", "non-zero exit (3)");
    pass(600);
    assertEquals(runs, exits());
    assertTrue(ps().matches("(?s).*Shutdown +Failed .*non-zero exit.*"), this::ps);
    assertFalse(ps().contains("restarting"), this::ps);
    assertTrue(findings().contains("docker start"), this::findings);
  }

  @Test
  void deployStartsTheStoppedTaskOnceAndWaitsForIt() {
    String project = "db: {command: [start=20s, run=1s]}";
    compose(project).orFail();
    pass(60);
    assertTrue(findings().contains("no service is missing tasks"), this::findings);
    compose(project).assertTookSeconds(21, 35);
    pass(600);
    assertEquals(2, exits());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void initServiceThatCompletesLeavesNoPausedUpdate(int failures) {
    String project = "db: {command: [run=1s, %s], restart: on-failure}";
    compose(project.formatted("v1")).orFail();
    simulation.scripts =
        task -> {
          int runs = task.status().exits() == null ? 0 : task.status().exits().count();
          return TaskScript.parse(runs < failures ? "run=1s exit=1" : "run=1s");
        };
    compose(project.formatted("v2"), "--detach").orFail();
    pass(60);
    assertEquals("completed", meshctl("service inspect -f {{.UpdateStatus.State}} s_db"));
    assertFalse(findings().contains("paused"), this::findings);
  }

  @Test
  void doctorNamesAServiceThatADeployHasLeftStoppedAndItsCommandStartsIt() {
    String project =
        """
        migrate: {command: [run=%s]}
        app: {command: [%s], depends_on: {migrate: {condition: service_completed_successfully}}}
        """;
    compose(project.formatted("1s", "v1")).orFail();
    compose(project.formatted("100s", "v2"), "--timeout 40s").assertFails("stay stopped");
    String command = "service update --label-rm meshd.compose.stopped-for s_app";
    assertTrue(
        findings().contains("a deploy has stopped it for the job s_migrate"), this::findings);
    assertTrue(findings().contains("`meshctl " + command + "`"), this::findings);

    meshctl(command);

    assertEquals(List.of("v1"), runningScripts("s_app"));
    assertFalse(findings().contains("s_app"), this::findings);
  }

  @ParameterizedTest
  @CsvSource({"stop-first, true", "start-first, false"})
  void serviceWhoseRollbackStartsFirstIsNotPlain(String order, boolean plain) {
    compose("db: {deploy: {rollback_config: {order: %s}}}".formatted(order)).orFail();
    assertEquals(plain, onlyTask().keepsContainer());
  }

  @Test
  void deployAfterAStartChangesNothing() {
    String project = "db: {command: [run=100s]}";
    compose(project).orFail();
    pass(100);
    compose(project).orFail();
    JsonNode started = spec("s_db");
    compose(project).orFail();
    assertEquals(started, spec("s_db"));
    assertEquals(1, exits());
  }

  @Test
  void changedServiceDoesNotStartItsOldContainer() {
    compose("db: {command: [v1, run=1s]}").orFail();
    String old = onlyTask().id();
    compose("db: {command: [v2]}").orFail();
    assertEquals(List.of("v2"), runningScripts("s_db"));
    assertEquals(1, exits(old));
  }

  @ParameterizedTest
  @CsvSource({"exit=1", "'run=4s, exit=1'", "'start=3s, exit=1'"})
  void crashLoopFailsTheDeployAndIsFound(String script) {
    compose("db: {command: [%s], restart: always}".formatted(script))
        .assertFails("times in a row", "exit (1)");
    assertTrue(exits() >= 5);
    for (int second = 0; second < 70; second++) {
      pass(1);
      assertTrue(findings().contains("keep failing soon after their start"), this::findings);
      assertTrue(ps().matches("(?s).*restart(ed|ing after) \\d+ .*exit \\(1\\).*"), this::ps);
    }
    run("service scale s_db=1").assertFails("s_db");
  }

  @Test
  void rareCrashesAreFoundToo() {
    compose("db: {command: [run=300s, exit=1], restart: always}").orFail();
    pass(1000);
    assertTrue(ps().matches("(?s).*Running +Running .*restarted 3 times, last after.*"), this::ps);
    assertTrue(findings().contains("restarts about every 5 minutes"), this::findings);
  }

  @Test
  void crashOfAnUpdatedTaskRollsItBack() {
    String project =
        "db: {command: [%s], restart: always, deploy: {update_config: {failure_action: rollback}}}";
    compose(project.formatted("v1")).orFail();
    compose(project.formatted("run=2s, exit=1")).assertFails("rollback completed", "exit (1)");
    assertEquals(List.of("v1"), runningScripts("s_db"));
  }

  @Test
  void tiedTaskWaitsForItsNode() {
    meshctl("node update --label-add meshd.compose.project.s=data host2");
    compose("db: {}").orFail();
    List<String> task = running("s_db");
    loseNode(2);
    pass(600);
    assertTrue(findings().contains("does not respond"), this::findings);
    returnNode(2);
    pass(60);
    assertEquals(task, List.of(onlyTask().id()));
    assertEquals(task, running("s_db"));
  }

  @Test
  void runningTaskWithoutRestartIsReplacedElsewhereButAFinishedOneIsNot() {
    String placement = "deploy: {placement: {constraints: ['node.hostname!=host1']}}";
    meshctl("node update --availability pause host3");
    compose("{db: {%1$s}, once: {command: [run=1s], %1$s}}".formatted(placement)).orFail();
    meshctl("node update --availability active host3");
    loseNode(2);
    pass(600);
    returnNode(2);
    pass(60);
    assertEquals("0/0/1", spread("s_db"));
    assertEquals(1, meshctl("service ps -q s_once").lines().count());
  }

  @Test
  void rejectedTaskIsReplacedWhateverItsRestartPolicy() {
    after(3, () -> scriptNewTasks(""));
    compose("db: {command: [rejected], restart: 'no'}").orFail();
    assertEquals(1, running("s_db").size());
  }

  @Test
  void drainEndsNoServiceForGoodAndRepeatsNoFinishedOne() {
    compose("{db: {}, once: {command: [run=1s]}}").orFail();
    List<String> task = running("s_db");
    meshctl("node update --availability drain host1");
    pass(60);
    meshctl("node update --availability active host1");
    pass(60);
    assertNotEquals(task, running("s_db"));
    assertEquals(1, running("s_db").size());
    assertEquals(1, meshctl("service ps -q s_once").lines().count());
  }

  @Test
  void deploySaysThatAMissingRestartReplacesTheContainerOnce() {
    compose("db: {restart: on-failure}").orFail();
    assertTrue(compose("db: {}").err().contains("replaces its container once"));
    List<String> task = running("s_db");
    assertFalse(compose("db: {}").err().contains("replaces its container"));
    assertEquals(task, running("s_db"));
  }
}
