package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.meshd.api.Json;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.view.NodeSecrets;
import io.meshd.daemon.tasks.reconcile.NeededImages;
import java.io.IOException;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A deploy can be undone after somebody has touched its stack, and repeated while it runs. */
class StackRollbackTest extends ComposeOnSimulation {
  private static final String WEB = "web: {Script: %s, Mode: {Replicated: {Replicas: %d}}}";
  private static final String RELEASE =
      """
      migrate: {Script: %s, Labels: {io.meshd.wait-for: db}, Mode: {ReplicatedJob: {}}, TaskTemplate: {RestartPolicy: {Condition: none}}}
      api: {Script: %s, Labels: {io.meshd.wait-for: migrate}}
      web: {Script: %2$s}
      db: {Script: %s}
      """;

  private void givenTwoVersions() {
    givenStack(WEB.formatted("v1", 1));
    givenStack(WEB.formatted("v2", 1));
  }

  /** Leaves a migration of a minute running, with web updated and api held back. */
  private List<String> givenInterruptedDeploy() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    deploy(RELEASE.formatted("run=60s", "v2", "v1"), "--timeout 10s").assertFails("held back");
    assertEquals(1, running("s_migrate").size());
    return running("s_migrate");
  }

  @ParameterizedTest
  @CsvSource({
    "service scale s_web=3, v1 v1 v1",
    "service update --force s_web, v1",
    "service rollback s_web, v1"
  })
  void rollbackOutlasts(String command, String scripts) {
    givenTwoVersions();
    meshctl(command);
    run("stack rollback s").assertPrints("Stack s is rolled back");
    assertEquals(scripts, String.join(" ", runningScripts("s_web")));
    List<String> tasks = running("s_web");
    run("stack rollback s").assertPrints("s_web is rolled back already");
    assertEquals(tasks, running("s_web"));
  }

  @Test
  void dockersClientMayFillInDefaultsAndSortMountsWhenItForcesAnUpdate() throws IOException {
    String file =
        "web: {Script: %s, TaskTemplate: {ContainerSpec: {Mounts: [{Type: tmpfs, Target: /z}, {Type: tmpfs, Target: /a}]}}}";
    givenStack(file.formatted("v1"));
    givenStack(file.formatted("v2"));
    JsonNode service = get("/services/s_web?insertDefaults=true");
    service.withObject("/Spec/TaskTemplate").put("ForceUpdate", 1);
    ArrayNode mounts = service.withArray("/Spec/TaskTemplate/ContainerSpec/Mounts");
    mounts.add(mounts.remove(0));
    String path = "/services/s_web/update?version=" + service.at("/Version/Index");
    assertEquals(200, call("POST", path, service.path("Spec").toString()).status());
    pass(30);
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void repeatedDeployThatOnlyTakesBackAScaleIsNoNewRelease() {
    givenTwoVersions();
    meshctl("service scale s_web=3");
    givenStack(WEB.formatted("v2", 1));
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void deployThatChangesOnlyTheCountIsARelease() {
    givenTwoVersions();
    givenStack(WEB.formatted("v2", 2));
    meshctl("stack rollback s");
    pass(5);
    assertEquals(List.of("v2"), runningScripts("s_web"));
  }

  @ParameterizedTest
  @CsvSource({"2, v1 v1", "0, ''"})
  void onlyAFilesZeroIsRestored(int ofFile, String scripts) {
    givenStack(WEB.formatted("v1", ofFile));
    meshctl("service scale s_web=0");
    givenStack(WEB.formatted("v2", 1));
    MeshctlResult result = run("stack rollback s");
    result.orFail();
    pass(5);
    assertEquals(scripts, String.join(" ", runningScripts("s_web")));
    assertEquals(ofFile == 0, result.err().contains("s_web stays stopped"), result::toString);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--env-add A=b",
        "--label-add io.meshd.allow-from=none",
        "--constraint-add node.role==worker"
      })
  void otherEditLeavesThatServiceAndFails(String flags) {
    meshctl("network create -d overlay net");
    String file = "{a: {Script: %s, TaskTemplate: {Networks: [{Target: net}]}}, b: {Script: %1$s}}";
    givenStack(file.formatted("v1"));
    givenStack(file.formatted("v2"));
    meshctl("service update " + flags + " s_a");
    run("stack rollback --dry-run s").assertFails("would be incomplete", "s_a");
    assertEquals(List.of("v2"), runningScripts("s_b"));
    run("stack rollback s").assertFails("is incomplete", "changed after the deploy: s_a");
    assertEquals(List.of("v2"), runningScripts("s_a"));
    assertEquals(List.of("v1"), runningScripts("s_b"));
  }

  @Test
  void serviceRollbackAfterwardsReturnsToTheBadVersionAsInSwarm() {
    givenTwoVersions();
    meshctl("stack rollback s");
    meshctl("service rollback s_web");
    assertEquals(List.of("v2"), runningScripts("s_web"));
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void editThatWasTakenBackDoesNotCount() {
    givenTwoVersions();
    meshctl("service update --env-add A=b s_web");
    meshctl("service rollback s_web");
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void secondEditThatWasTakenBackLeavesTheFirst() {
    givenTwoVersions();
    meshctl("service update --env-add A=b s_web");
    meshctl("service update --env-add C=d s_web");
    meshctl("service rollback s_web");
    run("stack rollback s").assertFails("changed after the deploy: s_web");
  }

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

  @Test
  void stopKeepsTheOrderThroughAJobOfAStackFile() {
    givenStack(RELEASE.formatted("run=1s", "stop=20s", "v1"));
    after(10, () -> assertEquals(1, running("s_db").size()));
    meshctl("stack stop s db api");
  }

  @Test
  void startIgnoresAnEarlierRollbackAndIsNoVersion() {
    String project = "{db: {command: [%s]}, app: {command: [%1$s], depends_on: {db: {}}}}";
    compose(project.formatted("v1")).orFail();
    compose(project.formatted("v2")).orFail();
    meshctl("service rollback s_db");
    meshctl("stack stop s app");
    meshctl("stack start s");
    meshctl("service rollback s_app");
    assertEquals(List.of("v1"), runningScripts("s_app"));
  }

  @Test
  void stopWarnsOfAnUpdateAndAJobThatHaveNotFinished() {
    String file =
        "{web: {Script: %s, UpdateConfig: {Order: start-first}}, job: {Script: exit=1, Mode: {ReplicatedJob: {}}, TaskTemplate: {RestartPolicy: {Delay: 900s}}}}";
    givenStack(file.formatted("v1"));
    givenStack(file.formatted("start=never"));
    String warnings = run("stack stop s").err();
    assertTrue(
        warnings.contains("job s_job has not") && warnings.contains("update of s_web has not"),
        warnings);
  }

  @Test
  void dryRunNamesTheChangesAndTheirOrder() {
    String file =
        "{app: {TaskTemplate: {ForceUpdate: 0, ContainerSpec: {Image: 'app:%s'}}, Labels: {io.meshd.wait-for: db}}, db: {Script: v%1$s, TaskTemplate: {ForceUpdate: 0}}}";
    givenStack(file.formatted(1));
    givenStack(file.formatted(2));
    assertUnchangedAfter(
        () ->
            assertEquals(
                """
                Would update service s_db, and replace its tasks
                  Args
                Would update service s_app, and replace its tasks
                  Image: app:2 -> app:1
                  after s_db
                Nothing was changed""",
                meshctl("stack rollback --dry-run s")));
  }

  @Test
  void refusedServiceLeavesTheWholeStackUnchanged() {
    String port = "EndpointSpec: {Ports: [{PublishedPort: 8080, TargetPort: 80}]}";
    givenStack("{a: {Script: v1, %s}, b: {Script: v1}}".formatted(port));
    givenStack("{a: {Script: v2}, b: {Script: v2}}");
    givenService("other", "-p 8080:80", "");
    run("stack rollback s").assertFails("nothing was changed", "s_a: port '8080'");
    assertEquals(List.of("v2"), runningScripts("s_b"));
  }

  @Test
  void portReturnsToTheServiceThatGaveItUp() {
    String port = "EndpointSpec: {Ports: [{PublishedPort: 8080, TargetPort: 80}]}";
    givenStack("{a: {%s}, b: {}}".formatted(port));
    givenStack("{a: {}, b: {%s}}".formatted(port));
    meshctl("stack rollback s");
    assertEquals(1, machine.service("s_a").ports().size());
  }

  @Test
  void projectIsRestoredInTheOrderOfDependsOnAlsoThroughAnUnchangedService() {
    String project =
        "{db: {command: [%s, start=20s]}, cache: {depends_on: {db: {condition: service_healthy}}}, app: {command: [%1$s], depends_on: {cache: {}}}}";
    compose(project.formatted("v1")).orFail();
    compose(project.formatted("v2")).orFail();
    after(15, () -> assertEquals(List.of("v2"), runningScripts("s_app")));
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_app"));
  }

  @Test
  void moveRewritesTheConstraintOfTheSpecBeforeTheDeploy() {
    String file =
        "db: {Script: %s, TaskTemplate: {Placement: {Constraints: [node.hostname==host2]}, ContainerSpec: {Mounts: [{Type: volume, Source: rows, Target: /d}]}}}";
    givenStack(file.formatted("v1"));
    givenStack(file.formatted("v2"));
    meshctl("service update --force s_db");
    meshctl("service move --no-copy s_db host3");
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_db"));
    assertEquals("0/0/1", spread("s_db"));
  }

  @ParameterizedTest
  @CsvSource({"old.example, old.example", "new.example, ''"})
  void loginSinceTheDeployStaysOnlyForItsOwnRegistry(String registry, String kept)
      throws IOException {
    String file = "web: {TaskTemplate: {ContainerSpec: {Image: '%s/web:%d'}}}";
    givenStack(file.formatted("old.example", 1));
    givenStack(file.formatted(registry, 2));
    JsonNode service = get("/services/s_web");
    byte[] login = Json.bytes(Map.of("username", "u", "password", "p", "serveraddress", registry));
    var _ =
        new ApiClient("unix://" + socket)
            .post(
                "/services/s_web/update?version=" + service.at("/Version/Index"),
                Map.of("X-Registry-Auth", Base64.getUrlEncoder().encodeToString(login)),
                service.path("Spec"),
                JsonNode.class);
    meshctl("stack rollback s");
    RegistryAuth now = machine.service("s_web").registryAuth();
    assertEquals(kept, now == null ? "" : now.registry());
  }

  @Test
  void managersKeepTheOlderConfigAndImageAndWorkersGetNoneOfThatSpec() {
    for (String digit : List.of("1", "2")) {
      String id = "sha256:" + digit.repeat(64);
      images = reference -> Map.of("Id", reference.startsWith("sha256:") ? reference : id);
      composeWith(
              "configs: {key: {name: s_key, content: text%s}}".formatted(digit),
              "web: {environment: {PASSWORD: hunter%s}, configs: [{source: key}]}".formatted(digit))
          .orFail();
    }
    meshctl("service update --force s_web");
    pass(60);
    Set<String> kept = new HashSet<>();
    NeededImages needed = new NeededImages("n1", kept::addAll);
    needed.onCurrent(0);
    needed.onState(machine.state());
    assertTrue(kept.contains("sha256:" + "1".repeat(64)), kept::toString);
    assertTrue(machine.state().services().toString().contains("hunter1"));
    assertFalse(NodeSecrets.of(machine.state(), "n2").services().toString().contains("hunter"));

    meshctl("stack rollback s");

    String config = spec("s_web").at("/TaskTemplate/ContainerSpec/Configs/0/ConfigID").asText();
    assertTrue(meshctl("config inspect --pretty " + config).contains("text1"));
  }

  @Test
  void earlierDeployKeepsNoSpecAndIsNeverUndone() {
    givenTwoVersions();
    givenStack(WEB.formatted("v2", 1) + "\nadded: {}");
    assertNull(machine.service("s_web").specBeforeDeploy());
    run("stack rollback s").assertPrints("s_added stays as it is", "nothing to roll back");
    meshctl("service rm s_added");
    run("stack rollback s").assertPrints("nothing to roll back");
    assertEquals(List.of("v2"), runningScripts("s_web"));
  }

  @Test
  void retryWaitsForTheRunningMigrationAndIsUndoneWithTheFirstAttempt() {
    List<String> attempt = givenInterruptedDeploy();
    after(30, () -> assertEquals(attempt, running("s_migrate")));
    MeshctlResult retry = deploy(RELEASE.formatted("run=60s", "v2", "v1"));
    retry.assertPrints("Waiting for the running job s_migrate");
    retry.assertTookSeconds(45, 70);
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_api"));
    assertEquals(List.of("v1"), runningScripts("s_web"));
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

  @ParameterizedTest
  @CsvSource({
    "service rollback s_a, 0, v1",
    "service rm s_a, 0, v2",
    "service update --env-add DEBUG=1 s_a, 1, v2"
  })
  void deployThatIsRepeatedAfterAChangeByHandIsStillOneRelease(String command, int code, String a) {
    String file = "{a: {Script: %s}, b: {Script: %1$s}}";
    givenStack(file.formatted("v1"));
    givenStack(file.formatted("v2"));
    meshctl(command);
    givenStack(file.formatted("v2"));
    MeshctlResult result = run("stack rollback s");
    assertEquals(code, result.exitCode(), result::toString);
    assertEquals(List.of(a), runningScripts("s_a"));
    assertEquals(List.of("v1"), runningScripts("s_b"));
  }

  @Test
  void retryAfterAPartialRollbackIsStillTheSameRelease() {
    String file =
        "{db: {TaskTemplate: {ContainerSpec: {Image: 'db:%s', Mounts: [{Type: volume, Source: rows, Target: /d}]}}}, app: {Script: %s}}";
    givenStack(file.formatted(1, "v1"));
    for (int attempt = 0; attempt < 2; attempt++) {
      deploy(file.formatted(2, "run=3s exit=1"), "--rollback-on-failure").assertFails("s_db stays");
    }
    meshctl("stack rollback s");
    assertEquals("db:1", spec("s_db").at("/TaskTemplate/ContainerSpec/Image").asText());
  }

  @Test
  void allowListThatIsSetBetweenTwoAttemptsDoesNotSplitTheRelease() {
    String project =
        """
        db: {command: [%s]}
        migrate: {command: [run=30s], depends_on: {db: {}}}
        web: {command: [%1$s], ports: [{target: 80, published: '8080', protocol: tcp}], depends_on: {migrate: {condition: service_completed_successfully}}}
        """;
    compose(project.formatted("v1")).orFail();
    compose(project.formatted("v2"), "--timeout 10s").assertFails("held back");
    meshctl("service update -d --publish-add published=8080,target=80,allow=10.0.0.0/8 s_web");
    compose(project.formatted("v2")).orFail();
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_db"));
    assertTrue(spec("s_web").toString().contains("10.0.0.0/8"));
  }

  @Test
  void failedRedeployAfterARollbackAndAHotfixReturnsToTheHotfix() {
    givenStack(WEB.formatted("v1", 1));
    deploy(WEB.formatted("run=2s exit=1", 1), "--rollback-on-failure").assertFails("back: s_web");
    meshctl("service update --args v9 s_web");
    deploy(WEB.formatted("run=2s exit=1", 1), "--rollback-on-failure").assertFails("back: s_web");
    assertEquals(List.of("v9"), runningScripts("s_web"));
  }

  @Test
  void eachFailedAttemptCancelsItsWaitingMigration() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    for (int attempt = 0; attempt < 2; attempt++) {
      deploy(
              RELEASE.formatted("v2 run=100s", "v2", "start=never"),
              "--timeout 30s --rollback-on-failure")
          .assertFails("s_migrate has not finished, and is cancelled");
      pass(30);
      assertEquals(List.of(), running("s_migrate"));
    }
  }

  @Test
  void rollbackWarnsOfAWaitingJobThatTheDeployHasNotChanged() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    deploy(RELEASE.formatted("run=1s", "v2", "start=never"), "--timeout 30s").assertFails("held");
    String warnings = run("stack rollback s").err();
    assertTrue(warnings.contains("WARNING: job s_migrate has not finished"), warnings);
  }

  @Test
  void startThatChangesNothingLeavesARunningDeployAlone() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    after(10, () -> meshctl("stack start s db"));
    deploy(RELEASE.formatted("run=30s", "v2", "v1")).assertPrints("is deployed");
  }

  @ParameterizedTest
  @CsvSource({"u, 2", "other, 1"})
  void passwordThatTheDeployHasRotatedStaysUnlessItIsAnotherUsers(String user, String kept)
      throws IOException {
    givenStack("web: {Script: v0}");
    for (String version : List.of("1", "2")) {
      JsonNode service = get("/services/s_web");
      service.withObject("/Spec/TaskTemplate/ContainerSpec").put("Image", "web:" + version);
      var _ =
          new ApiClient("unix://" + socket)
              .post(
                  "/services/s_web/update?deploy=%s&version=%s"
                      .formatted(version, service.at("/Version/Index")),
                  Map.of("X-Registry-Auth", login(version.equals("1") ? "u" : user, version)),
                  service.path("Spec"),
                  JsonNode.class);
    }
    meshctl("stack rollback s");
    assertEquals(new RegistryAuth(login("u", kept)), machine.service("s_web").registryAuth());
  }

  private static String login(String user, String password) {
    byte[] json =
        Json.bytes(
            new TreeMap<>(
                Map.of("username", user, "password", password, "serveraddress", "docker.io")));
    return Base64.getUrlEncoder().encodeToString(json);
  }

  @Test
  void failedRepetitionDoesNotUndoTheDeployThatItRepeats() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    givenStack(RELEASE.formatted("run=1s", "v2", "v1"));
    scriptNewTasks("exit=1");
    deploy(RELEASE.formatted("run=1s", "v2", "v1"), "--rollback-on-failure")
        .assertFails(
            "no further service was rolled back", "s_api stays as it is: an earlier deploy");
    assertEquals(List.of("v2"), runningScripts("s_api"));
  }

  @Test
  void deployThatFailedBeforeItsFirstChangeLeavesNothingToUndo() {
    String project =
        "{migrate: {command: [run=30s]}, app: {command: [%s], depends_on: {migrate: {condition: service_completed_successfully}}}}";
    compose(project.formatted("v1")).orFail();
    compose(project.formatted("v2")).orFail();
    compose(project.formatted("v3"), "--timeout 10s").assertFails("held back");
    MeshctlResult result = run("stack rollback s");
    result.assertPrints("nothing to roll back");
    assertTrue(result.err().contains("s_app stays stopped"), result::toString);
    run("stack start s").assertFails("a deploy has stopped s_app");
    assertEquals("v2", spec("s_app").at("/TaskTemplate/ContainerSpec/Args/0").asText());
  }

  @Test
  void migrationThatWaitsForABrokenDatabaseDoesNotRunOnTheRestoredOne() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    deploy(RELEASE.formatted("v2 run=100s", "v2", "start=never"), "--timeout 30s")
        .assertFails("held back");
    MeshctlResult result = run("stack rollback s");
    result.orFail();
    assertTrue(result.err().contains("s_migrate has not finished, and is cancelled"), result.err());
    pass(30);
    assertEquals(List.of(), running("s_migrate"));
  }

  @ParameterizedTest
  @CsvSource({"v1, run=10s, v1", "run=10s, v2 run=10s exit=1, ''"})
  void oldVersionDecidesWhetherAServiceRunsOnlyOnce(String old, String bad, String after) {
    compose("app: {command: [%s]}".formatted(old)).orFail();
    pass(30);
    compose("app: {command: [%s]}".formatted(bad)).orFail();
    pass(30);
    meshctl("stack rollback s");
    assertEquals(after, String.join(" ", runningScripts("s_app")));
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

  /** The managers of meshd 0.9 store no spec for a rollback but the previous one. */
  @Nested
  class DuringAnUpgrade extends MeshctlOnSimulation {
    DuringAnUpgrade() {
      super(1, CommandFormat.DEPLOY_IDS);
    }

    @ParameterizedTest
    @CsvSource({"false, false, 0, v1", "false, true, 1, v2 v2", "true, true, 0, v1 v1"})
    void deployOfTheOlderFormatIsUndone(boolean upgrade, boolean scale, int code, String scripts) {
      this.givenStack(WEB.formatted("v1", 1));
      this.givenStack(WEB.formatted("v2", 1));
      assertNull(Objects.requireNonNull(this.machine.service("s_web").deploy()).undo());
      for (int node = 1; upgrade && node <= 3; node++) {
        this.machine.describe("n" + node, engineLabels(CommandFormat.CURRENT));
      }
      if (scale) {
        this.meshctl("service scale s_web=2");
      }
      MeshctlResult result = this.run("stack rollback s");
      assertEquals(code, result.exitCode(), result::toString);
      assertEquals(scripts, String.join(" ", this.runningScripts("s_web")));
    }
  }
}
