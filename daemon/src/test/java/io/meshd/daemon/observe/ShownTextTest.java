package io.meshd.daemon.observe;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.http.RawHttpClient.Answer;
import io.meshd.daemon.observe.dashboard.DashboardRoutes;
import io.meshd.daemon.observe.metrics.MetricsRoutes;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Names and messages stay text on the dashboard and in the metrics. */
@Timeout(300)
final class ShownTextTest {
  private static final Path FILES = Path.of("src/main/resources/io/meshd/daemon/observe/dashboard");

  /** The ways in which a browser takes a string as markup, code or an address. */
  private static final Pattern SINK =
      Pattern.compile(
          "HTML\\b|HTMLUnsafe|document\\.write|DOMParser|createContextualFragment|srcdoc"
              + "|\\beval\\(|\\bFunction\\(|\\.(src|href) = (?!`#)");

  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofMinutes(1)));
  private final InetSocketAddress address =
      server.openPlain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

  ShownTextTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  private Answer get(String path) throws IOException {
    try (RawHttpClient client =
        RawHttpClient.over(new Socket(address.getAddress(), address.getPort()))) {
      return client.call("GET", path, "");
    }
  }

  @Test
  void dashboardMakesNoMarkupOfTextAndLoadsOnlyItsOwnFiles() throws IOException {
    new DashboardRoutes(address, Path.of("unused"), exchange -> exchange.respond(200, Map.of()))
        .addToPlain(server.routes());
    List<String> names;
    try (Stream<Path> files = Files.list(FILES)) {
      names = files.map(file -> file.getFileName().toString()).toList();
    }
    assertTrue(names.contains("page.js"), names::toString);
    for (String name : names) {
      Answer file = get("/" + name);
      assertEquals(200, file.status(), name);
      assertFalse(SINK.matcher(file.text()).find(), name);
      assertEquals(
          "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src"
              + " 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
          file.headers().get("content-security-policy"));
    }
  }

  @Test
  void nameAddsNoLabelOrSampleToTheMetrics() throws IOException {
    String hostname = "a\\\",forged=\"1\"} 1\nforged 1";
    new MetricsRoutes(() -> new MetricsSnapshot("1", hostname, Map.of(), null))
        .addToPlain(server.routes());
    assertEquals(
        List.of(
            "meshd_build_info{node=\"a\\\\\\\",forged=\\\"1\\\"} 1\\nforged 1\",version=\"1\"} 1"),
        get("/metrics").text().lines().filter(one -> one.contains("forged")).toList());
  }
}
