package io.meshd.daemon.tasks.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OverlayLookupTest {
  private static final String SUBNET = "10.7.0.0/24";
  private final TestCluster cluster = TestCluster.of(1);

  private void createNetwork(String id, String name) {
    cluster.done(
        TestCluster.createNetwork(
            id, TestCluster.request(name, SUBNET, null, null, true, Map.of())));
  }

  /** A stopped container keeps the Engine's network after the cluster's is gone. */
  @Test
  void networkWithSubnetOfRemovedOneIsAnother(@TempDir Path folder) throws IOException {
    StateHolder states = new StateHolder();
    Bindings bindings = new Bindings(folder.resolve("bindings"));
    OverlayLookup overlays =
        new OverlayLookup(
            states, bindings, new Engine(folder.resolve("engine"), folder.resolve("own")));
    createNetwork("aid", "a");
    bindings.put(new BoundNetwork("engines", "aid", "a", SUBNET));
    states.onState(cluster.state());
    assertEquals("a", overlays.represented("engines").name());

    cluster.done(new Command.RemoveNetwork(TestCluster.AT, "a"));
    states.onState(cluster.state());
    IOException removed = assertThrows(IOException.class, () -> overlays.ofPool(SUBNET));
    assertEquals("network a not found", removed.getMessage());

    createNetwork("bid", "b");
    states.onState(cluster.state());
    IOException e = assertThrows(IOException.class, () -> overlays.represented("engines"));
    assertEquals("network a not found", e.getMessage());
  }
}
