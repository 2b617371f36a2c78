package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.view.NodeSecrets;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Updates whose image is slow, missing, or only on some nodes. */
class EarlyPullsTest extends MeshctlOnSimulation {
  private static final String UPDATE = "service update -d --no-resolve-image --image new web";

  /** The other nodes can neither pull nor run the image "new". */
  private void imageIsOnlyOn(String... nodeIds) {
    simulation.pulls =
        (image, node) ->
            TaskScript.parse(
                image.startsWith("new") && !List.of(nodeIds).contains(node) ? "rejected" : "");
    simulation.scripts =
        task ->
            simulation.pulls.apply(
                String.valueOf(task.spec().containerSpec().image()), task.nodeId());
  }

  private String status() {
    return meshctl("service inspect -f {{.UpdateStatus.Message}} web");
  }

  private static String web(String image, String action) {
    return "web: {TaskTemplate: {ContainerSpec: {Image: %s}}, UpdateConfig: {FailureAction: %s}}"
        .formatted(image, action);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "-p published=80,target=80,mode=host", "--replicas-max-per-node 1"})
  void oldTaskServesDuringThePullAndItsNodeGetsTheReplacement(String flags) {
    givenService("web", flags, "");
    givenService("other", "--constraint node.hostname==host1", "");
    String before = meshctl("service ps -q web");
    simulation.pulls = (_, _) -> TaskScript.parse("start=100s");
    meshctl(UPDATE);
    pass(50);
    simulation.newLeader();
    pass(49);
    assertEquals("update in progress, pulling the image on host1", status());
    assertEquals(before, meshctl("service ps -q web"));
    assertEquals("1/0/0", spread("web"));
    pass(10);
    assertEquals("update completed", status());
    assertEquals("1/0/0", spread("web"));
    assertEquals(Map.of(), machine.service("web").pulls());
  }

  @Test
  void deployWaitsForASlowPull() {
    givenStack(web("old", "pause"));
    simulation.pulls = (_, _) -> TaskScript.parse("start=5m");
    deploy(web("new", "pause")).assertPrints("pulling the image on host1", "is deployed");
  }

  @ParameterizedTest
  @CsvSource({
    "pause, service rollback s_web",
    "continue, service rollback s_web",
    "rollback, rollback completed"
  })
  void missingImageFailsTheUpdateAndStopsNoTask(String action, String text) {
    givenStack(web("old", action));
    List<String> before = running("s_web");
    imageIsOnlyOn();
    deploy(web("new", action)).assertFails("manifest unknown", text);
    assertTrue(findings().contains("manifest unknown"), findings());
    assertFalse(NodeSecrets.without(machine.state()).toString().contains("manifest unknown"));
    assertEquals(before, running("s_web"));
    imageIsOnlyOn("n1");
    deploy(web("new", action)).orFail();
  }

  @Test
  void continuingUpdateSkipsANodeUntilItGetsTheImage() {
    givenService("web", "--mode global --update-failure-action continue", "v1");
    imageIsOnlyOn("n2", "n3");
    meshctl(UPDATE + " --args v2");
    pass(20);
    assertEquals(List.of("v1", "v2", "v2"), runningScripts("web"));
    imageIsOnlyOn("n1");
    simulation.scripts = TaskScript::of;
    pass(40);
    assertEquals("update completed", status());
  }

  @ParameterizedTest
  @CsvSource({"--replicas 2, 0/0/2, completed", "'--mount src=rows,dst=/rows', 1/0/0, paused"})
  void localImageAttractsOnlyTasksWithoutAVolume(String flags, String spread, String result) {
    givenService("web", flags, "");
    imageIsOnlyOn("n3");
    meshctl(UPDATE);
    pass(30);
    assertTrue(status().startsWith("update " + result), status());
    assertEquals(spread, spread("web"));
  }

  @Test
  void onlyTheAskedNodeGetsTheLoginAndDoesNotStoreIt() {
    givenService("web", "", "");
    simulation.pulls = (_, _) -> TaskScript.parse("start=10s");
    meshctl(UPDATE + " --constraint-add node.hostname==host2");
    ServiceRecord web = machine.service("web");
    machine.done(
        new Command.UpdateService(
            simulation.at(), web.id(), web.version(), web.spec(), null, new RegistryAuth("login")));
    pass(1);
    Predicate<ClusterState> knows =
        state ->
            state.services().values().stream()
                .anyMatch(one -> one.registryAuth() != null || !one.pulls().isEmpty());
    assertTrue(knows.test(NodeSecrets.of(machine.state(), "n2")));
    assertFalse(knows.test(NodeSecrets.of(machine.state(), "n3")));
    assertFalse(knows.test(NodeSecrets.forForwarding(machine.state(), "n2")));
    assertFalse(knows.test(NodeSecrets.without(machine.state())));
  }

  @Test
  void rejectedTaskTriesEachNodeOnceBeforeItsDelayGrows() {
    imageIsOnlyOn("n1");
    meshctl("service create -d --no-resolve-image --replicas 3 --name web new");
    pass(12);
    assertEquals("3/0/0", spread("web"));
  }

  @ParameterizedTest
  @CsvSource({"new, meshctl service rollback", "newer, deploy their spec again"})
  void secondFailedDeployAdvisesARollbackOnlyIfItLeadsToTheRunningTasks(
      String image, String advice) {
    givenStack(web("old", "pause"));
    imageIsOnlyOn();
    givenStack(web("new", "pause"));
    deploy(web(image, "pause")).assertFails(advice);
  }
}
