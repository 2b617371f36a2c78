package io.meshd.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.cli.command.DockerClient;
import io.meshd.cli.command.WaitClock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code service stats} with a node whose first response is late. */
final class LateStatsTest {
  private static final String ROUTE = "GET /mesh/v1/stats";
  private static final String SILENT =
      """
      {"Tasks":[{"ID":"t","Name":"web.1","Node":"n2"}],"Silent":{"n2":"not responding"}}""";

  @Test
  void waitsForTheNode() throws IOException {
    assertEquals("50.00%\n", statsOfNodeSilentFor(4));
  }

  @Test
  void namesANodeThatStaysSilent() throws IOException {
    assertEquals("--\nWARNING: node n2: not responding\n", statsOfNodeSilentFor(60));
  }

  private static String measured(long cpuNanos) {
    return """
    {"Tasks":[{"ID":"t","Name":"web.1","Node":"n2",
      "Usage":{"ClockNanos":%d,"CpuNanos":%d}}],"Silent":{}}"""
        .formatted(2 * cpuNanos, cpuNanos);
  }

  private static String statsOfNodeSilentFor(int seconds) throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer(ROUTE, 200, SILENT);
      WaitClock clock =
          new WaitClock() {
            private long now;

            @Override
            public void pause(Duration time) {
              now += time.toSeconds();
              if (now >= seconds) {
                daemon.answer(ROUTE, 200, measured(now));
              }
            }
          };
      ByteArrayOutputStream text = new ByteArrayOutputStream();
      PrintStream out = new PrintStream(text, true, UTF_8);
      Meshctl meshctl =
          new Meshctl(InputStream.nullInputStream(), out, out, false, daemon.host())
              .using(clock, new DockerClient());
      assertEquals(
          0, meshctl.run(List.of("service", "stats", "--no-stream", "--format", "{{.CPUPerc}}")));
      return text.toString(UTF_8);
    }
  }
}
