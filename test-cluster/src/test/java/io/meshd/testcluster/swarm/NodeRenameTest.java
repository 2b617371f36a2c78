package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.SharesCluster;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** A node follows its machine's hostname while meshd runs. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NodeRenameTest {
  private static final String METRICS =
      "curl -fs --unix-socket /run/meshd/meshd.sock http://localhost/metrics";

  private final Cluster cluster = Cluster.shared(NodeRenameTest.class);
  private final NodeApi manager = new NodeApi(cluster.state(), "n1");

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void managerAndWorkerTakeTheSameNewNameAndStayReady() {
    try {
      cluster.sh("n1", "hostname renamed");
      cluster.sh("n2", "hostname renamed");
      awaitReady("n3", "renamed", "renamed");

      for (String node : List.of("n1", "n2")) {
        NodeApi api = new NodeApi(cluster.state(), node);
        assertEquals("renamed", api.get("/info").path("Name").asText());
        assertTrue(cluster.sh(node, METRICS).contains("node=\"renamed\",version="));
      }
    } finally {
      cluster.sh("n1", "hostname n1");
      cluster.sh("n2", "hostname n2");
      awaitReady("n1", "n2", "n3");
    }
  }

  private void awaitReady(String... names) {
    await()
        .until(
            () ->
                manager
                    .get("/nodes")
                    .valueStream()
                    .filter(node -> node.at("/Status/State").asText().equals("ready"))
                    .map(node -> node.at("/Description/Hostname").asText())
                    .sorted()
                    .toList(),
            List.of(names)::equals);
  }
}
