package io.meshd.testcluster.docs;

import io.meshd.packaging.DocPages;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.ServiceCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Runs the manual's configuration of HAProxy in front of three nodes. */
class BalancerExampleTest {
  @Test
  void balancerUsesOnlyNodesInService() throws IOException {
    try (Cluster cluster =
        Cluster.up(
            BalancerExampleTest.class, "--nodes", "3", "--flags", "--health-addr 0.0.0.0:30001")) {
      new ServiceCommands(cluster)
          .createPageServer("web", "-p", "8080:80", "--constraint", "node.hostname==n1");
      Path config = cluster.state().resolve("haproxy.cfg");
      Path log = cluster.state().resolve("haproxy.log");
      Files.writeString(config, DocPages.example("docs/manual/SERVICES.md", "haproxy"));
      cluster.meshctl("n1", "node", "drain", "n3").orFail();
      // It ends with the client's namespace.
      var _ = cluster.background(log, "client", "haproxy", "-f", config.toString());
      CommandWait.await().until(() -> Files.readString(log).contains("Server web/n3 is DOWN"));
      CommandWait.await()
          .until(() -> cluster.run("client", "curl", "-fs", "http://127.0.0.1/").ok());

      cluster.meshctl("n1", "node", "update", "--availability", "active", "n3").orFail();
      CommandWait.await().until(() -> Files.readString(log).contains("Server web/n3 is UP"));
    }
  }
}
