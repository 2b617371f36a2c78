package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A stack file's deploy is checked as a whole, waits for its migration, and can be undone. */
class StackReleaseTest extends MeshctlOnSimulation {
  private static final String JOB =
      "Mode: {ReplicatedJob: {}}, TaskTemplate: {RestartPolicy: {Condition: none}}";

  private static String release(String migration, String api, String worker) {
    return """
        migrate: {Script: %s, %s}
        api: {Script: %s, Labels: {io.meshd.wait-for: 'db, migrate'}, UpdateConfig: {Order: start-first}}
        worker: {Script: %s, Labels: {io.meshd.wait-for: migrate}}
        db: {}
        """
        .formatted(migration, JOB, api, worker);
  }

  private void givenRelease() {
    deploy(release("v1 exit=0", "v1", "v1")).orFail();
    pass(200);
  }

  @Test
  void refusedServiceLeavesTheWholeStackUnchanged() {
    givenStack("{a: {Script: v1}, old: {}}");
    givenService("other", "-p 8080:80", "");
    long version = machine.state().version();

    deploy(
            "{a: {Script: v2}, b: {EndpointSpec: {Ports: [{PublishedPort: 8080, TargetPort: 80}]}}}",
            "--prune")
        .assertFails("nothing was changed", "service s_b: port '8080' is already in use");

    assertEquals(version, machine.state().version());
  }

  @Test
  void newServiceMayTakeThePortOfAPrunedOne() {
    String port = ": {EndpointSpec: {Ports: [{PublishedPort: 8080, TargetPort: 80}]}}";
    givenStack("old" + port);

    deploy("renamed" + port, "--prune").assertPrints("Removing service s_old", "is deployed");
  }

  @Test
  void failedMigrationPrunesOnlyWhatANewServiceMayReplace() {
    String port = "web: {EndpointSpec: {Ports: [{PublishedPort: 8080, TargetPort: 80}]}}";
    givenStack(release("v1 exit=0", "v1", "v1") + "side: {}\n" + port);

    deploy(release("exit=1", "v2", "v2"), "--prune")
        .assertFails("no rollback restores them: s_web");
    assertEquals(1, running("s_side").size());

    deploy(release("v2 exit=0", "v2", "v2"), "--prune").assertPrints("Removing service s_side");
  }

  @Test
  void dryRunWarnsOfAnAwaitedServiceThatDoesNotExist() {
    MeshctlResult result = deploy("web: {Labels: {io.meshd.wait-for: migrat}}", "--dry-run");

    assertEquals(
        "WARNING: service s_web would wait for service s_migrat, which does not exist",
        result.err().strip());
  }

  @Test
  void updateThatWaitsForAJobWarnsAndIsResumedByTheNextDeploy() {
    givenRelease();

    MeshctlResult held =
        run("service update -d --args v2 --label-add io.meshd.wait-for=migrate s_worker");
    pass(60);

    assertTrue(
        held.err().contains("s_worker gets no new tasks, because it waits for s_migrate"),
        held.err());
    deploy(release("v1 exit=0", "v1", "v2"), "--dry-run")
        .assertPrints(
            "Would update service s_worker, and replace its tasks\n  Labels.io.meshd.wait-for\n  after");
  }

  @Test
  void leavingTheOverlayAddressSaysThatOpenSessionsKeepIt() {
    meshctl("network create -d overlay net");
    givenService(
        "dns", "--network net -p published=53,target=53,protocol=udp,client-address=overlay", "");

    String warning = run("service update -d --publish-add 53:53/udp dns").err();

    assertTrue(warning.contains("UDP sessions keep the old address"), warning);
  }

  @Test
  void dryRunNamesTheDifferencesWithoutValues() {
    String file =
        "{web: {TaskTemplate: {ContainerSpec: {Image: 'web:%s', Env: [SAME=1, PASSWORD=%s]}}}, more: {Mode: {Replicated: {Replicas: %s}}}, db: {}, %s: {}}";
    givenStack(file.formatted(1, "hunter1", 1, "old"));
    long version = machine.state().version();

    assertEquals(
        """
        Would remove service s_old
        Would create service s_added
        Service s_db is unchanged
        Would update service s_more, without restarting a task
          Mode.Replicated.Replicas: 1 -> 3
        Would update service s_web, and replace its tasks
          Env.PASSWORD
          Image: web:1 -> web:2
        Nothing was changed""",
        deploy(file.formatted(2, "hunter2", 3, "added"), "--dry-run --prune").orFail());
    assertEquals(version, machine.state().version());
  }

