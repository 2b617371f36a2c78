package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.meshd.api.Json;
import io.meshd.cli.http.ApiClient;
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

/** A deploy can be undone after somebody has touched its stack. */
class StackRollbackTest extends ReleaseOnSimulation {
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
  void rollbackWarnsOfAWaitingJobThatTheDeployHasNotChanged() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    deploy(RELEASE.formatted("run=1s", "v2", "start=never"), "--timeout 30s").assertFails("held");
    String warnings = run("stack rollback s").err();
    assertTrue(warnings.contains("WARNING: job s_migrate has not finished"), warnings);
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

  /** The managers of meshd 0.9 store no spec for a rollback but the previous one. */
  @Nested
  class DuringAnUpgrade extends MeshctlOnSimulation {
    DuringAnUpgrade() {
      super(1, CommandFormat.DEPLOY_IDS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rollbackFailsIfARepetitionHasReplacedThePreviousSpec(boolean upgrade) {
      String file = "web: {Script: %s, Labels: {meshd.compose.directory: %s}}";
      this.givenStack(file.formatted("v1", "/a"));
      this.givenStack(file.formatted("v2", "/a"));
      this.givenStack(file.formatted("v2", "/b"));
      for (int node = 1; upgrade && node <= 3; node++) {
        this.machine.describe("n" + node, engineLabels(CommandFormat.CURRENT));
      }
      this.run("stack rollback s").assertFails("s_web", "deploy the older file");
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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pausedRollbackIsTriedAgainWithTheRestoredSpec(boolean upgrade) {
      this.givenStack(WEB.formatted("v1", 2));
      this.givenStack(WEB.formatted("v2", 2));
      this.scriptNewTasks("exit=1");
      this.run("stack rollback s").assertFails("rollback paused");
      this.scriptNewTasks("");
      for (int node = 1; upgrade && node <= 3; node++) {
        this.machine.describe("n" + node, engineLabels(CommandFormat.CURRENT));
      }
      this.meshctl("stack rollback s");
      assertEquals(List.of("v1", "v1"), this.runningScripts("s_web"));
      this.run("stack rollback s").assertPrints("rolled back already");
    }
  }
}
