package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.ForwardingSpec.VirtualService;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** What leads to a service's tasks while some of them are from before an update. */
class UpdatedServicesTest {
  @Test
  void taskKeepsItsTargetPortUntilItIsReplaced() {
    TestCluster updated = TestCluster.of(2);
    updated.done(TestCluster.createService("web", serving("v1", 80, 81)));
    updated.tasks("web", "n1", "old");
    updated.done(updated.update("web", serving("v2", 8000, 8001)));
    updated.tasks("web", "n2", "new");
    updated.report(TaskState.RUNNING, "old", "new");
    assertEquals(
        List.of(Map.of("old", 80, "new", 8000), Map.of("old", 81, "new", 8001)),
        IngressCompiler.compile(updated.state(), "n1", List.of()).stream()
            .map(UpdatedServicesTest::targetPorts)
            .toList());
  }

  @Test
  void outdatedTasksKeepTheirTargetPortsThroughLaterChanges() {
    TestCluster updated = TestCluster.of(1);
    updated.done(TestCluster.createService("web", serving("v1", 80, 81)));
    updated.tasks("web", "n1", "old");
    updated.done(updated.update("web", serving("v2", 8000, 8001)));
    updated.tasks("web", "n1", "failed");
    updated.report(TaskState.RUNNING, "old", "failed");
    for (Services.ServiceSpec next :
        List.of(
            labelled(serving("v2", 8000, 8001)),
            serving("v3", 8000, 8001),
            serving("v4", 9000, 9001),
            serving("v4", 9002, 9003))) {
      updated.done(updated.update("web", next));
      assertEquals(Map.of("old", 80, "failed", 8000), firstTargetPorts(updated));
    }
  }

  @Test
  void tasksOfFailedUpdateKeepTheirTargetPortsAfterItsRollback() {
    TestCluster updated = TestCluster.of(1);
    updated.done(TestCluster.createService("web", serving("v1", 80, 81)));
    updated.tasks("web", "n1", "old");
    updated.done(updated.update("web", serving("v2", 8000, 8001)));
    updated.tasks("web", "n1", "failed");
    updated.report(TaskState.RUNNING, "old", "failed");
    // The leader restores the spec, then replaces the failed one that a rollback would restore.
    for (int i = 0; i < 2; i++) {
      long version = updated.service("web").version();
      updated.done(
          new Command.UpdateService(
              TestCluster.AT, "web", version, serving("v1", 80, 81), "update rolled back"));
      assertEquals(Map.of("old", 80, "failed", 8000), firstTargetPorts(updated));
    }
  }

  @Test
  void virtualIpOnRemovedNetworkLeadsToTasksThere() {
    TestCluster updated = TestCluster.of(1);
    updated.done(TestCluster.createNetwork("old", "old"));
    updated.done(TestCluster.createNetwork("new", "new"));
    updated.done(TestCluster.createService("web", TestCluster.spec("web", 1, "old")));
    updated.tasks("web", "n1", "before");
    updated.report(TaskState.RUNNING, "before");
    List<VirtualService> balanced = new VirtualServiceCompiler(updated.state(), "n1").on("old");
    assertEquals(1, balanced.getFirst().backends().size());
    updated.done(updated.update("web", TestCluster.spec("web", 1, "new")));
    assertEquals(balanced, new VirtualServiceCompiler(updated.state(), "n1").on("old"));
  }

  private static Services.ServiceSpec labelled(Services.ServiceSpec spec) {
    return new Services.ServiceSpec(
        spec.name(),
        Map.of("a", "b"),
        spec.taskTemplate(),
        spec.mode(),
        spec.updateConfig(),
        spec.rollbackConfig(),
        spec.networks(),
        spec.endpointSpec());
  }

  private static Map<String, Integer> firstTargetPorts(TestCluster cluster) {
    return targetPorts(IngressCompiler.compile(cluster.state(), "n1", List.of()).getFirst());
  }

  private static Map<String, Integer> targetPorts(IngressPort port) {
    return port.backends().stream()
        .collect(Collectors.toMap(IngressPort.Backend::taskId, IngressPort.Backend::port));
  }

  /** A service whose port 8080 leads to another target on each of a node's two addresses. */
  private static Services.ServiceSpec serving(String command, int first, int second) {
    Services.ServiceSpec spec = TestCluster.spec("web", 1);
    Services.TaskSpec task = TestCluster.task(List.of(command), null, null, null);
    return TestCluster.with(
        TestCluster.with(spec, task),
        null,
        new Services.PortConfig(null, "tcp", first, 8080, "ingress", "10.99.0.1", null),
        new Services.PortConfig(null, "tcp", second, 8080, "ingress", "10.99.0.2", null));
  }
}
