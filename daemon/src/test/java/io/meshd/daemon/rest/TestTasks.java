package io.meshd.daemon.rest;

import io.meshd.daemon.tasks.process.ExecProcess;
import io.meshd.daemon.tasks.process.LocalTasks;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The process tasks of this node, with their logs. */
public final class TestTasks implements LocalTasks {
  private final List<LocalTask> all = new ArrayList<>();
  private final Map<String, List<String>> logs = new LinkedHashMap<>();

  /** The threads that opened logs, by task ID. */
  public final Map<String, Thread> readers = new ConcurrentHashMap<>();

  /** Adds a running task of service web with these log lines. */
  public void run(String id, int slot, String... lines) {
    add(id, slot, null);
    logs.put(id, List.of(lines));
  }

  /** Adds a task of service web, which has ended if it has an exit code. */
  public void add(String id, int slot, @Nullable Integer exitCode) {
    all.add(
        new LocalTask(
            id,
            "web." + slot + "." + id,
            "",
            "web",
            "serve",
            exitCode == null ? "running" : "exited",
            exitCode == null ? 812 : 0,
            exitCode,
            Instant.EPOCH,
            Instant.EPOCH,
            null,
            List.of(),
            List.of()));
  }

  @Override
  public List<LocalTask> list() {
    return List.copyOf(all);
  }

  @Override
  public boolean knows(String taskId) {
    return logs.containsKey(taskId);
  }

  @Override
  public void logs(String taskId, Selection selection, LogSink sink) throws IOException {
    readers.put(taskId, Thread.currentThread());
    for (String line : logs.getOrDefault(taskId, List.of())) {
      sink.line(
          new Line(
              false,
              line.getBytes(StandardCharsets.UTF_8),
              selection.times() ? Instant.EPOCH : null,
              ""));
    }
  }

  @Override
  public ExecProcess exec(
      String taskId,
      List<String> command,
      List<String> env,
      @Nullable String workingDir,
      boolean tty,
      int columns,
      int rows) {
    throw new UnsupportedOperationException("exec is not supported in this test");
  }
}
