package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.orchestrate.TaskScript;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The order in which a Compose project's services start, stop and migrate. */
class ComposeOrderTest extends ComposeOnSimulation {
  private static final String AFTER_MIGRATION =
      "depends_on: {migrate: {condition: service_completed_successfully}}";

  /** The proxy waits for the migration through the app, and the cache never changes. */
  private static String project(String migration, String version) {
    return """
        migrate: {%s}
        app: {command: [%2$s, stop=8s], deploy: {update_config: {failure_action: rollback}}, %3$s}
        proxy: {command: [%2$s, stop=8s], depends_on: {app: {}}}
        cache: {%3$s}
        """
        .formatted(migration, version, AFTER_MIGRATION);
  }

  private void givenFirstVersion() {
    compose(project("command: [run=1s]", "v1")).orFail();
    pass(60);
  }

  /** The services that have a running task. */
  private void assertRunning(String names) {
    assertEquals(
        names,
        String.join(
            " ",
            Stream.of("migrate", "db", "app", "proxy", "cache")
                .filter(name -> !running("s_" + name).isEmpty())
                .toList()));
  }

  @Test
  void changedServicesStopBeforeTheirMigrationAndDependentsFirst() {
    givenFirstVersion();
    List<String> cache = running("s_cache");
    after(5, () -> assertRunning("app proxy cache"));
    after(13, () -> assertRunning("app cache"));
    after(25, () -> assertRunning("migrate cache"));
    compose(project("command: [run=30s]", "v2"))
        .assertPrints("s_migrate: waiting for the stop of s_app");
    assertEquals(List.of("v2 stop=8s"), runningScripts("s_app"));
    assertEquals(cache, running("s_cache"));
    meshctl("service rollback s_app");
    assertEquals(List.of("v1 stop=8s"), runningScripts("s_app"));
  }

  @Test
  void failedMigrationStartsNoServiceThatWasDownBefore() {
    String project = "migrate: {command: [%s]}\napp: {command: [%s], %s}";
    compose(project.formatted("run=1s", "run=30s", AFTER_MIGRATION)).orFail();
    pass(60);
    compose(project.formatted("exit=1", "v2", AFTER_MIGRATION)).assertFails("s_migrate");
    pass(5);
    assertRunning("");
    compose(project.formatted("run=1s", "v2", AFTER_MIGRATION)).orFail();
    assertEquals(List.of("v2"), runningScripts("s_app"));
  }

  @Test
  void startRefusesAServiceThatWasDownDuringItsMigration() {
    String project = "migrate: {command: [%s]}\napp: {command: [%s], %s}";
    compose(project.formatted("run=1s", "v1, run=30s", AFTER_MIGRATION)).orFail();
    pass(60);
    compose(project.formatted("run=60s", "v2", AFTER_MIGRATION), "--timeout 10s")
        .assertFails("stay stopped");
    pass(100);

    run("stack start s").assertFails("may have migrated its data");

    assertRunning("");
  }

  @Test
  void failedSecondJobStartsNoOldVersionAfterACompletedMigration() {
    String project =
        """
        migrate: {command: [%s]}
        seed: {command: [%s], %s}
        app: {command: [%s], depends_on: {seed: {condition: service_completed_successfully}}}
        """;
    compose(project.formatted("run=1s", "run=1s", AFTER_MIGRATION, "v1")).orFail();

    compose(project.formatted("v2, run=1s", "run=2s, exit=1", AFTER_MIGRATION, "v2"))
        .assertFails("s_seed", "stay stopped");

    pass(30);
    assertRunning("");
  }

  @Test
  void serviceRollbackLeavesAServiceStoppedForItsMigration() {
    compose(project("command: [run=1s]", "v0")).orFail();
    givenFirstVersion();
    compose(project("command: [run=100s]", "v2"), "--timeout 40s").assertFails("stay stopped");

    run("service rollback s_app").assertFails("may have migrated its data");

    pass(30);
    assertRunning("migrate cache");
  }

