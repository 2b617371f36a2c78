package io.meshd.daemon.cluster.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.Version;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class JoinHandlerTest {
  private static final String TOKEN = "SWMTKN-1-" + "a".repeat(50) + "-" + "b".repeat(25);

  @Test
  void refusesNodeBelowTheVersionFloor() {
    TestCluster cluster = new TestCluster();
    Authority ca = new Authority("ROOT", "KEY", null);
    cluster.done(
        new Command.InitCluster(
            TestCluster.AT, "cluster", "ingressid", List.of(), 0, 0, TOKEN, "MT", "GK", "DK", ca));
    cluster.node(1);
    JoinHandler joins = new JoinHandler(() -> "n2", () -> cluster.proposer(cluster::apply));
    Nodes.NodeDescription old =
        new Nodes.NodeDescription(
            "host2",
            new Nodes.Platform("x86_64", "linux"),
            new Nodes.Resources(1, 1),
            new Nodes.Engine("0.8.0", Map.of("meshd.log-format", "" + (VersionFloor.FORMAT - 1))));
    var call = new AgentMessages.JoinCall(TOKEN, "CSR", "active", old, null, 2377, null);

    ApiException refusal = assertThrows(ApiException.class, () -> joins.join(call, "192.0.2.2"));

    assertEquals(400, refusal.status());
    String text = refusal.text();
    assertTrue(text.startsWith("meshd 0.8.0 on host2 is too old to join"), text);
    assertTrue(text.contains("install the package of meshd " + Version.TEXT), text);
    assertEquals(Set.of("n1"), cluster.state().nodes().keySet());
  }
}
