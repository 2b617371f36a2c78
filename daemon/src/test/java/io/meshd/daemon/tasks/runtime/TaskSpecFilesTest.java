package io.meshd.daemon.tasks.runtime;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.tasks.process.TaskFolder;
import io.meshd.daemon.tasks.process.TaskNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("root")
final class TaskSpecFilesTest {
  private static final StoredTask ACCEPTED =
      StoredTask.accepted(
          TaskNode.task("t1", List.of("PASSWORD=hush"), List.of(), null, "serve", "hush"), null);

  @TempDir Path directory;

  private TaskSpecFiles specs() {
    return new TaskSpecFiles(directory.resolve("run"));
  }

  private StoredTask load() throws IOException {
    TaskFolder disk = new TaskFolder(directory);
    return specs().restore(requireNonNull(disk.read()), disk::write);
  }

  private boolean isOnDisk() throws IOException {
    return Files.readString(directory.resolve("task.json")).contains("hush");
  }

  @Test
  void specOutlivesTheDaemonWithoutBeingOnDisk() throws IOException {
    specs().keep(ACCEPTED.task());
    new TaskFolder(directory).write(ACCEPTED);
    assertFalse(isOnDisk());
    assertEquals(ACCEPTED, load());
  }

  @Test
  void taskThatHadNotStartedFailsAfterReboot() throws IOException {
    new TaskFolder(directory).write(ACCEPTED);
    assertTrue(TaskSpecFiles.isOutline(load().task()));
    assertEquals(TaskStatus.Phase.FAILED, load().phase());
    assertEquals("the node rebooted before the task started", load().err());
  }

  @Test
  void specInFileOfOlderVersionMovesToMemory() throws IOException {
    DurableFiles.write(directory.resolve("task.json"), Json.bytes(ACCEPTED));
    assertEquals(ACCEPTED, load());
    assertFalse(isOnDisk());
    assertEquals(ACCEPTED, load());
  }
}
