package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What users see of tasks that cannot run. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PendingTasksTest {
  private static final String PORT = "mode=host,published=9100,target=9100";

  private final Cluster cluster = Cluster.shared(PendingTasksTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @AfterAll
  void down() {
    cluster.close();
  }

  private String replicas() {
    return cluster
        .meshctl(List.of("service", "ls", "--filter", "name=agent", "--format", "{{.Replicas}}"))
        .strip();
  }

  @Test
  void globalServiceNamesTheNodeThatCannotRunIt() {
    services.startIdle("holder", "--constraint", "node.hostname==n2", "-p", PORT);
    services.startIdle("agent", "--mode", "global", "-p", PORT);
    await().untilAsserted(() -> assertEquals("2/3", replicas()));
    String tasks =
        cluster.meshctl(
            List.of("service", "ps", "--no-trunc", "--format", "{{.Node}} {{.Error}}", "agent"));
    assertTrue(
        tasks.contains("n2 \"no suitable node (host-mode port already in use on 1 node)\""), tasks);
    services.remove("holder");
    await().untilAsserted(() -> assertEquals("3/3", replicas()));
    services.remove("agent");
  }
}
