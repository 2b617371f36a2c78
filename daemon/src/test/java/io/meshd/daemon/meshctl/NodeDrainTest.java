package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The verdicts and warnings of {@code node drain}. */
class NodeDrainTest extends MeshctlOnSimulation {
  private static final String DRAIN = "node drain host2";
  private static final String ON_HOST2 = "--constraint node.hostname==host2";

  @Test
  void waitsUntilTheTasksHaveStopped() {
    givenService("web", "--replicas 3", "stop=8s");
    givenService("agent", "--mode global", "");
    MeshctlResult result = run(DRAIN);
    result.assertPrints("web.2: stopping", "web.2: ended", "agent: ended", "host2 is drained");
    result.assertTookSeconds(8, 9);
    assertEquals(
        "", meshctl("node ps --format {{.CurrentState}} host2").replaceAll("Shutdown .*\n?", ""));
  }

  @Test
  void drainedNodeIsDrainedAgainImmediately() {
    meshctl(DRAIN);
    MeshctlResult result = run(DRAIN);
    assertEquals("host2 is drained", result.orFail());
    assertEquals("", result.err());
    result.assertTookSeconds(0, 0);
  }

  @Test
  void startFirstTaskRunsUntilItsReplacementIsReady() {
    givenService("web", "--replicas 3 --update-order start-first", "start=10s");
    after(9, () -> assertEquals("1/1/1", spread("web")));
    MeshctlResult result = run(DRAIN);
    result.assertPrints("web.2: running until it is replaced", "host2 is drained");
    assertEquals("", result.err());
    assertEquals("2/0/1", spread("web"));
  }

  @Test
  void showsTheErrorOfAReplacementAndWaitsFiveMinutesAtMost() {
    givenService("web", "--replicas 3 --update-order start-first", "");
    scriptNewTasks("rejected");
    meshctl("node update --availability drain host2");
    pass(290);
    MeshctlResult result = run(DRAIN);
    result.assertPrints("a replacement has the error: No such image", "host2 is drained");
    result.assertTookSeconds(9, 11);
    assertTrue(result.err().contains("WARNING: web has 2 of 3 replicas"), result.err());
  }

  @Test
  void doesNotWarnOfPeriodicWorkBetweenItsRuns() {
    givenService("report", "--replicas 3 --restart-delay 24h", "exit=0");
    MeshctlResult result = run(DRAIN);
    result.assertPrints("host2 is drained");
    assertEquals("", result.err());
  }

  @Test
  void warnsOfAServiceThatCannotRunElsewhere() {
    givenService("db", ON_HOST2, "");
    MeshctlResult result = run(DRAIN);
    result.assertPrints("host2 is drained");
    assertTrue(result.err().contains("WARNING: db has 0 of 1 replicas"), result.err());
  }

  @Test
  void waitsForAJobToFinish() {
    givenService("job", "--mode global-job", "run=70s");
    MeshctlResult result = run(DRAIN);
    result.assertPrints("job: waiting for the job to finish", "host2 is drained");
    result.assertTookSeconds(10, 11);
  }

  @ParameterizedTest
  @CsvSource({"20s, false", "30s, true"})
  void timeoutNamesAHungTaskAndSuggestsDoctorAfter25Seconds(String timeout, boolean suggests) {
    givenService("db", ON_HOST2, "stop=never");
    MeshctlResult result = run(DRAIN + " --timeout " + timeout);
    result.assertFails("host2 is not drained after " + timeout, "still there: db.1");
    assertEquals(suggests, result.out().contains("meshctl doctor"), result.out());
    assertEquals("drain", meshctl("node inspect -f {{.Spec.Availability}} host2"));
  }

  @Test
  void failsIfTheNodeGoesDown() {
    givenService("db", ON_HOST2, "stop=10s");
    after(3, () -> loseNode(2));
    run(DRAIN).assertFails("it is down and cannot confirm that its tasks have stopped");
  }

  @Test
  void silentNodeIsDrainedOnlyWhenItReturns() {
    silenceNode(2);
    run(DRAIN + " --timeout 3s").assertFails("it is not ready");
    after(3, () -> returnNode(2));
    run(DRAIN).assertPrints("host2 is drained");
  }

  @Test
  void failsIfSomebodyActivatesTheNode() {
    givenService("db", ON_HOST2, "stop=10s");
    after(3, () -> meshctl("node update --availability active host2"));
    run(DRAIN).assertFails("the availability of host2 was set to active meanwhile");
  }

  @Test
  void warnsOnlyIfTheOtherManagersAreNoQuorum() {
    meshctl("node promote host2 host3");
    assertEquals("", run(DRAIN).err());
    loseNode(3);
    MeshctlResult result = run(DRAIN);
    result.assertPrints("host2 is drained");
    assertTrue(result.err().contains("without host2, 1 of 3 managers are reachable"), result.err());
  }

  @Test
  void endsWithTheNameOfATaskThatOutlastsItsGracePeriod() {
    givenService("db", ON_HOST2 + " --stop-grace-period 2m", "stop=never");
    MeshctlResult result = run(DRAIN);
    result.assertFails("it does not stop db.1");
    result.assertTookSeconds(250, 261);
  }

  @Test
  void endsIfTheNodeStaysUnready() {
    silenceNode(2);
    run(DRAIN).assertFails("node host2 is not ready");
  }

  @Test
  void survivesAnElection() {
    givenService("db", ON_HOST2, "stop=10s");
    after(1, () -> leader.responds = false);
    after(5, () -> leader.responds = true);
    run(DRAIN).assertPrints("retrying", "host2 is drained");
  }
}
