package io.meshd.daemon.meshctl;

import io.meshd.daemon.cluster.orchestrate.TaskScript;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When {@code stack deploy} gives up without a timeout, and when it must not. */
@Tag("slow")
class HopelessDeployTest extends MeshctlOnSimulation {
  private static final String WAITS = "web: {Labels: {io.meshd.wait-for: %s}}\n";
  private static final String PERIODIC =
      "clean: {Script: start=2s exit=0, TaskTemplate: {RestartPolicy: {Delay: 60s}}}\n";

  @Test
  void crashLoopsEndAfterThreeMinutesAndDoNotExcuseEachOther() {
    MeshctlResult result =
        deploy(PERIODIC + "a: {Script: start=2s exit=3}\nb: {Script: start=3s exit=3}");
    result.assertFails("non-zero exit (3)", "times in a row", "`meshctl service logs ");
    result.assertTookSeconds(180, 260);
  }

  @Test
  void serviceMayCrashForAsLongAsItsDatabaseStarts() {
    simulation.scripts =
        task ->
            task.serviceName().equals("s_web") && running("s_db").isEmpty()
                ? TaskScript.parse("exit=1")
                : TaskScript.of(task);
    deploy("{web: {}, db: {Script: start=5m}}").assertPrints("non-zero exit (1)", "is deployed");
  }

  @Test
  void versionThatHasAlreadyFailedEverywhereFailsAgain() {
    givenStack("web: {Script: v1}");
    givenStack("web: {Script: exit=3}");
    deploy("web: {Script: exit=3}").assertFails("non-zero exit (3)");
  }

  @Test
  void missingServiceEndsTheWaitAfterAMinute() {
    MeshctlResult result = deploy(WAITS.formatted("bd") + "db: {Script: start=never}");
    result.assertFails("s_bd, which does not exist");
    result.assertTookSeconds(60, 62);
  }

  @Test
  void cycleEndsTheWait() {
    deploy(WAITS.formatted("db") + "db: {Labels: {io.meshd.wait-for: web}}").assertFails("a cycle");
  }

  @Test
  void awaitedServiceOfAnotherStackMayStartSlowly() {
    givenService("db", "", "start=5m");
    deploy(WAITS.formatted("service/db")).orFail();
  }

  @Test
  void awaitedServiceOfAnotherStackIsNamedIfItKeepsFailing() {
    givenService("db", "", "rejected");
    deploy(WAITS.formatted("service/db")).assertFails("  db: 0/1 running", "No such image");
  }

  @Test
  void taskWithoutANodeEndsTheWaitUnlessThereIsATimeout() {
    String file = "web: {TaskTemplate: {Placement: {Constraints: [node.labels.a==b]}}}";
    deploy(file).assertFails("no suitable node", "no progress for 3 minutes");
    after(200, () -> meshctl("node update --label-add a=b host2"));
    deploy(file, "--timeout 5m").orFail();
  }

  @Test
  void longDelayOfAnUpdateIsWaitedFor() {
    String file =
        "web: {Script: v1, Mode: {Replicated: {Replicas: 2}}, UpdateConfig: {Delay: 200s}}";
    givenStack(file);
    deploy(file.replace("v1", "v2")).orFail();
  }
}
