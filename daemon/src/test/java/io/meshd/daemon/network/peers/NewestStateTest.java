package io.meshd.daemon.network.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import org.junit.jupiter.api.Test;

class NewestStateTest {
  @Test
  void olderStateCountsOnlyWhenManagerConfirmsIt() {
    TestCluster cluster = TestCluster.of(1);
    ClusterState onDisk = cluster.state();
    cluster.node(2);
    NewestState states = new NewestState();
    states.resume(cluster.state());

    states.give(onDisk);
    assertEquals(cluster.state(), states.newest());
    assertEquals(onDisk, states.given());

    states.confirm(onDisk.version());
    assertEquals(onDisk, states.newest());
  }
}
