package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A later command interrupts no job that others wait for, and supersedes an earlier command. */
class OverlappingDeploysTest extends ReleaseOnSimulation {
  @Test
  void serviceIsNotStoppedForOneJobWhileAnotherUsesIt() {
    String project =
        """
        migrate: {command: [run=1s]}
        app: {command: [%s], depends_on: {migrate: {condition: service_completed_successfully}}}
        seed: {command: [run=200s], depends_on: {app: {}}}
        web: {depends_on: {seed: {condition: service_completed_successfully}}}
        """;
    compose(project.formatted("v1"), "--timeout 20s").assertFails("held back");
    compose(project.formatted("v2"), "--timeout 20s").assertFails("still run: s_seed");
    assertEquals(List.of("v1"), runningScripts("s_app"));
  }

  @Test
  void stopSupersedesADeployThatHoldsServicesBack() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    after(10, () -> meshctl("stack stop s api"));
    deploy(RELEASE.formatted("run=30s", "v2", "v1")).assertFails("has superseded this command");
    pass(60);
    assertEquals(List.of(), running("s_api"));
  }

  @ParameterizedTest
  @CsvSource({"run=2s, v1", "run=60s, v2"})
  void changeOfTheJobOrItsDatabaseWaitsWithinTheTimeout(String migration, String db) {
    List<String> attempt = givenInterruptedDeploy();
    List<String> database = running("s_db");
    String file = RELEASE.formatted(migration, "v2", db);
    deploy(file, "--timeout 20s")
        .assertFails("meshctl service scale s_migrate=0", "still run: s_migrate");
    assertEquals(attempt, running("s_migrate"));
    assertEquals(database, running("s_db"));
    after(5, () -> meshctl("service scale -d s_migrate=0"));
    deploy(file).assertPrints("is deployed");
  }

  @Test
  void startThatChangesNothingLeavesARunningDeployAlone() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    after(10, () -> meshctl("stack start s db"));
    deploy(RELEASE.formatted("run=30s", "v2", "v1")).assertPrints("is deployed");
  }

  @Test
  void pruneWaitsForTheRunningMigration() {
    List<String> attempt = givenInterruptedDeploy();
    deploy("web: {}", "--prune --timeout 20s").assertFails("nothing was changed");
    assertEquals(attempt, running("s_migrate"));
    deploy("web: {}", "--prune").assertPrints("Removing service s_migrate");
  }

  @Test
  void migrationThatKeepsFailingIsReplaced() {
    String file =
        "{migrate: {Script: %s, Mode: {ReplicatedJob: {}}}, api: {Labels: {io.meshd.wait-for: migrate}}}";
    deploy(file.formatted("run=3s exit=1"), "--timeout 20s").assertFails("held back");
    deploy(file.formatted("run=1s")).assertPrints("is deployed");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void supersededDeploySendsAndUndoesNothing(boolean byRollback) {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    after(
        10,
        () -> {
          if (byRollback) {
            meshctl("stack rollback s");
          } else {
            deploy(RELEASE.formatted("run=30s", "v3", "v1")).orFail();
          }
        });
    MeshctlResult older = deploy(RELEASE.formatted("run=30s", "v2", "v1"), "--rollback-on-failure");
    older.assertFails("has superseded this command");
    assertFalse(older.err().contains("rolled back"), older::toString);
    pass(60);
    List<String> version = List.of(byRollback ? "v1" : "v3");
    assertEquals(version, runningScripts("s_api"));
    assertEquals(version, runningScripts("s_web"));
  }

  @Test
  void deployThatStartedFirstLosesEvenIfItWritesLast() throws IOException {
    givenStack(WEB.formatted("v1", 1));
    long early = get("/mesh/v1/deploys/ticket?stack=s").path("Number").asLong();
    givenStack(WEB.formatted("v2", 1));
    ApiClient slow = new ApiClient("unix://" + socket);
    slow.addHeader("X-Meshd-Deploy", early + " s");
    ApiFailure refusal =
        assertThrows(ApiFailure.class, () -> slow.call("POST", "/mesh/v1/deploys/begin", null));
    assertEquals(412, refusal.status());
  }

  @Test
  void refusedDeployAndDryRunsSupersedeNothing() {
    givenStack(WEB.formatted("v1", 1));
    after(2, () -> deploy("web: {Mode: {Global: {}}}").assertFails("nothing was changed"));
    after(3, () -> deploy(WEB.formatted("v3", 1), "--dry-run").orFail());
    after(4, () -> meshctl("stack rollback --dry-run s"));
    deploy(WEB.formatted("v2 start=10s", 1)).assertPrints("is deployed");
  }
}
