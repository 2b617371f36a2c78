package io.meshd.daemon.tasks.reconcile;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.state.ClusterState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node with a process task that has a port in host mode (8080) and in ingress mode (8081). */
@Timeout(300)
@Tag("root")
class AllowListsTest {
  private final LeaderState cluster = new LeaderState();

  private void allow(@Nullable List<String> list) {
    cluster.service(
        "web",
        new PortConfig(null, "tcp", 80, 8080, "host", null, null, list, null),
        new PortConfig(null, "tcp", 80, 8081, "ingress", null, null, list, null));
  }

  private static boolean answers(Path client, int port) throws Exception {
    String url = "http://10.99.0.1:" + port + "/passwd";
    return ScratchNamespaces.in(client, "/usr/bin/curl", "-sf", "--noproxy", "*", "-m", "0.3", url)
            .exit()
        == 0;
  }

  private static void awaitServed(ReconcileNode node, long version) {
    await().until(() -> node.reconciler().status().version() >= version);
  }

  @Test
  void listsHoldWhileDaemonIsDownAndWhenItStartsWithOlderState() throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path host = scratch.make("h1");
      Path client = scratch.make("client");
      ReconcileNode.join(host, "10.99.0.1", client, "10.99.0.2");
      cluster.node("n1", "10.99.0.1");
      String net = cluster.network(1, Map.of());
      cluster.nodeAddress("n1", net, "10.0.1.2");
      try (ReconcileNode node =
          new ReconcileNode(cluster, scratch.folder(), host, "n1", "10.99.0.1")) {
        node.start();
        allow(List.of("10.99.0.2"));
        String[] server = "busybox httpd -f -p 80 -h /etc".split(" ", -1);
        cluster.task("n1", "web", List.of(LeaderState.attachment(net, "10.0.1.4")), server);
        await().until(() -> answers(client, 8080) && answers(client, 8081));
        ClusterState older = cluster.state();

        allow(List.of("10.99.0.3"));
        awaitServed(node, cluster.state().version());
        assertFalse(answers(client, 8081));
        assertFalse(answers(client, 8080));
        await().until(() -> node.dropped() > 0);
        node.stop();
        assertFalse(answers(client, 8080));

        node.start();
        cluster.unwatch(node);
        awaitServed(node, cluster.state().version());
        node.onState(older);
        await().until(() -> node.reconciler().status().version() == older.version());
        assertFalse(answers(client, 8081));
        assertFalse(answers(client, 8080));

        Path file = scratch.folder().resolve("n1-data/allow-lists.json");
        assertTrue(Files.exists(file));
        allow(null);
        cluster.watch(node);
        await().until(() -> answers(client, 8080) && answers(client, 8081));
        await().until(() -> !Files.exists(file));
      }
    }
  }
}
