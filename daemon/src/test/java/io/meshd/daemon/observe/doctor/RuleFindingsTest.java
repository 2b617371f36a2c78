package io.meshd.daemon.observe.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RuleFindingsTest {
  private final TestCluster cluster = TestCluster.of(2);

  private List<String> findings() {
    return RuleFindings.of("host1", cluster.state()).stream()
        .map(finding -> finding.node() + ": " + finding.text())
        .toList();
  }

  @Test
  void namesMistypedPrefixButNoOtherProgramsLabel() {
    Map<String, String> keys =
        Map.of("io.mesh.default-policy", "deny", "proxy.sites.meshcentral.allow-from", "lan");
    cluster.done(
        TestCluster.createNetwork("n", TestCluster.request("back", null, null, null, true, keys)));
    assertEquals(
        List.of(
            "host1: network back: label io.mesh.default-policy has no effect: meshd's labels begin with io.meshd."),
        findings());
  }

  @Test
  void namesDowngradedNode() {
    Map<String, String> deny = Map.of(NetworkRecord.DEFAULT_POLICY, "deny");
    cluster.done(
        TestCluster.createNetwork("n", TestCluster.request("back", null, null, null, true, deny)));
    assertEquals(List.of(), findings());
    cluster.describe("n2", Map.of("meshd.log-format", "10"));
    assertEquals(
        List.of(
            "host2: network back has a default policy, which this node's meshd is too old to enforce"),
        findings());
  }

  @Test
  void namesLabelThatEarlierMeshdStored() {
    Services.TaskSpec task = TestCluster.spec("db", 1).taskTemplate();
    Map<String, String> labels = Map.of("io.meshd.allow-from", "app");
    cluster.done(
        TestCluster.createService(
            "s", new Services.ServiceSpec("db", labels, task, null, null, null, null, null)));
    assertEquals(
        List.of("host1: service db: label io.meshd.allow-from has no effect until the next update"),
        findings());
  }
}
