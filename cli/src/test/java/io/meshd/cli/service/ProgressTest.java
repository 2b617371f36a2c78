package io.meshd.cli.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Tasks;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class ProgressTest {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);

  @Test
  void terminalKeepsOneLinePerName() {
    Progress progress = new Progress.Terminal(out);
    progress.show("overall progress", "0 out of 1 tasks", 0, 0);
    progress.show("1/1", "running  ", 9, 9);
    progress.show("overall progress", "1 out of 1 tasks", 0, 0);
    assertEquals(
        "\n\u001b[1A\u001b[2K\roverall progress: 0 out of 1 tasks \r\u001b[1B"
            + "\n\u001b[1A\u001b[2K\r1/1: running   ["
            + "=".repeat(50)
            + ">]\r\u001b[1B"
            + "\u001b[2A\u001b[2K\roverall progress: 1 out of 1 tasks \r\u001b[2B",
        bytes.toString(StandardCharsets.UTF_8));
  }

  @Test
  void onlyTerminalCutsTaskError() throws IOException {
    String error = "cannot pull " + "registry.example/".repeat(5) + "web: unauthorized";
    String json = "{\"Status\":{\"State\":\"rejected\",\"Err\":\"" + error + "\"}}";
    Tasks.Task task = Json.MAPPER.readValue(json, Tasks.Task.class);

    new Progress.Plain(out).show("1/1", task, 9);
    assertEquals("1/1: " + error + "\n", bytes.toString(StandardCharsets.UTF_8));

    bytes.reset();
    new Progress.Terminal(out).show("1/1", task, 9);
    String shown = bytes.toString(StandardCharsets.UTF_8);
    assertTrue(shown.contains("1/1: " + error.substring(0, 74) + "… "), shown);
  }

  @Test
  void fileGetsLinePerChange() {
    Progress progress = new Progress.Plain(out);
    progress.show("1/1", " ", 0, 0);
    progress.show("1/1", "starting ", 8, 9);
    progress.show("1/1", "starting ", 8, 9);
    progress.show("1/1", "running  ", 9, 9);
    assertEquals("1/1: starting\n1/1: running\n", bytes.toString(StandardCharsets.UTF_8));
  }
}
