package io.meshd.daemon.tasks.process;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.RunningTask;
import io.meshd.daemon.tasks.runtime.ShutdownStop;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("root")
class ShutdownStopTest {
  private static final String LOOP = "; echo up; while :; do sleep 0.05; done";

  private final TaskNode node = new TaskNode();

  ShutdownStopTest() throws IOException {}

  @AfterEach
  void tearDown() throws IOException {
    node.close();
  }

  private Path folder(String id) {
    return node.scratch.folder().resolve("tasks").resolve(id);
  }

  private RunningTask start(DesiredTask task) throws IOException {
    String id = node.start(task);
    await().until(() -> node.output(id).contains("up"));
    return Objects.requireNonNull(RunningProcess.at(folder(id)));
  }

  private void assertInterrupted(RunningTask task, int exitCode) {
    TaskStatus status = node.awaitPhase(task.task().id(), Phase.FAILED);
    assertEquals("task: stopped by the node's shutdown", status.err());
    assertEquals(exitCode, status.exitCode());
  }

  @Test
  void stopSignalAndGracePeriodCountWithoutDaemonAndExitCodeZeroFails() throws Exception {
    ObjectNode spec =
        Json.MAPPER.valueToTree(TaskNode.task("sh", "-c", "trap 'exit 0' USR1" + LOOP));
    RunningTask polite =
        start(Json.MAPPER.treeToValue(spec.put("stopSignal", "SIGUSR1"), DesiredTask.class));
    RunningTask deaf =
        start(
            TaskNode.withGrace(
                TaskNode.task("sh", "-c", "trap '' TERM" + LOOP), Duration.ofMillis(200)));
    node.tasks.close();

    assertTrue(new ShutdownStop(List.of(polite, deaf)).run(false));

    node.restart();
    assertInterrupted(polite, 0);
    assertInterrupted(deaf, 137);
    assertNull(RunningProcess.at(folder(polite.task().id())));
  }

  @Test
  void abortKillsAndNextRunCanComplete(@TempDir Path directory) throws Exception {
    Path again = directory.resolve("again");
    DesiredTask job = TaskNode.task("sh", "-c", "[ ! -e $0 ] || exit 0" + LOOP, again.toString());
    RunningTask running = start(job);

    new ShutdownStop(List.of(running)).abort();
    assertInterrupted(running, 137);

    Files.createFile(again);
    node.tasks.reset(job.id());
    node.awaitPhase(node.start(job), Phase.COMPLETE);
  }
}