  @Test
  void unchangedDeployChangesNothingAndDoesNotWait() {
    givenStack("web: {Script: v1}");
    givenStack("web: {Script: v2}");
    long version = machine.service("s_web").version();

    MeshctlResult result = deploy("web: {Script: v2}");

    result.assertPrints("Service s_web is unchanged", "is deployed");
    result.assertTookSeconds(0, 0);
    assertEquals(version, machine.service("s_web").version());
    meshctl("service rollback s_web");
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void updateWithAStartOrderWaitsOnlyForTheAwaitedService() {
    String file = "{api: {Script: %s, Labels: {io.meshd.wait-for: db}}, db: {Script: %s}}";
    givenStack(file.formatted("v1", "v1"));
    deploy(file.formatted("v2", "v1")).assertTookSeconds(5, 7);

    deploy(file.formatted("v3", "v2 start=20s"), "--detach").orFail();
    pass(15);
    assertEquals(List.of("v2"), runningScripts("s_api"));
    pass(15);
    assertEquals(List.of("v3"), runningScripts("s_api"));
  }

  @Test
  void newTasksAreWatchedOnceAndBesideEachOther() {
    givenStack("{a: {Script: v1}, b: {Script: v1}}");

    deploy("{a: {Script: v2}, b: {Script: v2}}").assertTookSeconds(5, 7);
    deploy("{a: {Script: v3}, b: {Script: run=4s exit=1}}").assertFails("s_b");
  }

  @Test
  void servicesWaitForThisDeploysRunOfTheJob() {
    givenRelease();
    assertEquals("db", label("s_api"));
    assertNull(label("s_worker"));

    after(15, () -> assertEquals(List.of("v1"), runningScripts("s_worker")));
    deploy(release("v2 run=20s", "v2", "v2")).assertPrints("is deployed");

    assertEquals(List.of("v2"), runningScripts("s_worker"));
  }

  private @Nullable String label(String service) {
    return Objects.requireNonNull(machine.service(service).spec().labels())
        .get("io.meshd.wait-for");
  }

  @Test
  void failedMigrationLeavesTheOldVersion() {
    givenRelease();
    List<String> before = running("s_api");

    deploy(release("exit=1", "v2", "v2"), "--rollback-on-failure")
        .assertFails("held back", "s_api, s_worker", "no further service was rolled back");

    assertEquals(before, running("s_api"));
    assertEquals(List.of("v1"), runningScripts("s_worker"));
  }

  @Test
  void circleThroughAJobIsRefused() {
    deploy(
            "{job: {Labels: {io.meshd.wait-for: web}, %s}, web: {Labels: {io.meshd.wait-for: job}}}"
                .formatted(JOB))
        .assertFails("wait for each other: s_job, s_web");
  }

  @Test
  void crashingServiceTakesTheOthersBack() {
    givenRelease();
    deploy(release("v2 exit=0", "exit=1", "v2"), "--rollback-on-failure")
        .assertFails("non-zero exit (1)", "were rolled back: s_api, s_worker");

    assertEquals(List.of("v1"), runningScripts("s_api"));
    assertEquals(List.of("v1"), runningScripts("s_worker"));
  }

  @Test
  void rollbackUndoesTheLastChangeOnceAlsoAfterARepeatedDeploy() {
    givenRelease();
    deploy(release("v2 exit=0", "v2", "v2") + "added: {}").orFail();
    deploy(release("v2 exit=0", "v2", "v2") + "added: {}").orFail();
    meshctl("service scale -d s_worker=2");
    pass(30);
    Long run = machine.service("s_migrate").jobIteration();

    run("stack rollback s")
        .assertPrints(
            "Rolling back service s_api",
            "s_added stays as it is: that deploy has created it",
            "s_migrate stays as it is: a rollback would run it again",
            "Rolling back service s_worker",
            "Not changed by the last deploy: s_db",
            "Stack s is rolled back");

    assertEquals(List.of("v1"), runningScripts("s_api"));
    assertEquals(run, machine.service("s_migrate").jobIteration());
    assertEquals(List.of("v1", "v1"), runningScripts("s_worker"));
    run("stack rollback s").assertPrints("s_api is rolled back already");
    assertEquals(List.of("v1"), runningScripts("s_api"));
  }

  @Test
  void failedRollbackFails() {
    givenStack("web: {Script: v1}");
    givenStack("web: {Script: v2}");
    scriptNewTasks("exit=1");

    run("stack rollback s").assertFails("the rollback of stack s has failed", "rollback paused");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          v2       | Replicated | Type: volume, Source: data                  | db:2
          rejected | Replicated | Type: volume, Source: data                  | db:1
          v2       | Global     | Type: bind, Source: /srv/db                 | db:2
          v2       | Global     | Type: bind, Source: /srv/db, ReadOnly: true | db:1
          v2       | Replicated | Type: bind, Source: /etc/localtime          | db:1
          """)
  void automaticRollbackLeavesDataThatANewImageHasOpened(
      String script, String mode, String mount, String image) {
    String file =
        "{db: {Script: %%s, Mode: {%s: {}}, TaskTemplate: {ContainerSpec: {Image: 'db:%%s', Mounts: [{%s, Target: /d}]}}}, web: {Script: %%s}}"
            .formatted(mode, mount);
    givenStack(file.formatted("v1", 1, "v1"));

    deploy(file.formatted(script, 2, "run=2s exit=1"), "--rollback-on-failure")
        .assertFails("were rolled back");

    assertEquals(image, machine.service("s_db").spec().taskTemplate().containerSpec().image());
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }
}
