package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.tasks.reconcile.LeaderState;
import io.meshd.dataplane.ForwardingSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VirtualServiceCompilerTest {
  private final LeaderState cluster = new LeaderState();

  /** Two ports of a server may open one after the other, and not at the same time in all tasks. */
  @Test
  void startingTaskKeepsItsFlowsWhenAnotherIsCompleteFirst() {
    cluster.node("n1", "10.99.0.1");
    String net = cluster.network(1, Map.of());
    cluster.service(
        "web",
        null,
        List.of(new Services.VirtualIp(net, "10.0.1.2/24")),
        LeaderState.port("tcp", 80, 8080, "ingress"),
        LeaderState.port("tcp", 443, 8443, "ingress"));
    String slow = task(net, "10.0.1.3");
    String quick = task(net, "10.0.1.4");
    cluster.opening(slow, "80/tcp");
    assertEquals(Map.of("10.0.1.3", false), draining(net));
    cluster.status(quick, TaskState.RUNNING);
    assertEquals(Map.of("10.0.1.3", true, "10.0.1.4", false), draining(net));
    cluster.status(slow, TaskState.RUNNING);
    assertEquals(Map.of("10.0.1.3", false, "10.0.1.4", false), draining(net));
  }

  private String task(String net, String address) {
    return cluster.task("n1", "web", List.of(LeaderState.attachment(net, address)), "sleep", "9");
  }

  /** Whether each backend keeps only the flows that it has, by address. */
  private Map<String, Boolean> draining(String net) {
    VirtualServiceCompiler compiler = new VirtualServiceCompiler(cluster.state(), "n1");
    Map<String, Boolean> draining = new HashMap<>();
    for (ForwardingSpec.VipBackend backend : compiler.on(net).getFirst().backends()) {
      draining.put(backend.ip().toString(), backend.draining());
    }
    return draining;
  }
}