  @Test
  void failureActionAppliesToAServiceThatWasStopped() {
    givenFirstVersion();
    compose(project("command: [run=1s]", "v1").replaceFirst("v1", "run=2s, exit=1"))
        .assertFails("rollback completed");
    assertEquals(List.of("v1 stop=8s"), runningScripts("s_app"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"no", "on-failure:2", "on-failure"})
  void failedMigrationStartsTheStoppedServicesUnchanged(String restart) {
    givenFirstVersion();
    Object before = spec("s_app");
    compose(project("command: [run=3s, exit=1], restart: '" + restart + "'", "v2"))
        .assertFails("s_migrate", "start again unchanged: s_app, s_proxy");
    scriptNewTasks("");
    pass(300);
    assertRunning("app proxy cache");
    assertEquals(before, spec("s_app"));
    assertEquals(List.of("v1 stop=8s"), runningScripts("s_app"));
  }

  @Test
  void failedMigrationStartsNothingWhileASecondJobRuns() {
    String project =
        """
        migrate: {command: [%s], restart: 'no'}
        seed: {command: [%s]}
        app: {command: [%s], depends_on: {migrate: %4$s, seed: %4$s}}
        """;
    String completed = "{condition: service_completed_successfully}";
    compose(project.formatted("run=1s", "run=1s", "v1", completed)).orFail();

    compose(project.formatted("run=3s, exit=1", "run=200s", "v2", completed), "--timeout 40s")
        .assertFails("s_migrate", "stay stopped");

    pass(10);
    assertEquals(1, running("s_seed").size());
    assertRunning("");
  }

  /** No count of completions can cancel its further attempts. */
  @Test
  void failedGlobalJobThatIsRetriedLeavesTheServicesStopped() {
    String job = "command: [%s], restart: on-failure, deploy: {mode: global-job}";
    compose(project(job.formatted("run=1s"), "v1")).orFail();

    compose(project(job.formatted("run=3s, exit=1"), "v2"))
        .assertFails("s_migrate", "stay stopped", "s_app, s_proxy");

    pass(60);
    assertEquals(List.of(), running("s_app"));
  }

  @Test
  void interruptedDeployLeavesThemStoppedUntilTheNextOne() {
    givenFirstVersion();
    String next = project("command: [run=100s]", "v2");
    compose(next, "--timeout 40s").assertFails("stay stopped", "s_app, s_proxy");
    pass(200);
    assertRunning("cache");
    run("service scale s_app=1").assertFails("stopped it for the job s_migrate");
    compose(next).orFail();
    assertEquals(List.of("v2 stop=8s"), runningScripts("s_app"));
  }

  @Test
  void failedRerunOfACompletedMigrationStartsNoOldVersion() {
    givenFirstVersion();
    String next = project("command: [run=30s]", "v2");
    compose(next, "--timeout 30s").assertFails("stay stopped");
    pass(60);
    scriptNewTasks("run=2s exit=1");
    compose(next).assertFails("s_migrate", "stay stopped", "--label-rm");
    pass(1);
    assertRunning("cache");
  }

  @Test
  void failureOfAnotherServiceLeavesNothingStopped() {
    givenFirstVersion();
    compose(project("command: [run=60s]", "v2") + "other: {command: [exit=1], restart: 'no'}")
        .assertFails("s_other");
    pass(10);
    assertEquals(List.of("v2 stop=8s"), runningScripts("s_proxy"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"on-failure", "always"})
  void awaitedJobIsRetriedIfItHasARestartPolicy(String restart) {
    after(3, () -> scriptNewTasks("run=30s"));
    compose(
            "{migrate: {command: [exit=1], restart: %s}, app: {%s}}"
                .formatted(restart, AFTER_MIGRATION))
        .assertPrints("s_migrate: 1/1 complete");
    assertRunning("app");
  }

  @Test
  void serviceStartedWaitsOnlyForTheStart() {
    after(3, () -> assertRunning("app"));
    after(4, () -> simulation.scripts = _ -> TaskScript.parse(""));
    compose("{proxy: {command: [exit=1], restart: always}, app: {depends_on: {proxy: {}}}}")
        .orFail();
    assertRunning("app proxy");
  }

  @Test
  void serviceBecomesAJobAndBack() {
    String plain = "{migrate: {command: [v1, stop=8s]}, app: {depends_on: {migrate: {}}}}";
    String awaited = "{migrate: {command: [run=20s]}, app: {" + AFTER_MIGRATION + "}}";
    compose(plain).orFail();
    compose(awaited, "--dry-run").assertPrints("Would replace service s_migrate");
    after(5, () -> assertEquals(List.of("v1 stop=8s"), runningScripts("s_migrate")));
    compose(awaited).assertPrints("s_migrate: 1/1 complete");
    compose(plain).orFail();
    assertRunning("migrate app");
  }

  @Test
  void namedServicesAreDeployedWithTheirDependenciesOnly() {
    String project =
        """
        migrate: {command: [run=1s]}
        app: {%s}
        proxy: {depends_on: {app: {}}}
        db: {pid: host, volumes: [{type: volume, source: data, target: /data}]}
        """
            .formatted(AFTER_MIGRATION);
    compose(project, "app").orFail();
    assertEquals("s_app s_migrate", services());
    List<String> app = running("s_app");
    MeshctlResult result = compose(project, "--prune migrate");
    assertFalse(result.orFail().contains("s_app"), result::toString);
    assertTrue(spec("s_migrate").path("Mode").has("ReplicatedJob"));
    assertEquals(app, running("s_app"));
    compose(project, "absent").assertFails("no service absent");
    run("stack deploy -c - s app").assertFails("only a deploy with --compose");
  }

  @Test
  void removalStopsDependentsFirstAndWaits() {
    composeWith(
            "configs: {key: {name: s_key, content: a}}",
            """
            db: {command: [stop=20s], configs: [{source: key}]}
            app: {command: [stop=20s], depends_on: {db: {}}}
            """)
        .orFail();
    after(15, () -> assertEquals("s_db", services()));
    after(30, () -> assertRunning("db"));
    run("stack rm s").assertTookSeconds(40, 43);
    assertRunning("");
    assertEquals("", meshctl("config ls -q") + meshctl("network ls -q -f name=s_"));
  }

  @Test
  void removalFailsWhileATaskMayRunAndCanBeRepeated() {
    compose("db: {command: [stop=200s]}").orFail();
    run("stack rm s").assertFails("has not stopped");
    run("stack rm s").assertPrints("Removing network s_default");
    assertRunning("");
  }

  @Test
  void deployStartsAnUnchangedServiceThatHasExitedWhileItWasHeldBack() {
    String project =
        """
        db: {command: [%s]}
        app: {command: [run=30s], depends_on: {db: {condition: service_healthy}}}
        """;
    compose(project.formatted("v1")).orFail();
    after(50, () -> assertEquals(List.of(), running("s_app")));
    compose(project.formatted("start=60s")).orFail();
    assertEquals(1, running("s_app").size());
  }

  @Test
  void scaleWaitsForTheTasksThatItStops() {
    givenService("web", "--replicas 3", "stop=25s");
    run("service scale web=1").assertTookSeconds(25, 27);
    assertEquals(1, running("web").size());
    meshctl("service scale web=0");
    assertEquals(List.of(), running("web"));
  }

  @Test
  void scaleReportsATaskThatMayStillRun() {
    givenService("web", "--constraint node.hostname==host2", "stop=never");
    run("service scale web=0").assertFails("has not stopped");
    after(20, () -> loseNode(2));
    MeshctlResult result = run("service scale web=0");
    result.orFail();
    assertTrue(result.err().contains("host2 is down, and may still run task"), result::toString);
  }
}
