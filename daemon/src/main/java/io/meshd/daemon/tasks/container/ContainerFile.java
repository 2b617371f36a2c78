package io.meshd.daemon.tasks.container;

import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskSpecFiles;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.dataplane.sys.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The file that keeps a container task on disk, one for each task. */
record ContainerFile(Path path) {
  private static final String END = ".json";

  static ContainerFile of(Path folder, String taskId) {
    return new ContainerFile(folder.resolve(taskId + END));
  }

  static List<ContainerFile> all(Path folder) throws IOException {
    PrivateFiles.directory(folder);
    List<ContainerFile> all = new ArrayList<>();
    try (Stream<Path> files = Files.list(folder)) {
      files.filter(ContainerFile::isTask).map(ContainerFile::new).forEach(all::add);
    }
    return all;
  }

  static boolean isTask(Path file) {
    return file.toString().endsWith(END);
  }

  String taskId() {
    String name = String.valueOf(path.getFileName());
    return name.substring(0, name.length() - END.length());
  }

  StoredTask read() throws IOException {
    StoredTask stored = DurableFiles.read(path, StoredTask.class);
    if (stored == null) {
      throw new NoSuchFileException(path.toString());
    }
    return stored;
  }

  void write(StoredTask task) throws IOException {
    if (task.phase() == TaskStatus.Phase.ACCEPTED) {
      clearInterrupted(); // of an earlier run
    }
    DurableFiles.write(path, Json.bytes(TaskSpecFiles.outline(task)));
  }

  /** Records that the machine's shutdown stops this run. */
  void markInterrupted() throws IOException {
    DurableFiles.write(mark(), new byte[0]);
  }

  boolean interrupted() {
    return Files.exists(mark());
  }

  void clearInterrupted() throws IOException {
    DurableFiles.delete(mark());
  }

  private Path mark() {
    return path.resolveSibling(path.getFileName() + ".interrupted");
  }

  void delete() throws IOException {
    clearInterrupted();
    DurableFiles.delete(path);
  }
}
