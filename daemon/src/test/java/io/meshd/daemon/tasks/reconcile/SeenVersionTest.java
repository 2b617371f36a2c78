package io.meshd.daemon.tasks.reconcile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.view.OwnTasks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SeenVersionTest {
  @TempDir Path folder;

  @Test
  void worksWhileDiskTakesNoFile() throws Exception {
    TestCluster cluster = TestCluster.of(1);
    ClusterState old = cluster.state();
    cluster.done(TestCluster.createService("s", TestCluster.spec("web", 1)));
    ClusterState state = cluster.state();
    Path file = folder.resolve("later/seen-version");
    SeenVersion seen = new SeenVersion(file);
    assertFalse(seen.isStale(state, List.of()));
    assertTrue(seen.isStale(old, List.of()));
    Files.createDirectories(file.getParent());
    assertFalse(seen.isStale(state, List.of()));
    assertTrue(new SeenVersion(file).isStale(old, List.of()));
    assertEquals(state.version(), Long.parseLong(Files.readString(file).split(" ", -1)[1]));
  }

  @Test
  void restartedDaemonRefusesStatesFromBeforeTheLastChangeOfItsTasks() throws Exception {
    TestCluster cluster = TestCluster.of(1);
    Path file = folder.resolve("seen-version");
    SeenVersion seen = new SeenVersion(file);
    OwnTasks own = new OwnTasks("n1");
    cluster.done(TestCluster.createService("web", TestCluster.spec("web", 1)));
    ClusterState withoutTask = cluster.state();
    cluster.tasks("web", "n1", "t1");
    ClusterState withTask = cluster.state();
    cluster.done(TestCluster.createService("other", TestCluster.spec("other", 1)));
    for (ClusterState state : List.of(withoutTask, withTask, cluster.state())) {
      assertFalse(seen.isStale(state, own.in(state)));
    }

    assertTrue(new SeenVersion(file).isStale(withoutTask, List.of()));
    assertFalse(new SeenVersion(file).isStale(withTask, own.in(withTask)));
  }

  @Test
  void afterBootEveryVersionIsStaleUntilManagerConfirmsOne() throws Exception {
    TestCluster cluster = TestCluster.of(1);
    ClusterState fromDisk = cluster.state();
    cluster.node(2);
    SeenVersion seen = new SeenVersion(folder.resolve("seen-version"));
    seen.awaitCurrent();
    assertTrue(seen.isStale(cluster.state(), List.of()));
    assertTrue(seen.onCurrent(cluster.state().version()));
    assertTrue(seen.isStale(fromDisk, List.of()));
    assertFalse(seen.isStale(cluster.state(), List.of()));
  }
}
