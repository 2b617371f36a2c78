package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The verdicts of {@code stack deploy} for a stack that runs already. */
class StackUpdateTest extends MeshctlOnSimulation {
  private static String web(String script, String updateConfig) {
    return "web: {Script: %s, Mode: {Replicated: {Replicas: 2}}, UpdateConfig: {Parallelism: 1, %s}}"
        .formatted(script, updateConfig);
  }

  @ParameterizedTest
  @ValueSource(strings = {"stop-first", "start-first"})
  void waitsUntilEveryReplicaIsUpdated(String order) {
    givenStack(web("v1", ""));
    deploy(web("v2", "Delay: 10s, Order: " + order))
        .assertPrints("s_web: 1/2 updated", "is deployed");
    assertEquals(List.of("v2", "v2"), runningScripts("s_web"));
  }

  @Test
  void unchangedFileReplacesNoTask() {
    givenStack(web("v1", ""));
    List<String> before = running("s_web");
    deploy(web("v1", "")).assertPrints("s_web: 2/2 running");
    assertEquals(before, running("s_web"));
  }

  @ParameterizedTest
  @CsvSource({
    "exit=1, stop-first, non-zero exit (1)",
    "exit=1, start-first, non-zero exit (1)",
    "rejected, start-first, No such image",
    "run=10s exit=2, stop-first, non-zero exit (2)"
  })
  void rollbackFailsTheDeployOnceTheOldVersionIsBack(String script, String order, String cause) {
    givenStack(web("v1", ""));
    deploy(web(script, "FailureAction: rollback, Monitor: 20s, Order: " + order))
        .assertFails("the deploy of stack s has failed", "s_web: rollback completed", cause);
    assertEquals(List.of("v1", "v1"), runningScripts("s_web"));
  }

  @Test
  void failedRollbackFailsTheDeploy() {
    givenStack(web("v1", ""));
    scriptNewTasks("exit=1");
    deploy(web("v2", "FailureAction: rollback")).assertFails("s_web: rollback paused");
  }

  @Test
  void refusedRollbackFailsTheDeploy() {
    givenStack("web: {EndpointSpec: {Ports: [{PublishedPort: 8080, TargetPort: 80}]}}");
    after(2, () -> meshctl("service create -d --no-resolve-image --name other -p 8080:80 image"));
    deploy(web("run=5s exit=1", "FailureAction: rollback, Monitor: 20s"))
        .assertFails("port '8080' is already in use");
  }

  @Test
  void rollbackBySomebodyElseFailsTheDeploy() {
    givenStack(web("v1", ""));
    after(3, () -> meshctl("service rollback -d s_web"));
    deploy(web("start=never", "")).assertFails("s_web");
  }

  @Test
  void pausedUpdateFailsTheDeploy() {
    givenStack(web("v1", ""));
    deploy(web("exit=3", "FailureAction: pause"))
        .assertFails("s_web: update paused", "non-zero exit (3)");
  }

  @ParameterizedTest
  @CsvSource({"rollback, v1", "rollback, v2", "pause, v2"})
  void earlierFailureDoesNotFailTheNextDeploy(String action, String version) {
    givenStack(web("v1", ""));
    givenStack(web("exit=1", "FailureAction: " + action));
    deploy(web(version, "")).assertPrints("is deployed");
    assertEquals(List.of(version, version), runningScripts("s_web"));
  }

  @Test
  void changedOneShotServiceSucceedsWhenItCompletes() {
    String file = "once: {Script: v1 exit=0, TaskTemplate: {RestartPolicy: {Condition: none}}}";
    givenStack(file);
    deploy(file.replace("v1", "v2")).assertPrints("s_once: 1/1 complete");
  }

  @Test
  void ignoresServicesOfTheStackThatAreNotInTheFile() {
    givenStack("other: {Script: start=never}");
    deploy("web: {}").assertPrints("is deployed");
  }

  @Test
  void globalServiceDoesNotWaitForAPausedNode() {
    String file =
        "agent: {Script: v1, Mode: {Global: {}}, UpdateConfig: {Parallelism: 0, Monitor: 1s}}";
    deploy(file).orFail();
    meshctl("node update --availability pause host2");
    deploy(file.replace("v1", "v2"))
        .assertPrints("2/2 running; WARNING: not updated on 1 paused node");
    assertEquals(List.of("v1", "v2", "v2"), runningScripts("s_agent"));
  }

  @ParameterizedTest
  @CsvSource({"exit=0, stop-first", "exit=0, start-first", "v1, start-first"})
  void changedPeriodicTaskRunsOnEveryNode(String before, String order) {
    String file =
        "clean: {Script: %s, Mode: {Global: {}}, UpdateConfig: {Order: %s}, TaskTemplate: {RestartPolicy: {Delay: 86400s}}}";
    givenStack(file.formatted(before, order));
    deploy(file.formatted("v2 exit=0", order)).assertPrints("s_clean: 3/3 complete");
    assertEquals("completed", meshctl("service inspect -f {{.UpdateStatus.State}} s_clean"));
  }

  @Test
  void deployOfTheOldFileSupersedesAWaitingDeploy() {
    givenStack(web("v1", "Order: start-first"));
    after(3, () -> deploy(web("v1", "Order: start-first")).orFail());
    deploy(web("start=never", "Order: start-first"))
        .assertFails("stack s has superseded this command");
  }

  @ParameterizedTest
  @CsvSource({"--replicas 3, 0", "--force, 0", "--replicas 0, 1", "--env-add A=b, 1"})
  void onlyAChangeOfWhatWasDeployedOvertakes(String flags, int exitCode) {
    after(3, () -> meshctl("service update -d " + flags + " s_web"));
    MeshctlResult result = deploy(web("start=5s", ""));
    assertEquals(exitCode, result.exitCode(), result::toString);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 1", "3, 0"})
  void fewerCompletionsOfAJobOvertake(int completions, int exitCode) {
    after(3, () -> meshctl("service update -d --replicas " + completions + " s_job"));
    MeshctlResult result =
        deploy("job: {Script: run=5s, Mode: {ReplicatedJob: {TotalCompletions: 2}}}");
    assertEquals(exitCode, result.exitCode(), result::toString);
  }

  @Test
  void deployFailsIfAnotherArrivesBeforeItsClientHasExited() {
    givenStack(web("v1", ""));
    deploy(web("v2, RivalScript: v3", "")).assertFails("may have been overtaken");
  }
}
