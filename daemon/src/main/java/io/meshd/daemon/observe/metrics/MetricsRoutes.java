package io.meshd.daemon.observe.metrics;

import com.google.common.base.Suppliers;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.function.Supplier;

/**
 * {@code GET /metrics}: the metrics of the node and its JVM, in Prometheus' text format, or in
 * OpenMetrics' if the client accepts that.
 */
public final class MetricsRoutes {
  private static final String PATH = "/metrics";

  /** Created by the first scrape: it takes a tenth of a second, which would delay the start. */
  private final Supplier<Scrape> scrape;

  private record Scrape(PrometheusRegistry registry, ExpositionFormats formats) {}

  /** {@code node}: read at every scrape, on the thread that answers it. */
  public MetricsRoutes(Supplier<MetricsSnapshot> node) {
    scrape =
        Suppliers.memoize(
            () -> {
              PrometheusRegistry registry = new PrometheusRegistry();
              JvmMetrics.builder().register(registry);
              registry.register(new NodeCollector(node));
              return new Scrape(registry, ExpositionFormats.init());
            });
  }

  /** Serves the metrics on the API's own socket, to its users. */
  public void addToSocket(Routes routes) {
    routes.add(Access.LOCAL, "GET", PATH, this::metrics);
  }

  /** Serves the metrics on an unencrypted port, to everybody. */
  public void addToPlain(Routes routes) {
    routes.add(Access.ANYONE, "GET", PATH, this::metrics);
  }

  private void metrics(Exchange exchange) throws IOException {
    Scrape now = scrape.get();
    // Not findWriter, which prefers protobuf although its library is not included.
    ExpositionFormatWriter openMetrics = now.formats().getOpenMetricsTextFormatWriter();
    ExpositionFormatWriter writer =
        openMetrics.accepts(exchange.header("Accept"))
            ? openMetrics
            : now.formats().getPrometheusTextFormatWriter();
    ByteArrayOutputStream page = new ByteArrayOutputStream();
    writer.write(page, now.registry().scrape());
    exchange.respondRaw(200, writer.getContentType(), page.toByteArray());
  }
}
