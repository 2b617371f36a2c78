package io.meshd.daemon.observe.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.TaskState;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.network.ingress.PortStatus.Usage;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.tasks.reconcile.PassStatus;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeCollectorTest {
  private static final MetricsSnapshot.Certificate CERTIFICATE =
      new MetricsSnapshot.Certificate(Instant.ofEpochSecond(400), Instant.ofEpochSecond(1000));

  /** An alert fires for each port with 0 backends. */
  @Test
  void portOfServiceScaledToZeroHasNoNumberOfBackends() {
    List<PortStatus> ports = List.of(port("failing", true), port("stopped", false));
    MetricsSnapshot.Node node =
        new MetricsSnapshot.Node(
            "n1",
            ClusterState.empty(),
            false,
            ports,
            List.of(),
            new PassStatus(1, 0, 1, 1),
            null,
            null,
            CERTIFICATE,
            NodeDisks.Reading.NONE,
            List.of());
    NodeCollector collector =
        new NodeCollector(() -> new MetricsSnapshot("1", "host1", Map.of(), node));
    assertEquals(List.of("failing"), services(collector, "meshd_port_backends"));
    assertEquals(List.of("failing", "stopped"), services(collector, "meshd_port_bound"));
  }

  /** The state keeps the task of a node that is down for a day, as running. */
  @Test
  void taskOfDeadNodeDoesNotCountBesideItsSuccessor() {
    TestCluster cluster = TestCluster.of(2);
    cluster.done(TestCluster.createService("s", TestCluster.spec("web", 1)));
    cluster.tasks("s", "n2", "lost");
    cluster.report(TaskState.RUNNING, "lost");
    assertEquals(1, runningTasks(cluster));
    cluster.status(2, NodeState.DOWN);
    assertEquals(0, runningTasks(cluster));
    cluster.tasks("s", "n1", "successor");
    cluster.report(TaskState.RUNNING, "successor");
    assertEquals(1, runningTasks(cluster));
  }

  @Test
  void showsWhenCertificateIsDueAndWhenItExpires() {
    MetricsSnapshot.Node node =
        new MetricsSnapshot.Node(
            "n1",
            ClusterState.empty(),
            false,
            List.of(),
            List.of(),
            new PassStatus(1, 0, 1, 1),
            null,
            null,
            CERTIFICATE,
            NodeDisks.Reading.NONE,
            List.of());
    assertEquals(
        List.of(1000.0, 400.0),
        new NodeCollector(() -> new MetricsSnapshot("1", "host1", Map.of(), node))
            .collect().stream()
                .filter(
                    snapshot -> snapshot.getMetadata().getName().startsWith("meshd_certificate"))
                .flatMap(snapshot -> snapshot.getDataPoints().stream())
                .map(point -> ((GaugeDataPointSnapshot) point).getValue())
                .toList());
  }

  private static double runningTasks(TestCluster cluster) {
    MetricsSnapshot.Node leader =
        new MetricsSnapshot.Node(
            "n1",
            cluster.state(),
            true,
            List.of(),
            List.of(),
            new PassStatus(1, 0, 1, 1),
            null,
            null,
            CERTIFICATE,
            NodeDisks.Reading.NONE,
            List.of());
    return new NodeCollector(() -> new MetricsSnapshot("1", "host1", Map.of(), leader))
        .collect().stream()
            .filter(snapshot -> snapshot.getMetadata().getName().equals("meshd_cluster_tasks"))
            .flatMap(snapshot -> snapshot.getDataPoints().stream())
            .filter(point -> "running".equals(point.getLabels().get("state")))
            .mapToDouble(point -> ((GaugeDataPointSnapshot) point).getValue())
            .sum();
  }

  private static PortStatus port(String service, boolean wantsTasks) {
    return new PortStatus(
        "80/tcp", service, new Usage(0, 0, 0, 0), List.of(), true, wantsTasks, null);
  }

  private static List<String> services(NodeCollector collector, String metric) {
    return collector.collect().stream()
        .filter(snapshot -> snapshot.getMetadata().getName().equals(metric))
        .flatMap(snapshot -> snapshot.getDataPoints().stream())
        .map(point -> point.getLabels().get("service"))
        .sorted()
        .toList();
  }
}
