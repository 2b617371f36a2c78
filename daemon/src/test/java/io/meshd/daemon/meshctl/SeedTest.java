package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.meshd.daemon.state.format.StateCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A seed repeats a simulation exactly. */
class SeedTest {
  @TempDir Path directory;

  @Test
  void sameSeedRepeatsEveryOutputIdAndTimestamp() throws IOException {
    List<String> first = transcript(7);
    assertEquals(first, transcript(7));
    assertNotEquals(first, transcript(8));
  }

  private List<String> transcript(long seed) throws IOException {
    MeshctlOnSimulation cluster = new MeshctlOnSimulation(seed) {};
    cluster.folder = directory;
    cluster.open();
    try {
      List<String> seen = new ArrayList<>();
      cluster.givenService("crashing", "--replicas 2", "run=3s exit=1");
      cluster.after(2, () -> cluster.loseNode(3));
      seen.add(cluster.deploy("web: {Mode: {Replicated: {Replicas: 3}}}").toString());
      cluster.returnNode(3);
      seen.add(cluster.run("node drain host2").toString());
      cluster.pass(10);
      seen.add(cluster.run("service rebalance").toString());
      seen.add(cluster.get("/tasks").toString());
      seen.add(StateCodec.digest(cluster.machine.state()));
      return seen;
    } finally {
      cluster.close();
    }
  }
}
