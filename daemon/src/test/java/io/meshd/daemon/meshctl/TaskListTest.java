package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Paths;
import io.meshd.cli.http.ApiClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The desired state of a task during its restart delay. */
class TaskListTest extends MeshctlOnSimulation {
  @ParameterizedTest
  @CsvSource({
    "replicated, exit=1, Shutdown, running",
    "replicated, exit=0, Shutdown, running",
    "replicated, rejected, Shutdown, running",
    "replicated-job, exit=1, Shutdown, complete",
    "replicated-job, exit=0, Complete, complete"
  })
  void endedTaskIsListedAsOnSwarmAndWaitingCommandsStillSeeItsRestart(
      String mode, String script, String listed, String forWaiting) {
    givenService("web", "--restart-delay 1h --mode " + mode, script);
    assertEquals(listed, meshctl("service ps --format {{.DesiredState}} web"));
    assertEquals("", meshctl("service ps -q -f desired-state=running web"));
    assertEquals("", meshctl("node ps -q -f desired-state=running host1 host2 host3"));
    assertEquals(
        forWaiting,
        new ApiClient("unix://" + socket).getTree(Paths.TASKS).at("/0/DesiredState").asText());
  }

  @Test
  void replicasLeaveOutATaskWhileItsNodeIsDown() {
    givenService("once", "--restart-condition none --constraint node.hostname==host2", "");
    String replicas = "service ls -f name=once --format {{.Replicas}}";
    assertEquals("1/1", meshctl(replicas));
    loseNode(2);
    assertEquals("0/1", meshctl(replicas));
    returnNode(2);
    assertEquals("1/1", meshctl(replicas));
  }
}
