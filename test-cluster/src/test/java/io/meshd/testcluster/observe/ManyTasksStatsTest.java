package io.meshd.testcluster.observe;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.SharesCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code service stats} with Debian 12's Engine, which responds only once a second. */
@SharesCluster(SharesCluster.Shape.DOCKER)
class ManyTasksStatsTest {
  private static final int TASKS = Boolean.getBoolean("meshd.long") ? 100 : 20;

  @Test
  void allContainersOfANodeHaveFigures() {
    try (Cluster cluster = Cluster.shared(ManyTasksStatsTest.class)) {
      cluster.sh(
          "n1",
          "docker service create -d --no-resolve-image --name many --network host --stop-signal KILL"
              + " --constraint node.hostname==n3 --replicas "
              + TASKS
              + " busybox sleep 9999");
      List<String> stats =
          List.of("service", "stats", "--no-stream", "--format", "{{.CPUPerc}}", "many");
      CommandWait.await()
          .untilAsserted(
              () ->
                  assertEquals(
                      TASKS,
                      cluster.meshctl(stats).lines().filter(cpu -> cpu.endsWith("%")).count()));
      cluster.meshctl(List.of("service", "rm", "many"));
      CommandWait.await("the containers are removed")
          .until(() -> cluster.engine("n3", "ps", "-aqf", "name=many").orFail(), String::isBlank);
    }
  }
}
