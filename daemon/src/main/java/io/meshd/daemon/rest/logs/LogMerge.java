package io.meshd.daemon.rest.logs;

import io.meshd.daemon.cluster.control.FanIn;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.LineTimes;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Merges the logs of several tasks into one response, one frame per line. */
public final class LogMerge {
  private static final Logger LOG = LoggerFactory.getLogger(LogMerge.class);

  private final LogRequest request;
  private final OutputStream out;
  private final boolean terminal;
  private final ReentrantLock writing = new ReentrantLock();
  private final FanIn fanIn = new FanIn();

  /** Why logs are missing, each reason once. */
  private final Set<String> missing = new ConcurrentSkipListSet<>();

  /** IDs of the tasks whose logs are being copied. */
  private final Set<String> open = new ConcurrentSkipListSet<>();

  private final Set<String> warned = new ConcurrentSkipListSet<>();

  private volatile boolean endless;

  /** Copies a log into a sink until it ends. */
  @FunctionalInterface
  interface Source {
    void copyTo(TaskLogs.LogSink sink) throws IOException, InterruptedException;
  }

  /** {@code terminal}: the tasks have a terminal, whose output is sent without frames. */
  LogMerge(LogRequest request, OutputStream out, boolean terminal) {
    this.request = request;
    this.out = out;
    this.terminal = terminal;
  }

  void add(TaskRecord task, Source source) {
    Context context = context(task);
    open.add(task.id());
    fanIn.add(
        "log-" + task.name(),
        () -> {
          try {
            source.copyTo(line -> write(context, line));
          } finally {
            open.remove(task.id());
          }
        },
        // The other tasks' logs go on.
        e -> {
          LOG.info("cannot read the log of task {}: {}", task.name(), e.getMessage());
          missing(String.valueOf(e.getMessage()));
          if (endless && !stopped()) {
            warn(task, "warning: incomplete log stream: " + e.getMessage());
          }
        });
  }

  /** Reports a log that fails immediately, because the response may never end. */
  void warnOfFailures() {
    endless = true;
  }

  /** Whether the client has yet to read the log of a task that no longer exists. */
  boolean isBehind(Predicate<String> exists) {
    return writing.isLocked() && !open.stream().allMatch(exists);
  }

  /** The details of all lines of a task, and their text. */
  private record Context(SortedMap<String, String> details, String text) {
    Context(SortedMap<String, String> details) {
      this(details, join(details));
    }
  }

  private static Context context(TaskRecord task) {
    SortedMap<String, String> context = new TreeMap<>();
    context.put("com.docker.swarm.node.id", task.nodeId());
    context.put("com.docker.swarm.service.id", task.serviceId());
    context.put("com.docker.swarm.task.id", task.id());
    return new Context(context);
  }

  /** Sends a warning as a line of the task's stderr: an error would end the client's stream. */
  void warn(TaskRecord task, String warning) {
    byte[] text = warning.getBytes(StandardCharsets.UTF_8);
    try {
      write(context(task), new TaskLogs.Line(true, text, Instant.now(), ""));
    } catch (IOException _) {
      // The client has disconnected.
    }
  }

  void warnOnce(TaskRecord task, String warning) {
    if (warned.add(warning)) {
      warn(task, warning);
    }
  }

  /** Records why a task's log is missing. */
  void missing(String reason) {
    missing.add(reason);
  }

  void forgetMissing() {
    missing.clear();
  }

  /** A sink that writes the log of a single task. */
  public static TaskLogs.LogSink lines(LogRequest request, OutputStream out) {
    LogMerge single = new LogMerge(request, out, false);
    Context none = new Context(Collections.emptySortedMap());
    return line -> single.write(none, line);
  }

  private void write(Context context, TaskLogs.Line line) throws IOException {
    if (!request.wants(line.stderr())) {
      return;
    }
    byte[] before = before(context, line).getBytes(StandardCharsets.UTF_8);
    byte[] payload = new byte[before.length + line.text().length + 1];
    System.arraycopy(before, 0, payload, 0, before.length);
    System.arraycopy(line.text(), 0, payload, before.length, line.text().length);
    payload[payload.length - 1] = '\n';
    writing.lock();
    try {
      if (terminal) {
        out.write(payload);
      } else {
        LogFrames.write(out, line.stderr(), payload, payload.length);
      }
    } finally {
      writing.unlock();
    }
  }

  /** Time and details, each followed by a space, if they are asked for. */
  private String before(Context context, TaskLogs.Line line) {
    String before = "";
    if (request.selection().times() && line.time() != null) {
      before = LineTimes.format(line.time()) + " ";
    }
    return request.selection().details() ? before + details(context, line.details()) + " " : before;
  }

  /** Joins the details of a line, sorted by name as in Docker (moby httputils, WriteLogStream). */
  private static String details(Context context, String ofLine) {
    if (ofLine.isEmpty()) {
      return context.text;
    }
    SortedMap<String, String> all = new TreeMap<>();
    for (String detail : ofLine.split(",", -1)) {
      String[] pair = detail.split("=", 2);
      all.put(pair[0], pair.length < 2 ? "" : pair[1]);
    }
    all.putAll(context.details);
    return join(all);
  }

  private static String join(SortedMap<String, String> all) {
    return all.entrySet().stream()
        .map(detail -> detail.getKey() + "=" + detail.getValue())
        .collect(Collectors.joining(","));
  }

  /** Stops all sources, after the client has disconnected. */
  void stop() {
    fanIn.stop();
  }

  boolean stopped() {
    return fanIn.stopped();
  }

  /**
   * Waits for all sources, then reports missing logs in Swarm's words (swarmkit
   * manager/logbroker/subscription.go).
   */
  void await() throws InterruptedException {
    fanIn.await();
    reportMissing();
    if (out instanceof LineBatches batches) {
      batches.sendRest();
    }
    if (terminal && !missing.isEmpty()) {
      // Without frames, only a response that breaks off makes the client fail.
      throw new ApiException(503, "incomplete log stream");
    }
  }

  private void reportMissing() {
    if (missing.isEmpty() || stopped()) {
      return;
    }
    byte[] message =
        ("Error grabbing logs: rpc error: code = Unknown desc = warning: incomplete log stream."
                + " some logs could not be retrieved for the following reasons: "
                + String.join(", ", missing)
                + "\n")
            .getBytes(StandardCharsets.UTF_8);
    try {
      if (terminal) {
        out.write(message);
      } else {
        LogFrames.writeError(out, message);
      }
    } catch (IOException _) {
      // The client has disconnected.
    }
  }
}
