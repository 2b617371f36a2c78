package io.meshd.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How a meshctl process ends that others end: by closing its output, and by signals. */
@Timeout(300)
@Tag("slow")
final class ProcessEndTest {
  /** More than a pipe holds. */
  private static final int EVENTS = 5000;

  private static final String EVENT =
      """
      {"Type":"service","Action":"update","Actor":{"ID":"s1","Attributes":{"name":"web"}},\
      "scope":"swarm","time":1767225600,"timeNano":1767225600000000000}
      """;

  /** Returns meshctl with the usual handling of SIGINT, which a shell's background jobs ignore. */
  private static ProcessBuilder meshctl(RecordedDaemon daemon, String line) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "--default-signal=INT",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                "io.meshd.cli.Meshctl"));
    command.addAll(List.of(line.split(" ")));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("MESHD_HOST", daemon.host());
    return builder;
  }

  @Test
  void fullDiskIsFailure() throws Exception {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      ProcessBuilder meshctl = meshctl(daemon, "--version").redirectOutput(new File("/dev/full"));
      assertEquals(1, meshctl.start().waitFor());
    }
  }

  @Test
  void closedPipeEndsStream() throws Exception {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET /events", 200, EVENT.repeat(EVENTS));
      Process meshctl = meshctl(daemon, "events --format {{.Actor.ID}}" + "x".repeat(100)).start();
      try (BufferedReader reader = meshctl.inputReader()) {
        assertEquals("s1" + "x".repeat(100), reader.readLine());
      }
      assertEquals(141, meshctl.waitFor());
    }
  }

  /** Starts meshctl, and returns when it has sent a request to the path. */
  private static Process started(RecordedDaemon daemon, String line, String path)
      throws IOException {
    Process meshctl = meshctl(daemon, line).start();
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> daemon.requests().stream().anyMatch(r -> r.target().startsWith(path)));
    return meshctl;
  }

  /** Waits for a service whose only task does not start. */
  private static Process waiting(RecordedDaemon daemon) throws IOException {
    daemon.answer("GET /services/web", 200, ConvergenceTest.service("{\"Replicated\":{}}", ""));
    daemon.answer("POST /services/s1/update", 200, "{}");
    daemon.answer("GET /tasks", 200, "[]");
    daemon.answer("GET /nodes", 200, "[]");
    return started(daemon, "service update --force web", "/tasks");
  }

  @Test
  void terminationIsFailure() throws Exception {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      Process meshctl = waiting(daemon);
      meshctl.toHandle().destroy(); // Process.destroy would also close the pipes
      assertEquals(143, meshctl.waitFor());
    }
  }

  @Test
  void interruptLeavesOperationInBackground() throws Exception {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      Process meshctl = waiting(daemon);
      new ProcessBuilder("kill", "-INT", String.valueOf(meshctl.pid())).start().waitFor();
      List<String> lines = meshctl.inputReader().lines().toList();
      // Progress may follow while the process ends.
      int message = lines.indexOf("Operation continuing in background.");
      assertEquals(
          "Use `meshctl service ps web` to check progress.",
          lines.get(message + 1),
          lines.toString());
      assertEquals(0, meshctl.waitFor());
    }
  }

  @Test
  void interruptLeavesCaRotationInBackground() throws Exception {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer(
          "GET /swarm",
          200,
          """
          {"Version":{"Index":1},"Spec":{},"RootRotationInProgress":true,
           "TLSInfo":{"TrustRoot":"r","CertIssuerSubject":"s","CertIssuerPublicKey":"k"}}
          """);
      daemon.answer("POST /swarm/update", 200, "{}");
      daemon.answer("GET /nodes", 200, "[]");
      Process meshctl = started(daemon, "swarm ca --rotate", "/nodes");
      new ProcessBuilder("kill", "-INT", String.valueOf(meshctl.pid())).start().waitFor();
      List<String> lines = meshctl.inputReader().lines().toList();
      int message = lines.indexOf("Operation continuing in background.");
      assertTrue(message >= 0 && lines.get(message + 1).startsWith("Use `"), lines.toString());
      assertEquals(0, meshctl.waitFor());
    }
  }
}
