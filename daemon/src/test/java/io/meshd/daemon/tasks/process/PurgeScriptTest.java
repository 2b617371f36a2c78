package io.meshd.daemon.tasks.process;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The functions of the package's postrm that stop tasks, after meshd itself has been removed. */
@Timeout(300)
@Tag("root")
class PurgeScriptTest {
  /** Takes some time for its exit. */
  private static final String POLITE =
      "trap 'sleep 0.3; exit 3' %s; echo up; while :; do sleep 0.1; done";

  private TaskNode node;

  @BeforeEach
  void setUp() throws IOException {
    node = new TaskNode();
  }

  @AfterEach
  void tearDown() throws IOException {
    node.close();
  }

  @Test
  void tasksGetTheirStopSignalAndGracePeriod() throws Exception {
    String polite = start(TaskNode.withSignal(shell(POLITE.formatted("USR1")), "sigUsr1"));
    String stubborn =
        start(
            TaskNode.withGrace(
                shell("trap '' TERM; echo up; exec sleep 1000"), Duration.ofMillis(500)));

    stopProcesses(node.scratch.folder().resolve("tasks").toString());

    assertEquals(3, node.awaitPhase(polite, Phase.FAILED).exitCode());
    assertEquals(137, node.awaitPhase(stubborn, Phase.FAILED).exitCode());
  }

  @Test
  void findsTaskOfAnotherDataDirByItsCgroup() throws Exception {
    String id = start(shell(POLITE.formatted("TERM")));
    Cgroup cgroup = Cgroup.of(id);
    assumeTrue(cgroup != null && cgroup.exists(), "needs cgroup v2");

    stopProcesses(
        "/nonexistent", Objects.requireNonNull(cgroup).path().toString(), "/nonexistent/*");

    assertEquals(3, node.awaitPhase(id, Phase.FAILED).exitCode());
  }

  private static DesiredTask shell(String script) {
    return TaskNode.task("sh", "-c", script);
  }

  private String start(DesiredTask task) throws IOException {
    String id = node.start(task);
    await().atMost(Duration.ofMinutes(1)).until(() -> node.output(id).contains("up"));
    return id;
  }

  private static void stopProcesses(String... arguments) throws Exception {
    String postrm = Files.readString(Path.of("package/debian/postrm"));
    String functions = postrm.substring(0, postrm.indexOf("if [ \"$1\" = remove ]"));
    List<String> command =
        new ArrayList<>(List.of("sh", "-c", functions + "stop_processes \"$@\"", "sh"));
    command.addAll(List.of(arguments));
    Process script = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, script.waitFor(), said);
    assertEquals("", said.replaceAll("meshd: stopping task .*\n", ""));
  }
}
