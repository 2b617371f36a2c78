package io.meshd.daemon.tasks.runtime;

import io.meshd.api.Json;
import io.meshd.api.SpecOutline;
import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the commands, environments and container settings of this node's tasks in memory, where
 * they survive a restart of the daemon and no reboot. A task's file on disk has only its {@link
 * #outline}, from which it cannot be started.
 */
public final class TaskSpecFiles {
  private static final Logger LOG = LoggerFactory.getLogger(TaskSpecFiles.class);

  private final Path directory;

  /** Writes a task's file on disk. */
  @FunctionalInterface
  public interface Writer {
    void write(StoredTask task) throws IOException;
  }

  /** {@code directory}: on a file system in memory. */
  TaskSpecFiles(Path directory) {
    this.directory = directory;
  }

  /** To be called before the task's file on disk is first written. */
  public void keep(DesiredTask task) throws IOException {
    DurableFiles.write(file(task.id()), Json.bytes(task));
  }

  /** The task, if this node accepted it since the machine booted, so that it may be running. */
  public @Nullable DesiredTask find(String taskId) throws IOException {
    return DurableFiles.read(file(taskId), DesiredTask.class);
  }

  public void remove(String taskId) throws IOException {
    Files.deleteIfExists(file(taskId));
  }

  /**
   * Completes a task that was read from disk. After a reboot it stays an outline, and fails if it
   * had not started. The file of an older version has the whole task, which moves to memory.
   */
  public StoredTask restore(StoredTask stored, Writer disk) throws IOException {
    DesiredTask task = stored.task();
    if (!isOutline(task)) {
      try {
        keep(task);
        disk.write(stored);
      } catch (IOException e) {
        LOG.warn("task {}: cannot remove its spec from disk: {}", task.id(), e.toString());
      }
      return stored;
    }
    DesiredTask whole = DurableFiles.readOrSetAside(file(task.id()), DesiredTask.class);
    if (whole != null) {
      return stored.withTask(whole);
    }
    return stored.phase().terminal() || stored.startedAt() != null
        ? stored
        : stored.to(
            TaskStatus.Phase.FAILED, stored.message(), "the node rebooted before the task started");
  }

  /** Whether only the outline of the task is known. */
  public static boolean isOutline(DesiredTask task) {
    return task.equals(outline(task));
  }

  /** The task as it is written to disk. */
  public static StoredTask outline(StoredTask stored) {
    return stored.withTask(outline(stored.task()));
  }

  private static DesiredTask outline(DesiredTask task) {
    DesiredContainer container = task.container();
    return new DesiredTask(
        task.id(),
        task.name(),
        task.serviceId(),
        task.serviceName(),
        /* command= */ List.of(),
        /* env= */ List.of(),
        /* directory= */ null,
        /* user= */ null,
        task.hostname(),
        task.stopSignal(),
        task.stopGraceNanos(),
        task.generation(),
        task.networks(),
        task.hostPorts(),
        task.awaitedPorts(),
        task.names(),
        container == null
            ? null
            : new DesiredContainer(
                SpecOutline.of(container.spec()), Map.of(), container.networks()),
        task.datagramPorts(),
        task.hostNetwork(),
        task.restrictedEgress());
  }

  private Path file(String taskId) {
    // Up to 0.8, the file of a task with allow-to has this name.
    Path restricted = directory.resolve(taskId + ".restricted.json");
    return Files.exists(restricted) ? restricted : directory.resolve(taskId + ".json");
  }
}
