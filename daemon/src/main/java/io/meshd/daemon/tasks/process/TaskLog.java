package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * One stream of a task's output. The task appends to the file itself, so that no output is lost
 * while no daemon runs. For that reason the file cannot be rotated; its oldest part is cut out
 * instead. The offsets stay, the blocks are freed (fallocate(2), PUNCH_HOLE), and a small file
 * beside it says where the output now begins.
 */
final class TaskLog {
  /** The log may grow to twice this size before it is cut back to it. */
  static final long KEPT_BYTES = 10L << 20;

  private static final int LONGEST_LINE = 1 << 20;
  private static final int BLOCK = 64 << 10;

  private final Path file;
  private final LogTimes times;
  private final Path startFile;
  private final long kept;

  TaskLog(Path file, LogTimes times, long kept) {
    this.file = file;
    this.times = times;
    this.startFile = file.resolveSibling(file.getFileName() + ".start");
    this.kept = kept;
  }

  /** Notes when the task has written; true if it has since the last call. */
  boolean noteTime() throws IOException {
    return times.note();
  }

  /** Offset of the first byte that is left. */
  long start() throws IOException {
    long cut = lastCut();
    return cut == 0 || cut > Files.size(file) ? 0 : cut;
  }

  /**
   * Offset at which the log was last cut. It is beyond the log's end if the task has emptied the
   * log since.
   */
  private long lastCut() throws IOException {
    String start = OptionalTextFile.read(startFile);
    return start.isEmpty() ? 0 : Long.parseLong(start);
  }

  /** Cuts off the oldest output if there is too much; output written meanwhile is kept. */
  void trim() throws IOException {
    long size = Files.exists(file) ? Files.size(file) : 0;
    long before = lastCut();
    if (size < before) {
      Files.deleteIfExists(startFile);
      return;
    }
    if (size - before <= 2 * kept) {
      return;
    }
    long cut = lineStartAfter(size - kept);
    byte[] start = Long.toString(cut).getBytes(StandardCharsets.US_ASCII);
    try {
      DurableFiles.write(startFile, start);
    } catch (IOException _) {
      free(cut); // the disk may be full, perhaps because of this log
      DurableFiles.write(startFile, start);
    }
    free(cut);
  }

  /** Frees the blocks before an offset. */
  private void free(long cut) throws IOException {
    ToolRun run =
        ToolRun.run(
            List.of(
                ToolRun.find("fallocate"),
                "--punch-hole",
                "--offset",
                "0",
                "--length",
                Long.toString(cut),
                file.toString()),
            "");
    if (run.exit() != 0) {
      throw new IOException("cannot trim the log " + file + ": " + run.err().strip());
    }
  }

  /** Reads whole lines, from its position to the end of the file. */
  final class Reader implements AutoCloseable {
    private final RandomAccessFile in;
    private final boolean stderr;
    private final TaskLogs.Selection selection;
    private LogTimes.Notes notes = LogTimes.Notes.none();
    private final byte[] block = new byte[BLOCK];
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private long offset;

    Reader(boolean stderr, TaskLogs.Selection selection) throws IOException {
      this.in = new RandomAccessFile(file.toFile(), "r");
      this.stderr = stderr;
      this.selection = selection;
      int tail = selection.tail();
      try {
        this.offset = tail < 0 ? start() : lastLines(in, start(), tail);
      } catch (IOException e) {
        in.close();
        throw e;
      }
    }

    /** Passes on the new lines; with {@code end} also a last line without a line break. */
    boolean drain(TaskLogs.LogSink sink, boolean end) throws IOException {
      boolean any = false;
      long start = start();
      // The part that comes next was cut off, or the task has emptied its log.
      if (offset < start || offset > in.length()) {
        offset = start;
        line.reset();
        notes = LogTimes.Notes.none();
      }
      in.seek(offset);
      for (int count = in.read(block); count > 0; count = in.read(block)) {
        offset += count;
        any = true;
        take(sink, count);
      }
      if (end && line.size() > 0) {
        flush(sink, offset);
      }
      return any;
    }

    private void take(TaskLogs.LogSink sink, int count) throws IOException {
      long first = offset - count;
      int from = 0;
      for (int i = 0; i < count; i++) {
        if (block[i] == '\n') {
          line.write(block, from, i - from);
          flush(sink, first + i + 1);
          from = i + 1;
        }
      }
      line.write(block, from, count - from);
      if (line.size() >= LONGEST_LINE) {
        flush(sink, offset);
      }
    }

    /** {@code end}: where the line ends in the log. */
    private void flush(TaskLogs.LogSink sink, long end) throws IOException {
      Instant time = selection.needsTimes() ? time(end) : null;
      if (time == null || selection.includes(time)) {
        sink.line(
            new TaskLogs.Line(stderr, line.toByteArray(), selection.times() ? time : null, ""));
      }
      line.reset();
    }

    private Instant time(long end) throws IOException {
      if (!notes.reach(end)) {
        notes = times.from(end);
      }
      // Only a log that was emptied at this moment has no note for what was just read.
      return notes.reach(end) ? notes.time() : Instant.now();
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }

  private long lineStartAfter(long offset) throws IOException {
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      byte[] block = new byte[BLOCK];
      in.seek(offset);
      int count = in.read(block);
      for (int i = 0; i < count; i++) {
        if (block[i] == '\n') {
          return offset + i + 1;
        }
      }
      return offset;
    }
  }

  /** Finds the offset of the last {@code count} lines, reading backwards. */
  private static long lastLines(RandomAccessFile in, long start, int count) throws IOException {
    byte[] block = new byte[BLOCK];
    long end = in.length();
    if (count == 0) {
      return end;
    }
    int seen = 0;
    long to = end;
    while (to > start) {
      long from = Math.max(start, to - BLOCK);
      in.seek(from);
      in.readFully(block, 0, (int) (to - from));
      for (long at = to - 1; at >= from; at--) {
        // The last line break ends the last line; no other line follows it.
        if (block[(int) (at - from)] == '\n' && at != end - 1 && ++seen == count) {
          return at + 1;
        }
      }
      to = from;
    }
    return start;
  }
}
