package io.meshd.daemon.tasks.process;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("root")
class TaskExecTest {
  private TaskNode node;
  private String id;

  @BeforeEach
  void setUp() throws Exception {
    node = new TaskNode();
    id = node.start(TaskNode.task("sleep", "1000"));
    node.awaitPhase(id, Phase.RUNNING);
  }

  @AfterEach
  void tearDown() throws Exception {
    node.close();
  }

  @Test
  void commandRunsInNamespacesOfTask() throws Exception {
    var exec =
        node.tasks.exec(
            id,
            List.of(
                "sh", "-c", "hostname; ip -o -4 address; echo $A; pwd; cat; echo bad >&2; exit 4"),
            List.of("A=b"),
            "/tmp",
            false,
            0,
            0);
    try (var in = exec.stdin()) {
      in.write("typed\n".getBytes(StandardCharsets.UTF_8));
    }
    String out = new String(exec.stdout().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals("bad\n", new String(exec.stderr().readAllBytes(), StandardCharsets.UTF_8));
    assertEquals(4, exec.waitFor());
    assertTrue(out.startsWith(id.substring(0, 12) + "\n"), out);
    assertTrue(out.contains("172.17.0.2/16"), out);
    assertTrue(out.endsWith("b\n/tmp\ntyped\n"), out);
  }

  @Test
  void terminalHasRequestedSize() throws Exception {
    var exec =
        node.tasks.exec(
            id,
            List.of("sh", "-c", "stty size; tty; echo $TERM; read line; stty size; exit 9"),
            List.of(),
            null,
            true,
            100,
            40);
    try (var out =
        new BufferedReader(new InputStreamReader(exec.stdout(), StandardCharsets.UTF_8))) {
      assertEquals("40 100", out.readLine());
      assertTrue(out.readLine().startsWith("/dev/pts/"));
      assertEquals("xterm", out.readLine());
      exec.resize(120, 50);
      exec.stdin().write("go\n".getBytes(StandardCharsets.UTF_8));
      exec.stdin().flush();
      assertEquals("go", out.readLine());
      assertEquals("50 120", out.readLine());
      assertEquals(null, out.readLine());
    }
    assertEquals(9, exec.waitFor());
  }

  @Test
  void controlCInterruptsCommand() throws Exception {
    // With exec, because dash loses an interrupt that comes while it forks.
    var exec =
        node.tasks.exec(
            id, List.of("sh", "-c", "echo up; exec sleep 1000"), List.of(), null, true, 80, 24);
    var out = new BufferedReader(new InputStreamReader(exec.stdout(), StandardCharsets.UTF_8));
    assertEquals("up", out.readLine());
    exec.stdin().write(3);
    assertEquals(130, exec.waitFor());
  }

  @Test
  void terminalClosesDespiteBackgroundProcess() throws Exception {
    var exec =
        node.tasks.exec(
            id,
            List.of("sh", "-c", "setsid sleep 1000 & echo done"),
            List.of(),
            null,
            true,
            80,
            24);
    String out = new String(exec.stdout().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals("done\r\n", out);
    assertEquals(0, exec.waitFor());
  }

  @Test
  void terminalClosesDespiteBackgroundOutput(@TempDir Path folder) throws Exception {
    String script =
        "setsid sh -c ': >$0; while :; do echo more; sleep 0.1; done' $0 &"
            + " until [ -e $0 ]; do sleep 0.05; done; echo done";
    var exec =
        node.tasks.exec(
            id,
            List.of("sh", "-c", script, folder.resolve("up").toString()),
            List.of(),
            null,
            true,
            80,
            24);
    String out = new String(exec.stdout().readAllBytes(), StandardCharsets.UTF_8);
    assertTrue(out.contains("done\r\n"), out);
    assertEquals(0, exec.waitFor());
  }

  @Test
  void outputEndsWithCommandDespiteBackgroundProcess(@TempDir Path folder) throws Exception {
    Path go = folder.resolve("go");
    Path wrote = folder.resolve("wrote");
    String script =
        "(until [ -e $0 ]; do sleep 0.05; done; echo late; : >$1) &"
            + " head -c 200000 /dev/zero; echo bad >&2; exit 3";
    var exec =
        node.tasks.exec(
            id,
            List.of("sh", "-c", script, go.toString(), wrote.toString()),
            List.of(),
            null,
            false,
            0,
            0);
    assertEquals(200_000, exec.stdout().readAllBytes().length);
    assertEquals("bad\n", new String(exec.stderr().readAllBytes(), StandardCharsets.UTF_8));
    assertEquals(3, exec.waitFor());
    // The background process is not ended by its next line.
    Files.createFile(go);
    await().atMost(Duration.ofSeconds(60)).until(() -> Files.exists(wrote));
  }

  @Test
  void userOfTaskOpensStreamsByName() throws Exception {
    String other =
        node.start(TaskNode.task(TaskNode.id(), List.of(), List.of(), "nobody", "sleep", "1000"));
    node.awaitPhase(other, Phase.RUNNING);
    var exec =
        node.tasks.exec(
            other,
            List.of("sh", "-c", "cat /dev/stdin; echo bad >/dev/stderr"),
            List.of(),
            null,
            false,
            0,
            0);
    try (var in = exec.stdin()) {
      in.write("typed\n".getBytes(StandardCharsets.UTF_8));
    }
    assertEquals("typed\n", new String(exec.stdout().readAllBytes(), StandardCharsets.UTF_8));
    assertEquals("bad\n", new String(exec.stderr().readAllBytes(), StandardCharsets.UTF_8));
    var terminal =
        node.tasks.exec(
            other, List.of("sh", "-c", "echo up >/dev/stderr"), List.of(), null, true, 80, 24);
    assertEquals("up\r\n", new String(terminal.stdout().readAllBytes(), StandardCharsets.UTF_8));
  }

  @Test
  void errorsAreDockers() throws Exception {
    IOException missing =
        assertThrows(
            IOException.class,
            () -> node.tasks.exec(id, List.of("nosuch"), List.of(), null, false, 0, 0));
    assertEquals(
        "OCI runtime exec failed: exec failed: unable to start container process: exec:"
            + " \"nosuch\": executable file not found in $PATH: unknown",
        missing.getMessage());
    node.tasks.stop(id);
    node.awaitPhase(id, Phase.SHUTDOWN);
    IOException stopped =
        assertThrows(
            IOException.class,
            () -> node.tasks.exec(id, List.of("true"), List.of(), null, false, 0, 0));
    assertEquals("container " + id + " is not running", stopped.getMessage());
  }

  /** Uses a positive value, because a negative one needs CAP_SYS_RESOURCE. */
  @Test
  void tasksAndCommandsDoNotInheritOomScore() throws Exception {
    Path score = Path.of("/proc/self/oom_score_adj");
    String before = Files.readString(score);
    try {
      Files.writeString(score, "0");
    } catch (IOException _) {
      Assumptions.abort("this process may not lower its OOM score to 0");
    }
    Files.writeString(score, "7");
    try {
      String task = node.start(TaskNode.task("cat", score.toString()));
      node.awaitPhase(task, Phase.COMPLETE);
      assertEquals(List.of("0"), node.output(task));
      var exec =
          node.tasks.exec(
              id, List.of("grep", "-qx", "0", score.toString()), List.of(), null, false, 0, 0);
      assertEquals(0, exec.waitFor());
    } finally {
      Files.writeString(score, before);
    }
  }
}
