package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.disk.DiskThreads;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The logs of a process task: one of its standard output, one of its standard error. */
final class TaskOutput {
  private static final long FOLLOW_MILLIS = 100;

  /** The logs of all tasks are looked at in the same moment; one disk thread is enough. */
  private static final Object NOTING = new Object();

  private final Path stderrFile;
  private final TaskLog stdout;
  private final TaskLog stderr;

  /** Whether the task has written since the last {@link #trim}. */
  private volatile boolean grown;

  TaskOutput(TaskFolder folder) {
    stderrFile = folder.stderr();
    stdout = log(folder, folder.stdout());
    stderr = log(folder, folder.stderr());
  }

  private static TaskLog log(TaskFolder folder, Path file) {
    return new TaskLog(
        file, new LogTimes(file, folder.times(file), LogTimes.MOST_NOTES), TaskLog.KEPT_BYTES);
  }

  boolean hasGrown() {
    return grown;
  }

  void trim() throws IOException {
    grown = false;
    DiskThreads.run(
        () -> {
          stdout.trim();
          stderr.trim();
        });
  }

  /** Notes when the task has written; true if it has since the last call. */
  boolean noteTimes() throws IOException {
    synchronized (NOTING) {
      return DiskThreads.call(this::noteBoth);
    }
  }

  private boolean noteBoth() throws IOException {
    boolean any = stdout.noteTime();
    any |= stderr.noteTime();
    grown |= any;
    return any;
  }

  /** Passes on the lines as {@link TaskLogs#logs} says; {@code ended}: no more will come. */
  void read(TaskLogs.Selection selection, TaskLogs.LogSink sink, BooleanSupplier ended)
      throws IOException, InterruptedException {
    List<TaskLog.Reader> readers = new ArrayList<>();
    try {
      for (; ; ) {
        boolean last = !selection.follow() || ended.getAsBoolean() || isOver(selection.until());
        if (readers.isEmpty() && Files.exists(stderrFile)) {
          readers.add(stdout.new Reader(false, selection));
          readers.add(stderr.new Reader(true, selection));
        }
        boolean any = false;
        for (TaskLog.Reader reader : readers) {
          any |= reader.drain(sink, last);
        }
        if (last) {
          return;
        }
        if (!any) {
          Thread.sleep(FOLLOW_MILLIS);
        }
      }
    } finally {
      for (TaskLog.Reader reader : readers) {
        reader.close();
      }
    }
  }

  private static boolean isOver(@Nullable Instant until) {
    return until != null && Instant.now().isAfter(until);
  }
}
