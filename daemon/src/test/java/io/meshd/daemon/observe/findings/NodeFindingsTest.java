package io.meshd.daemon.observe.findings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.VersionFloor;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class NodeFindingsTest {
  @Test
  void namesOnlyTheNodeBelowTheVersionFloor() {
    TestCluster cluster = TestCluster.of(3);
    cluster.describe("n2", Map.of("meshd.log-format", "" + (VersionFloor.FORMAT - 1)));
    cluster.describe("n3", Map.of("meshd.log-format", "" + VersionFloor.FORMAT));
    Notes notes = new Notes("host1", "nodes");

    NodeFindings.report(cluster.state(), Map.of(), notes);

    assertEquals(
        List.of("host2 node_too_old: meshd 1 on this node is older than " + VersionFloor.RELEASE),
        notes.findings().stream()
            .map(each -> each.node() + " " + each.code() + ": " + each.text().split(":", 2)[0])
            .toList());
  }
}
