package io.meshd.daemon.node.role;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.meshd.daemon.cluster.watch.StateCache;
import io.meshd.daemon.cluster.watch.StateFiles;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Passes on states while a restarted manager replays its log. */
final class StateRelayTest {
  @TempDir Path folder;
  private final List<Long> told = new ArrayList<>();

  private static List<ClusterState> states(int count) {
    TestCluster cluster = TestCluster.of(1);
    List<ClusterState> states = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      cluster.status(1, i % 2 == 0 ? NodeRecord.NodeState.DOWN : NodeRecord.NodeState.READY);
      states.add(cluster.state());
    }
    return states;
  }

  private StateRelay relay(ClusterState cached) {
    DataKeys keys = DataKeys.drawn();
    StateFiles files = new StateFiles(folder, folder.resolve("run"));
    StateCache before = new StateCache(files, keys, "n1");
    before.keep(cached);
    before.close();
    StateRelay relay = new StateRelay(new StateCache(files, keys, "n1"));
    relay.subscribe(state -> told.add(state.version()));
    return relay;
  }

  @Test
  void neverPassesOnStateOlderThanDisk() {
    List<ClusterState> states = states(5);
    try (StateRelay relay = relay(states.get(2))) {
      states.forEach(relay::onState);
      relay.goLive();
      assertEquals(states.get(4), relay.state());
    }
    assertEquals(states.get(2).version(), told.getFirst());
    assertEquals(told.stream().sorted().toList(), told, "never back");
  }

  @Test
  void logTakesOverOnlyWhenItReachesTheStreamedState() {
    List<ClusterState> states = states(5);
    try (StateRelay relay = relay(states.getFirst())) {
      relay.goLive();
      relay.onStreamed(states.get(3).redacted());
      assertEquals(states.get(3).version(), relay.state().version());
      states.subList(1, 4).forEach(relay::onState);
      relay.onStreamed(states.get(3).redacted());
      assertSame(states.get(3), relay.state());
    }
    assertEquals(told.stream().sorted().toList(), told, "never back");
  }

  @Test
  void completeLogOverridesNewerStateOnDisk() {
    List<ClusterState> states = states(5);
    try (StateRelay relay = relay(states.get(4))) {
      states.subList(0, 3).forEach(relay::onState);
      assertEquals(states.get(4).version(), relay.state().version());
      relay.goLive();
      assertEquals(states.get(2), relay.state());
    }
  }

  @Test
  void replayedStateDoesNotCountAsKeptSinceBoot() {
    StateFiles files = new StateFiles(folder, folder.resolve("run"));
    for (boolean live : List.of(false, true)) {
      try (StateRelay relay = new StateRelay(new StateCache(files, DataKeys.drawn(), "n1"))) {
        states(2).forEach(relay::onState);
        if (live) {
          relay.goLive();
        }
      }
      assertEquals(live, files.keptSinceBoot());
    }
  }
}
