package io.meshd.daemon.observe.metrics;

import io.meshd.api.DiskLevel;
import io.meshd.api.Json;
import io.meshd.api.Mesh;
import io.meshd.daemon.cluster.command.CommitTimes;
import io.meshd.daemon.host.disk.DiskUsage;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.raft.LogStatus;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.tasks.reconcile.PassStatus;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import io.meshd.dataplane.sys.thread.ControlLoop;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Every metric with at least one value, so that the reference page can name its labels. */
public final class SampleMetrics {
  private static final String GOSSIP =
      """
      {"Members": [{"Hostname": "host2", "State": "alive", "RoundTripMicros": 1}], "Counters": {}}
      """;

  private SampleMetrics() {}

  public static List<MetricSnapshot> all() throws IOException {
    MetricsSnapshot snapshot = new MetricsSnapshot("1", "host1", Map.of(), leader());
    try (ControlLoop loop = new ControlLoop("sample", "do nothing", () -> {})) {
      loop.start();
      return Stream.concat(
              new NodeCollector(() -> snapshot).collect().stream(),
              CounterFamilies.FAMILIES.stream().map(SampleMetrics::of))
          .toList();
    }
  }

  private static MetricsSnapshot.Node leader() throws IOException {
    TestCluster cluster = TestCluster.of(2);
    cluster.done(TestCluster.createNetwork("net", "net"));
    cluster.done(TestCluster.createService("s", TestCluster.spec("web", 1)));
    PortStatus.Usage usage = new PortStatus.Usage(0, 0, 0, 0);
    IpAddress vtep =
        IpAddress.parse(Objects.requireNonNull(cluster.state().nodes().get("n2")).vtep());
    return new MetricsSnapshot.Node(
        "n1",
        cluster.state(),
        true,
        List.of(new PortStatus("80/tcp", "web", usage, List.of(), true, true, null)),
        List.of(new PathMtu(vtep, 1500, null, new PathQuality(Duration.ofMillis(1), 0.0), false)),
        new PassStatus(1, 0, 1, 1),
        Json.MAPPER.readValue(GOSSIP, Mesh.Gossip.class),
        new MetricsSnapshot.Log(
            new LogStatus(1, 1, 1, 1, true, true, 1),
            new CommitTimes.Reading(new double[] {Double.POSITIVE_INFINITY}, new long[1], 0)),
        new MetricsSnapshot.Certificate(Instant.EPOCH, Instant.EPOCH),
        new NodeDisks.Reading(DiskUsage.of(Path.of("/")), false, List.of(), DiskLevel.OK),
        List.of());
  }

  private static MetricSnapshot of(CounterFamilies.Family family) {
    Labels labels = Labels.of(family.labels(), family.labels());
    return family.gauge()
        ? GaugeSnapshot.builder()
            .name(family.name())
            .help(family.help())
            .dataPoint(new GaugeDataPointSnapshot(0, labels, null))
            .build()
        : CounterSnapshot.builder()
            .name(family.name())
            .help(family.help())
            .dataPoint(new CounterDataPointSnapshot(0, labels, null, 0))
            .build();
  }
}
