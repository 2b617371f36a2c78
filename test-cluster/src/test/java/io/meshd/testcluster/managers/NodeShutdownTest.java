package io.meshd.testcluster.managers;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code meshd --stop-tasks} on a worker whose task has clients. */
@LongTier
class NodeShutdownTest {
  @Test
  void clientsLoseNoRequestAndNodeStartsNoTaskUntilRestart() throws Exception {
    try (Cluster cluster = Cluster.up(NodeShutdownTest.class, "--nodes", "2")) {
      ServiceCommands services = new ServiceCommands(cluster);
      services.createPageServer("web", "--mode", "global", "-p", "8080:80", "--restart-delay=0s");
      cluster.awaitPage("n1", 8080);
      Path pages = cluster.state().resolve("pages");
      Process client =
          cluster.background(
              pages,
              "client",
              "sh",
              "-c",
              "until [ -e /run/stop ]; do curl -fsS -m 20 10.99.0.1:8080 || echo LOST; sleep 0.1; done");
      await().until(() -> Files.readAllLines(pages).stream().distinct().count() >= 2);

      cluster.run("n2", "meshd", "--stop-tasks").orFail();

      List<String> ps = List.of("service", "ps", "--no-trunc", "web");
      await().until(() -> cluster.meshctl(ps), shown -> shown.contains("the node's shutdown"));
      await().until(() -> cluster.meshctl(ps), shown -> shown.contains("Assigned"));
      cluster.sh("client", "touch /run/stop");
      assertEquals(0, client.waitFor());
      assertFalse(Files.readString(pages).contains("LOST"), Files.readString(pages));
      assertTrue(cluster.meshctl("n2", "doctor", "--local").out().contains("for a shutdown"));
      assertEquals("", cluster.meshctl("n2", "ps", "-q").orFail().strip());

      cluster.stop("n2");
      cluster.start("n2");
      services.awaitRunning("web", 2);
    }
  }
}
