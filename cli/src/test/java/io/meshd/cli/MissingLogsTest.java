package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Logs of a service or a stack of which one node is down. */
final class MissingLogsTest {
  private static String frame(int stream, String text) {
    return "" + (char) stream + "\0\0\0\0\0\0" + (char) text.length() + text;
  }

  @Test
  void failsAfterTheLogsThatAreThere() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET /services/web", 200, "{\"ID\":\"s1\",\"Spec\":{\"Name\":\"web\"}}");
      daemon.answer(
          "GET /services/web/logs",
          200,
          frame(1, "here\n") + frame(3, "node n2 is not available\n"));
      assertEquals(
          new Run("here\n", "error from daemon in stream: node n2 is not available\n", 1),
          Run.of(daemon.host(), "service", "logs", "--raw", "web"));
    }
  }

  private static String line(int second, String task, String text) {
    return frame(1, "2026-01-02T03:04:0%d.000000000Z task=%s %s\n".formatted(second, task, text));
  }

  @Test
  void stackLogsMergesTheLinesThatAreThereByTime() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      String service = "{\"ID\":\"%1$s\",\"Spec\":{\"Name\":\"s_%1$s\"}}";
      daemon.answer(
          "GET /services",
          200,
          Stream.of("web", "db", "idle").map(service::formatted).toList().toString());
      daemon.answer(
          "GET /services/web/logs", 200, line(2, "a", "2") + line(5, "a", "5") + line(1, "b", "1"));
      daemon.answer("GET /services/db/logs", 200, line(3, "c", "3") + frame(3, "n2 is down\n"));
      daemon.answer("GET /services/idle/logs", 200, "");
      assertEquals(
          new Run(
              "1\n2\n3\n5\n",
              "the log of s_db is incomplete: error from daemon in stream: n2 is down\n",
              1),
          Run.of(daemon.host(), "stack", "logs", "--raw", "s"));
      assertEquals(
          new Run("1\n2\n5\n", "", 0),
          Run.of(daemon.host(), "stack", "logs", "--raw", "s", "web", "s_idle"));
      assertEquals(
          new Run("", "stack s has no service wep: `meshctl stack services s` lists them\n", 1),
          Run.of(daemon.host(), "stack", "logs", "s", "wep"));
    }
  }
}
