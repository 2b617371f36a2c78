package io.meshd.daemon.tasks.runtime;

import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The output of this node's tasks. */
public interface TaskLogs {
  /** Whether this node has, or had, the task. */
  boolean knows(String taskId);

  /**
   * Passes on a task's output, and new output while the selection follows it; blocks.
   *
   * @throws IOException when the sink fails or the task is unknown
   */
  void logs(String taskId, Selection selection, LogSink sink)
      throws IOException, InterruptedException;

  /**
   * Which lines are wanted, and what of them.
   *
   * @param tail number of last lines to start with, negative for all; applied before the times
   * @param times whether lines come with their time
   * @param details whether lines come with what the container's log driver adds to them
   * @param since the earliest time of a line, or null
   * @param until the latest time of a line, or null; following ends then
   */
  record Selection(
      int tail,
      boolean follow,
      boolean times,
      boolean details,
      @Nullable Instant since,
      @Nullable Instant until) {

    /** All lines, without times. */
    public static final Selection ALL = new Selection(-1, false, false, false, null, null);

    public Selection withTail(int lines) {
      return new Selection(lines, follow, times, details, since, until);
    }

    public Selection withoutFollow() {
      return new Selection(tail, false, times, details, since, until);
    }

    /** Whether the time of a line matters, be it shown or not. */
    public boolean needsTimes() {
      return times || since != null || until != null;
    }

    /** The parameters {@code since} and {@code until} of a request, each after {@code &}. */
    public String timeQuery() {
      return parameter("since", since) + parameter("until", until);
    }

    private static String parameter(String name, @Nullable Instant time) {
      return time == null
          ? ""
          : "&%s=%d.%09d".formatted(name, time.getEpochSecond(), time.getNano());
    }

    public boolean includes(Instant time) {
      return (since == null || !time.isBefore(since)) && (until == null || !time.isAfter(until));
    }
  }

  /**
   * A line of output.
   *
   * @param text without its line break, in an array of its own
   * @param time when it was written; null unless asked for
   * @param details in Docker's form, {@code name=value,...}, percent-encoded; mostly empty
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Line(boolean stderr, byte[] text, @Nullable Instant time, String details) {}

  /** Receives each line. */
  @FunctionalInterface
  interface LogSink {
    void line(Line line) throws IOException;
  }
}
