package io.meshd.daemon.network.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PeersTest {
  private static final String LOOPBACK = "127.0.0.1";

  private final BlockingQueue<ClusterState> delivered = new LinkedBlockingQueue<>();
  private final Semaphore pauses = new Semaphore(0);

  @Test
  void nodeFailureAndReturnEndThePauseOfOtherChanges() throws Exception {
    TestCluster cluster = twoNodes();
    try (Peers peers =
        new Peers(
            "n1",
            LOOPBACK,
            new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), 0),
            LOOPBACK,
            view -> delivered.add(view.live()),
            _ -> endlessPause())) {
      for (var status : List.of(NodeRecord.NodeState.DOWN, NodeRecord.NodeState.READY)) {
        cluster.done(TestCluster.createNetwork(status + "-id", "net-" + status));
        peers.onState(cluster.state());
        pauses.acquire();

        cluster.status(2, status);
        peers.onState(cluster.state());
        // The state with only the new network was never delivered.
        assertEquals(cluster.state().version(), delivered.take().version());
      }
    }
  }

  private Duration endlessPause() {
    pauses.release();
    return Duration.ofDays(1);
  }

  private static TestCluster twoNodes() {
    String key = Base64.getEncoder().encodeToString(new byte[16]);
    Authority ca = new Authority("ROOT", "KEY", null);
    TestCluster cluster = new TestCluster();
    cluster.done(
        new Command.InitCluster(
            TestCluster.AT, "cluster", "ingressid", List.of(), 0, 0, "WT", "MT", key, key, ca));
    cluster.node(1);
    cluster.node(2);
    return cluster;
  }
}
