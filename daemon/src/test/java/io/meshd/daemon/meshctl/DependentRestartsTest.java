package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code depends_on} with {@code restart: true}, in deploys and rollbacks. */
class DependentRestartsTest extends ComposeOnSimulation {
  private final Map<String, List<String>> lastSeen = new HashMap<>();

  private static String project(String db) {
    return """
        db: {command: [%s]}
        app: {depends_on: {db: {condition: service_healthy, restart: true}}}
        other: {depends_on: {db: {}}}
        proxy: {depends_on: {app: {restart: true}}}
        """
        .formatted(db);
  }

  /** The dependents whose running tasks have changed since the last call. */
  private String restarted() {
    return Stream.of("app", "other", "proxy")
        .filter(name -> !running("s_" + name).equals(lastSeen.put(name, running("s_" + name))))
        .collect(Collectors.joining(" "));
  }

  private void givenProject() {
    compose(project("v1")).orFail();
    assertEquals("app other proxy", restarted());
  }

  @Test
  void deployRestartsOnlyTheDirectDependentsThatAskAndOnlyOnce() {
    givenProject();
    compose(project("v1")).orFail();
    assertEquals("", restarted());
    compose(project("v2")).orFail();
    assertEquals("app", restarted());
    compose(project("v2")).orFail();
    assertEquals("", restarted());
  }

  @Test
  void repeatedDeployRestartsTheDependentThatTheFirstDidNotReach() {
    givenProject();
    compose(project("start=60s"), "--timeout 20s").assertFails("s_app");
    pass(100);
    assertEquals("", restarted());
    compose(project("start=60s")).orFail();
    assertEquals("app", restarted());
    compose(project("start=60s")).orFail();
    assertEquals("", restarted());
  }

  @Test
  void stopAndStartOfTheDependencyLeaveNoRestartDue() {
    givenProject();
    compose(project("v2")).orFail();
    assertEquals("app", restarted());
    meshctl("stack stop s db");
    meshctl("stack start s db");
    meshctl("service update --force s_db");
    compose(project("v2")).orFail();
    assertEquals("", restarted());
  }

  @Test
  void restartInTheMiddleOfAChainLeavesNoOtherDue() {
    givenProject();
    String app = "app: {command: [v2], depends";
    compose(project("v1").replace("app: {depends", app)).orFail();
    assertEquals("app proxy", restarted());
    compose(project("v2").replace("app: {depends", app)).orFail();
    assertEquals("app", restarted());
    compose(project("v2").replace("app: {depends", app)).assertPrints("s_proxy is unchanged");
    assertEquals("", restarted());
  }

  @Test
  void dueRestartOutlastsOtherChangesOfTheDependency() {
    givenProject();
    compose(project("start=60s"), "--timeout 20s").assertFails("s_app");
    pass(100);
    meshctl("service update --force s_db");
    meshctl("stack stop s db");
    meshctl("stack start s db");
    compose(project("start=60s")).orFail();
    assertEquals("app", restarted());
  }

  @Test
  void restartByHandSettlesADueRestart() {
    givenProject();
    compose(project("start=60s"), "--timeout 20s").assertFails("s_app");
    pass(100);
    meshctl("service update --force s_app");
    assertEquals("app", restarted());
    compose(project("start=60s")).orFail();
    assertEquals("", restarted());
  }

  @Test
  void newLimitOfTheDependencyRestartsTheDependent() {
    givenProject();
    String limited = project("v1").replace("db: {command", "db: {mem_limit: '67108864', command");
    compose(limited, "--dry-run").assertPrints("Would restart service s_app");
    compose(limited).orFail();
    assertEquals("app", restarted());
  }

  @Test
  void restartKeepsTheDependentsPreviousSpec() {
    givenProject();
    String app = "app: {command: [v2], depends";
    compose(project("v1").replace("app: {depends", app)).orFail();
    compose(project("v2").replace("app: {depends", app)).orFail();
    meshctl("service rollback s_app");
    assertEquals(spec("s_other").findPath("Args"), spec("s_app").findPath("Args"));
  }

  @Test
  void rollbackRestartsADependentThatTheDeployHasCreated() {
    compose("db: {command: [v1]}").orFail();
    compose(project("v2")).orFail();
    assertEquals("app other proxy", restarted());
    meshctl("stack rollback s");
    assertEquals("app", restarted());
  }

  @Test
  void rollbackRestartsTheDependentOnceAfterItsDependencyIsReady() {
    compose(project("start=60s")).orFail();
    compose(project("v2")).orFail();
    assertEquals("app other proxy", restarted());
    run("stack rollback --dry-run s").assertPrints("Would restart service s_app");
    after(30, () -> assertEquals("", restarted()));
    run("stack rollback s").assertPrints("Restarting service s_app");
    assertEquals("app", restarted());
    meshctl("stack rollback s");
    compose(project("start=60s")).orFail();
    assertEquals("", restarted());
  }

  @Test
  void repeatedRollbackRestartsTheDependentThatTheFirstDidNotReach() {
    compose(project("start=60s")).orFail();
    compose(project("v2")).orFail();
    run("stack rollback --timeout 20s s").assertFails("s_app");
    assertEquals("app other proxy", restarted());
    meshctl("stack rollback s");
    assertEquals("app", restarted());
  }

  @Test
  void rollbackOfAFailedDeployRestartsTheDependentThatItHadHeldBack() {
    givenProject();
    compose(project("rejected"), "--rollback-on-failure").assertFails("rolled back: s_db");
    assertEquals("app", restarted());
  }

  @Test
  void rollbackRestartsADependentWhoseOwnChangeKeepsItsTasks() {
    givenProject();
    compose(project("v2").replace("app: {depends", "app: {deploy: {labels: {a: b}}, depends"))
        .orFail();
    assertEquals("app", restarted());
    meshctl("stack rollback s");
    assertEquals("app", restarted());
    assertEquals("", spec("s_app").at("/Labels/a").asText());
    meshctl("stack rollback s");
    assertEquals("", restarted());
  }

  @Test
  void rollbackDoesNotStartAStoppedDependent() {
    givenProject();
    compose(project("v2")).orFail();
    meshctl("stack stop s app");
    meshctl("stack rollback s");
    assertEquals(List.of(), running("s_app"));
    meshctl("stack start s app");
    assertEquals("app", restarted());
    compose(project("v1")).orFail();
    assertEquals("", restarted());
  }
}
