package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.dataplane.sys.Pty;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs commands of {@code exec} in a task's namespaces and cgroup, in their own sessions. */
final class TaskExec {
  private static final String REFUSED =
      "OCI runtime exec failed: exec failed: unable to start container process: ";

  private final Path shim;

  TaskExec(Path shim) {
    this.shim = shim;
  }

  /**
   * @param netns the task's network namespace
   * @param pid the task's first process, by which its other namespaces are found
   */
  ExecProcess start(
      DesiredTask task,
      Path netns,
      int pid,
      @Nullable Path cgroup,
      List<String> command,
      List<String> env,
      @Nullable String workingDir,
      @Nullable TerminalSize terminal)
      throws IOException {
    RunAs user = RunAs.forTask(task);
    List<String> variables = new ArrayList<>();
    if (terminal != null) {
      variables.add("TERM=xterm");
    }
    variables.addAll(env);
    TaskEnvironment environment = TaskEnvironment.of(task, user.home(), variables);
    String directory = workingDir == null || workingDir.isEmpty() ? task.directory() : workingDir;
    String folder = directory == null || directory.isEmpty() ? "/" : directory;
    try {
      CommandCheck.check(command, environment.list(), folder);
    } catch (IOException e) {
      throw new IOException(REFUSED + e.getMessage() + ": unknown", e);
    }
    Pty pty = terminal == null ? null : Pty.open();
    try {
      if (pty != null && terminal != null) {
        pty.resize(terminal.rows(), terminal.columns());
      }
      List<String> commandLine = new ArrayList<>();
      commandLine.addAll(
          List.of(
              ToolRun.find("nsenter"),
              "--net=" + netns,
              "--uts=/proc/" + pid + "/ns/uts",
              "--mount=/proc/" + pid + "/ns/mnt",
              "--"));
      commandLine.addAll(
          List.of(
              // Resets signals that the daemon ignores, as it does after a start by nohup.
              ToolRun.find("env"),
              "--default-signal",
              ToolRun.find("setsid"),
              "/bin/sh",
              shim.toString(),
              "exec"));
      commandLine.add(cgroup == null ? "-" : cgroup.toString());
      commandLine.add(folder);
      commandLine.add(pty == null ? "-" : pty.slave().toString());
      commandLine.add(Integer.toString(user.uid()));
      commandLine.addAll(environment.prefix());
      commandLine.addAll(user.prefix());
      commandLine.addAll(command);
      ProcessBuilder builder = new ProcessBuilder(commandLine);
      environment.into(builder);
      if (pty == null) {
        return startWithPipes(builder);
      }
      builder.redirectInput(Path.of("/dev/null").toFile());
      builder.redirectOutput(ProcessBuilder.Redirect.DISCARD);
      builder.redirectError(ProcessBuilder.Redirect.DISCARD);
      return new ExecProcess(builder.start(), pty);
    } catch (IOException | RuntimeException e) {
      if (pty != null) {
        pty.close();
      }
      throw e;
    }
  }

  private static ExecProcess startWithPipes(ProcessBuilder builder) throws IOException {
    try (ExecOutput.Pipe out = ExecOutput.Pipe.open();
        ExecOutput.Pipe err = ExecOutput.Pipe.open()) {
      Process process = builder.redirectOutput(out.file()).redirectError(err.file()).start();
      return new ExecProcess(process, out.reader(process), err.reader(process));
    }
  }

  record TerminalSize(int columns, int rows) {}
}
