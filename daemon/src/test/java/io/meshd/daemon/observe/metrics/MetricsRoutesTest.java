package io.meshd.daemon.observe.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.RawHttpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each scraper gets a format that it accepts. OpenTelemetry's collector scrapes as Prometheus. */
@Timeout(300)
final class MetricsRoutesTest {
  private static final String PROTOBUF =
      "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited";
  private static final String PROMETHEUS_2 =
      "application/openmetrics-text;version=1.0.0;q=0.5,application/openmetrics-text;version=0.0.1;q=0.4,text/plain;version=0.0.4;q=0.3,*/*;q=0.2";
  private static final String PROMETHEUS_3 =
      "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.5,application/openmetrics-text;version=0.0.1;q=0.4,text/plain;version=1.0.0;escaping=allow-utf-8;q=0.3,text/plain;version=0.0.4;q=0.2,*/*;q=0.1";
  private static final String WITH_NATIVE_HISTOGRAMS = PROTOBUF + ";q=0.6,";
  private static final String TELEGRAF = PROTOBUF + ";q=0.7,text/plain;version=0.0.4;q=0.3";
  private static final String VICTORIA_METRICS = "text/plain;version=0.0.4;q=1,*/*;q=0.1";

  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofMinutes(1)));
  private final InetSocketAddress address =
      server.openPlain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

  MetricsRoutesTest() throws IOException {
    new MetricsRoutes(() -> new MetricsSnapshot("1", "n1", Map.of(), null))
        .addToPlain(server.routes());
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        PROMETHEUS_2,
        PROMETHEUS_3,
        WITH_NATIVE_HISTOGRAMS + PROMETHEUS_2,
        WITH_NATIVE_HISTOGRAMS + PROMETHEUS_3
      })
  void servesOpenMetricsToScraperThatNamesIt(String accept) throws IOException {
    assertServes(accept, "application/openmetrics-text; version=1.0.0; charset=utf-8");
  }

  @ParameterizedTest
  @ValueSource(strings = {TELEGRAF, VICTORIA_METRICS, PROTOBUF + ";q=0.2,*/*;q=0.1", "*/*", ""})
  void servesTextToAllOthers(String accept) throws IOException {
    assertServes(accept, "text/plain; version=0.0.4; charset=utf-8");
  }

  private void assertServes(String accept, String type) throws IOException {
    for (String encoding : List.of("gzip", "identity", "zstd, gzip")) {
      try (RawHttpClient client =
          RawHttpClient.over(new Socket(address.getAddress(), address.getPort()))) {
        RawHttpClient.Answer page =
            client.call(
                "GET", "/metrics", Map.of("Accept", accept, "Accept-Encoding", encoding), "");
        assertEquals(200, page.status(), page.text());
        assertEquals(type, page.headers().get("content-type"));
        assertFalse(page.headers().containsKey("content-encoding"));
        assertTrue(page.text().contains("\nmeshd_build_info{node=\"n1\",version=\"1\"} 1"));
        assertEquals(type.contains("openmetrics"), page.text().endsWith("# EOF\n"));
      }
    }
  }
}
