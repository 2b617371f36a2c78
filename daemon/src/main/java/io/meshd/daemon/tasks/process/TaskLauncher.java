package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.daemon.tasks.runtime.StoredTask;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Starts process tasks. The shim is each task's parent, so that tasks outlive the daemon. */
final class TaskLauncher {
  private final Path shim;
  private final TaskFiles files;
  private final PayloadFolders payloads;

  /**
   * @param folder where the shim is written; a running shim keeps the text it was started with
   * @param subnets the bridges', whose gateways answer DNS for tasks without a network
   * @param payloads writes the tasks' secrets and configs
   */
  TaskLauncher(Path folder, NodeBridges.Subnets subnets, PayloadFolders payloads)
      throws IOException {
    this.payloads = payloads;
    shim = folder.resolve("shim.sh").toAbsolutePath();
    try (InputStream in = TaskLauncher.class.getResourceAsStream("shim.sh")) {
      byte[] text = Objects.requireNonNull(in, "shim.sh").readAllBytes();
      // Written only if it differs: a full disk must not end the daemon's start.
      if (!Files.exists(shim) || !Arrays.equals(text, Files.readAllBytes(shim))) {
        DurableFiles.write(shim, text);
      }
    }
    files = new TaskFiles(subnets);
  }

  Path shim() {
    return shim;
  }

  TaskFiles files() {
    return files;
  }

  PayloadFolders payloads() {
    return payloads;
  }

  /**
   * Starts a task and returns at once; the shim reports through the task's folder.
   *
   * @return the shim's process ID
   * @throws IOException in Docker's words when the command cannot be started
   */
  int launch(StoredTask stored, TaskFolder folder, Path netns, @Nullable Path cgroup)
      throws IOException {
    DesiredTask task = stored.task();
    RunAs user = RunAs.forTask(task);
    TaskEnvironment environment = TaskEnvironment.of(task, user.home(), List.of());
    String asked = task.directory();
    String directory = asked == null || asked.isEmpty() ? "/" : asked;
    CommandCheck.check(task.command(), environment.list(), directory);
    for (Path log : List.of(folder.stdout(), folder.stderr())) {
      if (!Files.exists(log)) {
        Files.createFile(log);
      }
      // The task needs to own the file to open /dev/stdout again. A needless change of the owner
      // would look like output to the watch on the folder.
      if (!Files.getAttribute(log, "unix:uid").equals(user.uid())) {
        Files.setAttribute(log, "unix:uid", user.uid());
      }
    }
    files.write(task, folder.etc());
    if (!task.onHostNetwork()) {
      EmbeddedDns.redirect(stored, files.nameservers(task), netns);
    }
    folder.writeBindings(payloads.writeShared(task.id()));
    List<String> command = new ArrayList<>();
    command.add("/bin/sh");
    command.add(shim.toString());
    command.add("run");
    command.add(folder.path().toAbsolutePath().toString());
    command.add(cgroup == null ? "-" : cgroup.toString());
    command.add(TaskEnvironment.hostname(task));
    command.add(directory);
    command.addAll(environment.prefix());
    command.addAll(user.prefix());
    command.addAll(task.command());
    return TaskNamespaces.start(
        netns, folder.etc().toAbsolutePath(), environment.portable(), command);
  }
}
