package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.command.RaftProposer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The verdicts of {@code stack deploy} for a new stack. */
class StackDeployTest extends MeshctlOnSimulation {
  @Test
  void succeedsWhenEveryServiceHasBeenStableForFiveSeconds() {
    MeshctlResult result =
        deploy(
            """
            web: {Script: start=10s, Mode: {Replicated: {Replicas: 3}}}
            agent: {Mode: {Global: {}}}
            once: {Script: exit=0, TaskTemplate: {RestartPolicy: {Condition: none}}}
            unused: {Mode: {Replicated: {Replicas: 0}}}
            """);
    result.assertPrints(
        "s_web: 3/3 running",
        "s_agent: 3/3 running",
        "s_once: 1/1 complete",
        "s_unused: 0/0 running",
        "Stack s is deployed");
    result.assertTookSeconds(15, 17);
    assertEquals("1/1/1", spread("s_web"));
  }

  @Test
  void watchesANewServiceForItsMonitorTime() {
    deploy(
            "web: {Script: run=10s exit=3, UpdateConfig: {Monitor: 20s}, TaskTemplate: {RestartPolicy: {Condition: none}}}")
        .assertFails("non-zero exit (3)");
  }

  @Test
  void timeoutNamesOnlyTheServicesThatAreNotReady() {
    MeshctlResult result = deploy("{web: {Script: start=never}, db: {}}", "--timeout 10s");
    result.assertFails();
    assertEquals(
        "stack s has not converged after 10s, and its deploy continues:\n  s_web: 0/1 running\n"
            + "`meshctl service logs ID` shows the log of s_web",
        result.err().replaceFirst("[0-9a-f]{12}", "ID"));
    result.assertTookSeconds(10, 11);
  }

  @ParameterizedTest
  @CsvSource({
    "run=2s exit=3, non-zero exit (3)",
    "exit=0, has exited with 0",
    "rejected, No such image"
  })
  void restartLoopIsNoSuccess(String script, String cause) {
    MeshctlResult result = deploy("web: {Script: " + script + "}", "--timeout 20s");
    result.assertFails("s_web: ");
    assertTrue(result.out().contains(cause), result.out());
  }

  @Test
  void succeedsIfTheServiceRecoversFromItsFirstCrashes() {
    scriptNewTasks("exit=1");
    after(8, () -> scriptNewTasks(""));
    deploy("web: {}").assertPrints("non-zero exit (1)", "is deployed");
    assertEquals(1, running("s_web").size());
  }

  @Test
  void replacementMustRunLongerThanTheTaskThatFailed() {
    String file = "web: {Script: run=12s exit=1}";
    deploy(file, "--detach").orFail();
    pass(14);
    deploy(file, "--timeout 20s").assertFails("s_web: ");
  }

  @Test
  void timeoutSaysWhyARunningServiceIsNotDone() {
    deploy("web: {UpdateConfig: {Monitor: 60s}}", "--timeout 20s")
        .assertFails("1/1 running, but it must stay so for another", "its monitor time");
    scriptNewTasks("run=40s exit=1");
    deploy("db: {}", "--detach").orFail();
    pass(10);
    scriptNewTasks("");
    pass(40);
    deploy("db: {}", "--timeout 10s").assertFails("because a task has failed recently");
  }

  @Test
  void failsWhenTheRestartAttemptsAreUsedUp() {
    deploy("web: {Script: rejected, TaskTemplate: {RestartPolicy: {MaxAttempts: 1}}}")
        .assertFails("s_web: its restart policy allows no further attempt", "No such image");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ReplicatedJob: {TotalCompletions: 3, MaxConcurrent: 2}", "GlobalJob: {}"})
  void waitsUntilAJobIsComplete(String mode) {
    deploy("job: {Script: run=8s, Mode: {" + mode + "}}").assertPrints("s_job: 3/3 complete");
    assertEquals(List.of(), running("s_job"));
  }

  @Test
  void failedJobFailsTheDeploy() {
    deploy(
            "job: {Script: exit=1, Mode: {ReplicatedJob: {}}, TaskTemplate: {RestartPolicy: {Condition: none}}}")
        .assertFails("the deploy of stack s has failed", "non-zero exit (1)");
  }

  @Test
  void periodicTaskCountsWhenItHasCompleted() {
    deploy("clean: {Script: exit=0, TaskTemplate: {RestartPolicy: {Delay: 3600s}}}")
        .assertPrints("s_clean: 1/1 complete");
  }

  @Test
  void namesTheReasonWhyATaskHasNoNode() {
    deploy("web: {TaskTemplate: {Placement: {Constraints: [node.hostname==none]}}}", "--timeout 7s")
        .assertFails("s_web: 0/1 running", "no suitable node");
  }

  @Test
  void warnsOfAGlobalServiceWithoutASuitableNode() {
    deploy(
            "agent: {Mode: {Global: {}}, TaskTemplate: {Placement: {Constraints: [node.hostname==none]}}}")
        .assertPrints("s_agent: WARNING: no node is suitable for it");
  }

  @Test
  void waitsForTheReplacementOfATaskOnALostNode() {
    after(5, () -> loseNode(3));
    MeshctlResult result = deploy("web: {Script: start=3s, Mode: {Replicated: {Replicas: 3}}}");
    result.assertPrints("s_web: 3/3 running");
    result.assertTookSeconds(13, 20);
  }

  @Test
  void failsIfAServiceIsRemovedMeanwhile() {
    after(2, () -> meshctl("service rm s_web"));
    deploy("web: {}").assertFails("service s_web was removed during the deploy");
  }

  @Test
  void failsWithoutWaitingIfTheClientFails() {
    MeshctlResult result = deploy("{web: {}, bad.name: {}}");
    result.assertFails();
    result.assertTookSeconds(0, 0);
  }

  @Test
  void survivesAShortOutageOfTheApi() {
    after(1, () -> leader.responds = false);
    after(20, () -> leader.responds = true);
    deploy("web: {}").assertPrints("retrying", "is deployed");
  }

  @Test
  void failsAfterAMinuteWithoutALeader() {
    after(3, () -> leader.responds = false);
    MeshctlResult result = deploy("web: {}");
    result.assertFails(RaftProposer.NO_LEADER);
    result.assertTookSeconds(61, 64);
  }

  @Test
  void serverThatExitsWithZeroIsNoSuccess() {
    deploy(
            "web: {Script: exit=0, EndpointSpec: {Ports: [{TargetPort: 80}]}, TaskTemplate: {RestartPolicy: {Condition: on-failure}}}")
        .assertFails("has exited with 0");
  }

  @Test
  void taskOnALostNodeDoesNotCountEvenIfItIsNeverReplaced() {
    after(2, () -> loseNode(3));
    deploy(
            "web: {Mode: {Replicated: {Replicas: 3}}, TaskTemplate: {RestartPolicy: {Condition: none}}}")
        .assertFails("2/3 running", "node host3 is down");
  }
}
