package io.meshd.daemon.docs;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.daemon.observe.metrics.SampleMetrics;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.IOException;
import java.util.stream.Collectors;

/** Writes METRICS.md from what the node's collector reports. */
final class MetricsPage {
  private MetricsPage() {}

  static String text() throws IOException {
    return """
        # Metrics

        These are meshd's metrics for Prometheus. [OBSERVING](OBSERVING.md#metrics) says how to \
        get them. Only managers have `meshd_raft_*` and the size of the state. Each node also \
        serves the usual `jvm_*` and `process_*` metrics of Prometheus' Java client.

        | Metric | Type | Labels | Meaning |
        |---|---|---|---|
        """
        + SampleMetrics.all().stream().map(MetricsPage::row).sorted().collect(Collectors.joining());
  }

  private static String row(MetricSnapshot metric) {
    String name = metric.getMetadata().getName();
    assertFalse(metric.getDataPoints().isEmpty(), "SampleMetrics must give a value to " + name);
    String nameAndType =
        switch (metric) {
          case CounterSnapshot _ -> "`%s_total` | counter";
          case GaugeSnapshot _ -> "`%s` | gauge";
          case HistogramSnapshot _ -> "`%s` | histogram";
          case InfoSnapshot _ -> "`%s_info` | gauge";
          default -> throw new AssertionError(name + " has an unknown type");
        };
    return "| %s | %s | %s |\n"
        .formatted(
            nameAndType.replace("%s", name),
            metric.getDataPoints().getFirst().getLabels().stream()
                .map(label -> Markdown.codeCell(label.getName()))
                .collect(Collectors.joining(", ")),
            Markdown.text(metric.getMetadata().getHelp()));
  }
}
