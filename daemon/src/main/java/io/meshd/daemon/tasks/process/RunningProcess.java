package io.meshd.daemon.tasks.process;

import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.ProcessIdentity;
import io.meshd.daemon.tasks.runtime.RunningTask;
import io.meshd.daemon.tasks.runtime.StoredTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A running process task, found without the daemon. */
public record RunningProcess(TaskFolder folder, DesiredTask task, ProcessIdentity process)
    implements RunningTask {
  private static final int EXIT_CODE_POLLS = 100;

  /** {@code path}: an entry of the tasks' directory. Null unless it is a task that runs. */
  public static @Nullable RunningTask at(Path path) throws IOException {
    TaskFolder folder = new TaskFolder(path);
    StoredTask stored = Files.isDirectory(path) ? folder.read() : null;
    ProcessIdentity process = stored == null ? null : folder.process();
    return stored != null && process != null && process.alive()
        ? new RunningProcess(folder, stored.task(), process)
        : null;
  }

  @Override
  public void markInterrupted() throws IOException {
    folder.markInterrupted();
  }

  @Override
  public void killRemaining() throws IOException, InterruptedException {
    // The shim is in the task's cgroup too, and has to write the exit code first.
    for (int i = 0; i < EXIT_CODE_POLLS && folder.exit() == null; i++) {
      Thread.sleep(10);
    }
    Cgroup cgroup = Cgroup.of(task.id());
    try {
      if (cgroup != null) {
        cgroup.kill();
      }
    } catch (IOException e) {
      if (cgroup != null && cgroup.exists()) { // otherwise the daemon has just removed it
        throw e;
      }
    }
  }
}
