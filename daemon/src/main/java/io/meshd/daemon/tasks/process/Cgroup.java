package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.linux.ControlGroups;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A task's control group (cgroup v2). It finds all processes that the task has started, even those
 * that left its session. Where it cannot be made, the task's network namespace is used.
 */
final class Cgroup {
  private static final Logger LOG = LoggerFactory.getLogger(Cgroup.class);
  private static final String PARENT = "meshd";
  private static final int MAKE_TRIES = 3;

  private final Path path;

  private Cgroup(Path path) {
    this.path = path;
  }

  /** The group of a task, which may not exist yet; null where none can be made. */
  static @Nullable Cgroup of(String taskId) throws IOException {
    Path root = ControlGroups.root();
    return root == null ? null : new Cgroup(root.resolve(PARENT).resolve(taskId));
  }

  Path path() {
    return path;
  }

  boolean exists() {
    return Files.isDirectory(path);
  }

  /** Makes the group; false where this system does not allow it. */
  boolean make() {
    for (int tries = 1; ; tries++) {
      try {
        Files.createDirectories(path);
        return true;
      } catch (IOException e) {
        // The parent may have been removed with another task's group at this moment.
        if (tries == MAKE_TRIES) {
          LOG.info("tasks run without cgroups: {}", e.toString());
          return false;
        }
      }
    }
  }

  /** Sends SIGKILL to all processes of the group. */
  void kill() throws IOException {
    Path kill = path.resolve("cgroup.kill");
    if (Files.exists(kill)) {
      Files.writeString(kill, "1");
      return;
    }
    for (long pid : processes()) { // before Linux 5.14
      ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
    }
  }

  List<Long> processes() throws IOException {
    try {
      return Files.readAllLines(path.resolve("cgroup.procs")).stream().map(Long::valueOf).toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  /** Removes the group, which must be empty, and the parent if this was its last group. */
  void remove() throws IOException {
    Files.deleteIfExists(path);
    Path parent = path.getParent();
    if (parent != null) {
      try {
        Files.deleteIfExists(parent);
      } catch (IOException e) {
        LOG.debug("the parent cgroup is still in use: {}", e.toString());
      }
    }
  }
}
