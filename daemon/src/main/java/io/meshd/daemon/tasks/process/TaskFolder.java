package io.meshd.daemon.tasks.process;

import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.daemon.tasks.runtime.ProcessIdentity;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskSpecFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A task's folder. The daemon writes {@code task.json}. The shim writes {@code run}, {@code pid}
 * and {@code exit}, even without a daemon. The daemon may see one of these before it has its
 * content, so the shim makes an empty file after it, which wakes the daemon again: {@code started}
 * after {@code pid}, {@code ended} after {@code exit}. The task writes {@code stdout.log} and
 * {@code stderr.log}; when it did, the daemon notes in {@code times}.
 */
public record TaskFolder(Path path) {
  Path stdout() {
    return path.resolve("stdout.log");
  }

  Path stderr() {
    return path.resolve("stderr.log");
  }

  /**
   * The times of a log's lines. They are in a folder of their own, so that writing them does not
   * wake the watch on the logs.
   */
  Path times(Path log) {
    return path.resolve("times").resolve(log.getFileName());
  }

  /** Folder of the files that are mounted over the node's. */
  Path etc() {
    return path.resolve("etc");
  }

  /** Writes the shim's list of bind mounts: a line with the source, then one with the target. */
  void writeBindings(List<PayloadFolders.Binding> bindings) throws IOException {
    Path file = path.resolve("bindings");
    if (bindings.isEmpty()) {
      Files.deleteIfExists(file);
    } else {
      Files.write(
          file,
          bindings.stream().map(binding -> binding.source() + "\n" + binding.target()).toList());
    }
  }

  /** The shim's own output: why a task could not be started. */
  Path shimLog() {
    return path.resolve("shim.log");
  }

  /** The shim's output in one line. */
  String shimError() {
    try {
      String text = Files.readString(shimLog()).strip().replace('\n', ' ');
      return text.isEmpty() ? "the task's process did not start" : text;
    } catch (IOException e) {
      return "the task's process did not start";
    }
  }

  /** Whether a shim has started, or may have; no other one starts after that. */
  boolean begun() {
    return !Files.notExists(path.resolve("run"));
  }

  public @Nullable StoredTask read() throws IOException {
    return DurableFiles.read(path.resolve("task.json"), StoredTask.class);
  }

  /** Moves a corrupt task.json out of this directory. */
  void setAside() throws IOException {
    DurableFiles.setAside(path.resolve("task.json"), path);
  }

  public void write(StoredTask task) throws IOException {
    DurableFiles.write(path.resolve("task.json"), Json.bytes(TaskSpecFiles.outline(task)));
  }

  /** The task's first process, or null before it has started. */
  @Nullable ProcessIdentity process() throws IOException {
    String[] words = words("pid");
    return words.length < 3
        ? null
        : new ProcessIdentity(Integer.parseInt(words[0]), words[1], words[2]);
  }

  /** The exit code, or null before the task has ended. */
  @Nullable Integer exit() throws IOException {
    String[] words = words("exit");
    return words.length < 1 ? null : Integer.valueOf(words[0]);
  }

  /** Records that the machine's shutdown stops this run. */
  void markInterrupted() throws IOException {
    DurableFiles.write(path.resolve("interrupted"), new byte[0]);
  }

  boolean interrupted() {
    return Files.exists(path.resolve("interrupted"));
  }

  /** Lets another shim start, after the first has ended; the logs continue. */
  void clear() throws IOException {
    for (String file : List.of("run", "pid", "started", "exit", "ended", "interrupted")) {
      Files.deleteIfExists(path.resolve(file));
    }
  }

  void delete() throws IOException {
    DurableFiles.deleteFolder(path);
  }

  private String[] words(String file) throws IOException {
    String text = OptionalTextFile.read(path.resolve(file));
    // The shim does not sync its files, so a power loss can leave anything in them.
    return text.isEmpty() || !text.matches("\\d{1,9}( \\p{Print}*)?")
        ? new String[0]
        : text.split(" ", -1);
  }
}
