package io.meshd.daemon.observe.doctor.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Result;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.check.OnlyFinding;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How checks judge measurements that a test cannot produce on the machine. */
class PeersChecksTest {
  private final Notes notes = new Notes("n1", "check");

  @Test
  void namesOnlyThePathThatLosesBatches() {
    List<NodeRecord> nodes = List.copyOf(TestCluster.of(2).state().nodes().values());
    NodeRecord broken = nodes.getLast();
    List<PathMtu> paths =
        nodes.stream()
            .map(
                node ->
                    new PathMtu(
                        IpAddress.parse(node.vtep()),
                        1500,
                        Duration.ZERO,
                        PathQuality.UNKNOWN,
                        node.equals(broken)))
            .toList();
    UdpOffloadFindings.judge(nodes, paths, notes);
    assertEquals(Result.WARNING, OnlyFinding.of(notes).result());
    assertTrue(
        OnlyFinding.of(notes).text().contains(broken.hostname() + " (" + broken.vtep() + ")"));
  }

  @Test
  void notesDataPathPortThatClientsCanGet() {
    new DataPortCheck(32_767).run(notes);
    new DataPortCheck(32_768).run(notes);
    assertEquals(Result.NOTE, OnlyFinding.of(notes).result());
    assertTrue(
        OnlyFinding.of(notes).text().startsWith("the data path port 32768"),
        OnlyFinding.of(notes).text());
  }
}
