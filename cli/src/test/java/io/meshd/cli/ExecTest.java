package io.meshd.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code exec}: it passes on input, output and the command's exit code. */
@Timeout(300)
final class ExecTest {
  private RecordedDaemon daemon;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  ExecTest() throws IOException {
    daemon = new RecordedDaemon();
  }

  @BeforeEach
  void answers() {
    daemon.answer("POST /containers/web.1/exec", 201, "{\"Id\":\"e1\"}");
    daemon.answer("GET /exec/e1/json", 200, "{\"ID\":\"e1\",\"Running\":false,\"ExitCode\":7}");
  }

  @AfterEach
  void close() throws IOException {
    daemon.close();
  }

  private int run(String input, String... args) {
    InputStream in = new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8));
    Meshctl meshctl =
        new Meshctl(in, new PrintStream(out), new PrintStream(err), false, daemon.host());
    return meshctl.run(List.of(args));
  }

  private static byte[] frame(int stream, String text) {
    byte[] payload = text.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(8 + payload.length)
        .put((byte) stream)
        .position(4)
        .putInt(payload.length)
        .put(payload)
        .array();
  }

  @Test
  void separatesOutputAndReturnsExitCode() {
    daemon.upgrade(
        "POST /exec/e1/start",
        input -> List.of(frame(1, "to out\n"), frame(2, "to err\n"), frame(1, "more\n")));
    int code = run("", "exec", "web.1", "ls", "-l");
    assertEquals(7, code);
    assertEquals("to out\nmore\n", out.toString(StandardCharsets.UTF_8));
    assertEquals("to err\n", err.toString(StandardCharsets.UTF_8));
    String body = daemon.requests().getFirst().body();
    assertTrue(body.contains("\"Cmd\":[\"ls\",\"-l\"]"), body);
    assertTrue(body.contains("\"AttachStdin\":false"), body);
  }

  @Test
  void passesControlCharactersOn() {
    daemon.upgrade("POST /exec/e1/start", _ -> List.of(frame(1, "\033[1m\r"), frame(2, "\0")));
    assertEquals(7, run("", "exec", "web.1", "ls"));
    assertEquals("\033[1m\r", out.toString(StandardCharsets.UTF_8));
    assertEquals("\0", err.toString(StandardCharsets.UTF_8));
  }

  @Test
  void sendsInputAndItsEnd() {
    daemon.upgrade("POST /exec/e1/start", input -> List.of(frame(1, "got " + input)));
    int code = run("typed\n", "exec", "-i", "web.1", "cat");
    assertEquals(7, code);
    assertEquals("got typed\n", out.toString(StandardCharsets.UTF_8));
  }

  /** Runs in a terminal of its own. The daemon refuses the size, which does not end the command. */
  @Test
  void passesOnNewWindowSize(@TempDir Path folder) throws Exception {
    CompletableFuture<List<byte[]>> end = new CompletableFuture<>();
    daemon.upgrade("POST /exec/e1/start", input -> end.join());
    Path terminal = folder.resolve("tty");
    ProcessBuilder builder =
        new ProcessBuilder(
            "script",
            "-qec",
            "tty > $TERMINAL; $JAVA -cp $CLASSES io.meshd.cli.Meshctl exec -t web.1 top",
            "/dev/null");
    Map<String, String> environment = builder.environment();
    environment.put("TERMINAL", terminal.toString());
    environment.put("JAVA", Path.of(System.getProperty("java.home"), "bin", "java").toString());
    environment.put("CLASSES", System.getProperty("java.class.path"));
    environment.put("MESHD_HOST", daemon.host());
    Process meshctl = builder.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    awaitRequest("/exec/e1/start");
    String name = Files.readString(terminal).strip();
    new ProcessBuilder("stty", "-F", name, "rows", "41", "cols", "101").start().waitFor();
    awaitRequest("/exec/e1/resize?h=41&w=101");
    end.complete(List.of());
    assertEquals(7, meshctl.waitFor());
  }

  private void awaitRequest(String target) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> daemon.requests().stream().anyMatch(r -> r.target().equals(target)));
  }

  @Test
  void refusalIsOneSentence() {
    daemon.answer("POST /containers/far.1/exec", 404, "{\"message\":\"task far.1 runs on n2\"}");
    assertEquals(1, run("", "exec", "far.1", "ls"));
    assertEquals(
        "Error response from daemon: task far.1 runs on n2\n",
        err.toString(StandardCharsets.UTF_8));
  }

  @Test
  void failureOfTheEngineDoesNotLeadToAServiceOfTheSameName() {
    daemon.answer("POST /containers/db/exec", 500, "{\"message\":\"the Engine is down\"}");
    assertEquals(1, run("", "exec", "db", "ls"));
    assertEquals(1, daemon.requests().size());
  }
}
