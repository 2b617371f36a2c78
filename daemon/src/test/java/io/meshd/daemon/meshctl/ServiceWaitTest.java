package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the {@code service} commands of meshctl and of Docker stop waiting. */
@Tag("slow")
class ServiceWaitTest extends MeshctlOnSimulation {
  private static final String UPDATE =
      "service update --no-resolve-image --image new --args v2 web";

  private void givenSlowGlobalService(String flags, String script, String pull) {
    givenService("web", "--mode global " + flags, script);
    simulation.pulls = (_, _) -> TaskScript.parse("start=" + pull);
  }

  @ParameterizedTest
  @CsvSource({"'', v1, 20s", "--stop-grace-period 1m, stop=20s, 0s", "--update-delay 20s, v1, 0s"})
  void updateOfGlobalServiceWaitsForEveryNode(String flags, String script, String pull) {
    givenSlowGlobalService(flags, script, pull);
    run(UPDATE).assertPrints("1 out of 3 tasks", "3 out of 3 tasks");
    assertEquals(List.of("v2", "v2", "v2"), runningScripts("web"));
  }

  /** Docker's client counts the nodes in this response, and waits until each has a running task. */
  @ParameterizedTest
  @CsvSource({"'', v1, 20s", "--stop-grace-period 1m, stop=20s, 0s", "--update-delay 20s, v1, 0s"})
  void dockerSeesEveryNodeThroughoutTheUpdate(String flags, String script, String pull)
      throws IOException {
    givenSlowGlobalService(flags, script, pull);
    meshctl(UPDATE + " -d");
    for (int second = 0; second < 90; second += 3) {
      pass(3);
      assertEquals(3, values(upToDateTasks(), "NodeID").stream().distinct().count());
    }
    assertEquals(List.of("running", "running", "running"), values(upToDateTasks(), "DesiredState"));
  }

  @Test
  void dockerWaitsForNoNodeThatTheUpdateSkips() throws IOException {
    givenSlowGlobalService("", "v1", "20s");
    meshctl("node update --availability pause host2");
    loseNode(3);
    meshctl(UPDATE + " -d");
    pass(3);
    assertEquals(List.of("n1"), values(upToDateTasks(), "NodeID"));
    assertEquals(3, get("/tasks").size());
  }

  private JsonNode upToDateTasks() throws IOException {
    return get("/tasks?" + filters("{\"service\":[\"web\"],\"_up-to-date\":[\"true\"]}"));
  }

  @ParameterizedTest
  @CsvSource({
    "--restart-condition none, exit=3, its restart policy allows no further attempt",
    "'', exit=3, times in a row",
    "--constraint node.hostname==none, v1, no suitable node",
    "--mode global --constraint node.hostname==none, v1, no node is suitable",
    "--mode replicated-job --restart-condition none, exit=3, job failed: 1 out of 1 tasks"
  })
  void createFailsWhenOnlyAPersonCanHelp(String flags, String script, String cause) {
    run("service create --no-resolve-image --name web %s image %s".formatted(flags, script))
        .assertFails(cause);
  }

  @Test
  void createOfAGlobalServiceNamesANodeThatIsNotReady() {
    silenceNode(3);
    MeshctlResult result = run("service create --no-resolve-image --mode global image");
    result.orFail();
    assertEquals("WARNING: node host3 is not ready, and has no task of this service", result.err());
  }

  @Test
  void oneShotServiceConvergesByCompleting() {
    run("service create --no-resolve-image --name web --restart-condition none image exit=0")
        .assertPrints("verify: Service converged");
  }

  @Test
  void waitsNameTheRestartPolicyOfATaskThatADrainHasStopped() {
    String file = "web: {TaskTemplate: {RestartPolicy: {Condition: none}}}";
    givenStack(file);
    meshctl("node drain " + meshctl("service ps --format {{.Node}} s_web"));
    String cause = "was stopped, and its restart policy replaces no task";
    MeshctlResult deploy = deploy(file);
    deploy.assertFails(cause);
    deploy.assertTookSeconds(5, 10);
    run("service scale s_web=1").assertFails(cause);

    meshctl("service update --force s_web");
    deploy(file).orFail();
  }
}
