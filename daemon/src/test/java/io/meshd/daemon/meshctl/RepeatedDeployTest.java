package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.hash.Hashing;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The attempts to deploy the same files are one release for a rollback. */
class RepeatedDeployTest extends ReleaseOnSimulation {
  @Test
  void repeatedDeployThatOnlyTakesBackAScaleIsNoNewRelease() {
    givenTwoVersions();
    meshctl("service scale s_web=3");
    givenStack(WEB.formatted("v2", 1));
    meshctl("stack rollback s");
    assertEquals(List.of("v1"), runningScripts("s_web"));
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
  void retryWithinTheMonitorTimeKeepsTheFailureAction() {
    String file = "web: {Script: %s, UpdateConfig: {FailureAction: rollback, Monitor: 60s}}";
    givenStack(file.formatted("v1"));
    deploy(file.formatted("run=40s exit=1"), "--timeout 10s").assertFails("not converged");
    deploy(file.formatted("run=40s exit=1")).assertFails("rollback completed");
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void repetitionFromAnotherDirectoryKeepsThePreviousSpec() {
    compose("web: {command: [v1]}").orFail();
    compose("web: {command: [v2]}").orFail();
    meshctl("service update -d --label-add " + ComposeLabels.DIRECTORY + "=/other s_web");
    compose("web: {command: [v2]}").orFail();
    meshctl("service rollback s_web");
    assertEquals(List.of("v1"), runningScripts("s_web"));
  }

  @Test
  void retryAfterAPartialRollbackIsStillTheSameRelease() {
    String file =
        "{db: {TaskTemplate: {ContainerSpec: {Image: 'db:%s', Mounts: [{Type: volume, Source: rows, Target: /d}]}}}, app: {Script: %s}}";
    givenStack(file.formatted(1, "v1"));
    for (int attempt = 0; attempt < 2; attempt++) {
      deploy(file.formatted(2, "run=3s exit=1"), "--rollback-on-failure")
          .assertFails("s_db stays as it is: its new image has run");
    }
    meshctl("stack rollback s");
    assertEquals("db:1", spec("s_db").at("/TaskTemplate/ContainerSpec/Image").asText());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void retryAfterThePullsIsTheSameRelease(int replicas) {
    givenRegistry();
    String project =
        """
        api: {image: 'api:%d', command: [start=30s]}
        web: {image: 'web:%1$d', restart: 'no', deploy: {replicas: %2$d}, depends_on: {api: {condition: service_healthy}}}
        """;
    compose(project.formatted(1, replicas)).orFail();
    compose(project.formatted(2, replicas), "--timeout 10s").assertFails("held back");
    compose(project.formatted(2, replicas)).orFail();
    assertTrue(ComposeLabels.of(spec("s_web")).localImage);
    meshctl("stack rollback s");
    String image = spec("s_api").at("/TaskTemplate/ContainerSpec/Image").asText();
    assertTrue(image.startsWith("api:1"), image);
  }

  /** The registry has every tag, and the manager's Engine has those that it has pulled. */
  private void givenRegistry() {
    Set<String> pulled = ConcurrentHashMap.newKeySet();
    hasEngine = true;
    images =
        reference -> {
          String tag = reference.replaceFirst("@.*", "");
          String digest = tag.replaceFirst(":.*", "") + "@" + digest(tag);
          return pulled.contains(tag)
              ? Map.of("Id", digest("id " + tag), "RepoDigests", List.of(digest))
              : null;
        };
    serve(
        "/distribution/{image}/json",
        call -> Map.of("Descriptor", Map.of("digest", digest(call.param("image")))));
    server
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/images/create",
            call -> {
              String name = Objects.requireNonNull(call.query("fromImage"));
              pulled.add(name.replaceFirst(".*/", "") + ":" + call.query("tag"));
              call.respond(200, Map.of("status", "done"));
            });
  }

  private static String digest(String reference) {
    return "sha256:" + Hashing.sha256().hashUnencodedChars(reference.replaceFirst("@.*", ""));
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

  @ParameterizedTest
  @ValueSource(strings = {"run=1s", "run=10s"})
  void jobRunsOnceIfTheResponseToItsUpdateIsLost(String migration) {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    AtomicInteger updates = new AtomicInteger();
    leader.losesResponse =
        command ->
            command instanceof Command.UpdateService update
                && update.spec().name().equals("s_migrate")
                && updates.incrementAndGet() == 1;
    deploy(RELEASE.formatted(migration, "v2", "v1")).assertPrints("retrying", "is deployed");
    assertEquals(1, updates.get());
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
  void failedRepetitionDoesNotUndoTheDeployThatItRepeats() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    givenStack(RELEASE.formatted("run=1s", "v2", "v1"));
    scriptNewTasks("exit=1");
    deploy(RELEASE.formatted("run=1s", "v2", "v1"), "--rollback-on-failure")
        .assertFails(
            "no further service was rolled back", "s_api stays as it is: an earlier deploy");
    assertEquals(List.of("v2"), runningScripts("s_api"));
  }
}
