package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.observe.doctor.cluster.StartOrderFindings;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an operator sees of the label {@code io.meshd.wait-for}. */
class StartOrderTest extends MeshctlOnSimulation {
  private static final String WEB = "web: {Script: v1, Labels: {io.meshd.wait-for: db}}\n";

  private static String db(String script) {
    return "db: {Script: %s, TaskTemplate: {ContainerSpec: {Healthcheck: {Test: [CMD, check]}}}}\n"
        .formatted(script);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void serviceStartsAfterItsDatabaseInEitherOrderOfTheFile(boolean webFirst) {
    after(9, () -> assertEquals(List.of(), running("s_web")));
    deploy(webFirst ? WEB + db("start=10s") : db("start=10s") + WEB)
        .assertPrints("waiting for service s_db to be healthy", "s_web: 1/1 running");
  }

  @Test
  void serviceWaitsForHealthyDatabaseAcrossChangeOfLeader() {
    String file = WEB + db("start=60s");
    deploy(file, "--timeout 1s").assertFails("has not converged after 1s");
    simulation.newLeader();
    pass(55);
    run("service ps --no-trunc s_web").assertPrints("waiting for service s_db to be healthy");
    deploy(file).orFail();
    assertEquals(1, meshctl("service ps -q s_web").lines().count());
  }

  @Test
  void waitsForEveryNamedService() {
    givenStack(WEB.replace("db", "'db, service/cache'") + db("v1"));
    assertEquals(List.of(), running("s_web"));
    givenService("cache", "", "");
    assertEquals(1, running("s_web").size());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          other: {}                               | which does not exist
          db: {Mode: {Replicated: {Replicas: 0}}} | which has 0 replicas
          db: {Mode: {ReplicatedJob: {}}}         | which is a job
          db: {Labels: {io.meshd.wait-for: web}}  | which in turn waits for s_web (a cycle)
          """)
  void deployNamesAServiceThatCannotBecomeReady(String other, String reason) {
    deploy(other, "--detach").orFail();
    deploy(WEB, "--timeout 3s").assertFails("waiting for service s_db, " + reason);
  }

  @Test
  void databaseOnALostNodeCountsOnlyAfterTheNodeReturns() {
    givenStack("db: {TaskTemplate: {Placement: {Constraints: [node.hostname==host2]}}}");
    loseNode(2);
    givenStack(WEB);
    assertEquals(List.of(), running("s_web"));
    returnNode(2);
    deploy(WEB).assertPrints("s_web: 1/1 running");
  }

  @Test
  void updateKeepsTheOldTaskUntilTheDatabaseIsBack() {
    givenStack(WEB + db("v1"));
    meshctl("service scale -d s_db=0");
    after(
        8,
        () -> {
          assertEquals(List.of("v1"), runningScripts("s_web"));
          meshctl("service scale -d s_db=1");
        });
    deploy(WEB.replace("v1", "v2")).assertPrints("waiting for service s_db", "is deployed");
    assertEquals(List.of("v2"), runningScripts("s_web"));
  }

  @Test
  void removingTheLabelStartsTheService() {
    givenStack(WEB);
    meshctl("service update --label-rm io.meshd.wait-for s_web");
    assertEquals(1, running("s_web").size());
  }

  @ParameterizedTest
  @CsvSource({
    "stop-first, 2, Replicated",
    "start-first, 2, Replicated",
    "stop-first, 8, Replicated",
    "stop-first, 8, Global"
  })
  void newTaskWaitsForADatabaseThatIsChangedAfterIt(String order, int seconds, String mode) {
    String web =
        WEB.replace(
            "v1", "v1 stop=6s, Mode: {%s: {}}, UpdateConfig: {Order: %s}".formatted(mode, order));
    givenStack(web + db("v1"));
    after(seconds, () -> deploy(db("v2 start=20s"), "--detach").orFail());
    after(seconds + 19, () -> assertFalse(runningScripts("s_web").contains("v2")));
    // Like the updates of Docker's stack client, this one does not say what else will change.
    run("service update --args v2 s_web").assertPrints("waiting for service s_db");
    assertTrue(runningScripts("s_web").contains("v2"));
  }

  @Test
  void nextRunOfAJobWaitsForADatabaseThatIsChangedAfterIt() {
    String job = WEB.replace("v1", "run=30s, Mode: {ReplicatedJob: {}}");
    givenStack(job + db("v1"));
    after(19, () -> assertEquals(List.of(), running("s_web")));
    deploy(job + db("v2 start=20s")).assertPrints("s_web: 1/1 complete");
  }

  @Test
  void runningServicesThatWaitForEachOtherAreUpdated() {
    givenStack(WEB + "db: {Script: v1}");
    deploy(WEB.replace("v1", "v2") + "db: {Script: v2, Labels: {io.meshd.wait-for: web}}").orFail();
  }

  @Test
  void doctorDoesNotAdviseToStartAnAwaitedJob() {
    String job = "run=30s, Mode: {ReplicatedJob: {}}";
    givenStack(db(job));
    givenStack(WEB.replace("v1", job));
    assertEquals(
        List.of("correct that service or the label io.meshd.wait-for"),
        StartOrderFindings.of("host1", machine.state()).stream()
            .filter(finding -> finding.text().startsWith("the new tasks"))
            .map(finding -> finding.fix())
            .toList());
  }
}
