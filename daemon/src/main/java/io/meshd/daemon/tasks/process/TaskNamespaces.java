package io.meshd.daemon.tasks.process;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.Spawn;
import io.meshd.dataplane.sys.ThreadShortage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Gives process tasks their mounts and UTS namespace. A thread enters the namespaces, makes the
 * mounts and ends there. That costs a fraction of what nsenter(1), unshare(1) and mount(8) take to
 * start.
 */
final class TaskNamespaces {
  private TaskNamespaces() {}

  /**
   * Starts a program in new mount and UTS namespaces, and in a session of its own. Its standard
   * input, output and error are /dev/null.
   *
   * @param netns its network namespace
   * @param etc the files that it sees instead of the node's, see {@link TaskFiles#bind}
   * @param environment NAME=VALUE
   * @param command the path of the program, then its arguments
   * @return its process ID, for {@link #reap}
   */
  static int start(Path netns, Path etc, List<String> environment, List<String> command)
      throws IOException {
    return Netns.callIo(
        netns,
        () -> {
          Errno.check(
              Libc.unshare(Libc.CLONE_NEWNS | Libc.CLONE_NEWUTS),
              "cannot create the task's namespaces");
          // Mounts of the node still come into the task, none of the task's goes out of it.
          Errno.check(
              Libc.mount("none", "/", Libc.MS_REC | Libc.MS_SLAVE),
              "cannot separate the task's mounts from the node's");
          TaskFiles.bind(etc);
          return Errno.check(
              Spawn.child(new int[0], environment, command), "cannot start " + command.getFirst());
        });
  }

  /**
   * Waits on another thread for the end of a program of {@link #start}: until then it stays as a
   * zombie. To be called when that end is near, as a waiting thread takes 100 KB.
   */
  static void reap(int process) {
    ThreadShortage.runEventually("task-reaper", () -> Libc.waitpid(process));
  }

  /** Binds the files of a running task again, see {@link TaskFiles#bind}. */
  static void bindAgain(int pid, Path etc) throws IOException {
    Netns.callIo(
        null,
        () -> {
          Errno.check(
              Libc.unshare(Libc.CLONE_FS), "cannot unshare the file system attributes (CLONE_FS)");
          String file = "/proc/" + pid + "/ns/mnt";
          int mounts =
              Errno.check(Libc.open(file, Libc.O_RDONLY | Libc.O_CLOEXEC), "cannot open " + file);
          int entered = Libc.setns(mounts, Libc.CLONE_NEWNS);
          Libc.close(mounts);
          Errno.check(entered, "cannot enter " + file);
          TaskFiles.bind(etc);
          return entered;
        });
  }
}
