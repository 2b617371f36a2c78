package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Kills meshd while {@code swarm leave} waits for a task. */
@LongTier
class InterruptedLeaveTest {
  private static final String IGNORES_SIGNAL =
      " sh -c 'trap \"echo stopping\" TERM; echo ready; while :; do sleep 0.1; done'";

  private final Cluster cluster =
      Cluster.up(InterruptedLeaveTest.class, "--nodes", "1", "--docker");

  @AfterEach
  void down() {
    cluster.close();
  }

  @Test
  void nextDaemonStopsTheTasksAndKeepsStoppedContainersUsable() {
    cluster.createNetwork("front", "--attachable");
    docker("run --name own --network front busybox true");
    String image = docker("image inspect -f {{.Id}} busybox");
    docker(
        "service create -d --no-resolve-image --network front --stop-grace-period 20s "
            + image
            + IGNORES_SIGNAL);
    String task = CommandWait.await().until(this::tasks, ids -> !ids.isEmpty());
    CommandWait.await().until(() -> docker("logs " + task).contains("ready"));

    docker("swarm leave --force >/dev/null 2>&1 &");
    CommandWait.await().until(() -> docker("logs " + task).contains("stopping"));
    cluster.kill("n1");
    cluster.start("n1");
    CommandWait.await("the task's removal").until(this::tasks, String::isEmpty);

    docker("swarm init --advertise-addr " + Cluster.address("n1"));
    assertEquals("", cluster.engine("n1", "network", "ls", "-q", "-f", "driver=meshd").orFail());
    cluster.createNetwork("front", "--attachable");
    docker("start own");
  }

  private String tasks() {
    return cluster.engine("n1", "ps", "-aq", "-f", "label=io.meshd.task").orFail();
  }

  private String docker(String command) {
    return cluster.sh("n1", "docker -H unix:///run/meshd/meshd.sock " + command);
  }
}
