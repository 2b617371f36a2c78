package io.meshd.cli.stack;

import io.meshd.api.Paths;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.service.LogFlags;
import io.meshd.cli.service.LogLines;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Requests each service's log as {@code service logs} does, so that any manager can serve it. */
@Command(
    description = {
      "Fetch the logs of a stack's services, merged by time",
      "",
      "Name a service as in the stack's file, or by its full name. --tail counts the lines of each task."
    })
public final class StackLogs extends CliCommand {
  /** Most logs that are read at a time, or with --follow opened. */
  private static final int PARALLEL = 4;

  /** A followed log does not mark where its past ends. It has when no old line arrives any more. */
  private static final Duration PAST_SILENCE = Duration.ofSeconds(1);

  private static final Duration PAST_LIMIT = Duration.ofSeconds(10);

  @Mixin LogFlags flags = new LogFlags();

  private final Instant begun = Instant.now();
  private final Semaphore turns = new Semaphore(PARALLEL);
  private volatile boolean pastArrives;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] STACK [SERVICE...]");
  }

  @Override
  public int run() {
    try {
      return print(flags.request(true, true), services());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return 1;
    }
  }

  /** The IDs of the chosen services, by their names. */
  private Map<String, String> services() {
    StackServices stack = StackServices.read(api(), argument(0));
    if (stack.all().isEmpty()) {
      throw new Failure("nothing found in stack: " + argument(0));
    }
    Stream<String> names =
        arguments.size() == 1
            ? stack.all().keySet().stream()
            : arguments.stream().skip(1).map(stack::fullName);
    Map<String, String> ids = new TreeMap<>();
    names.forEach(name -> ids.put(name, stack.get(name).id()));
    return ids;
  }

  private int print(String request, Map<String, String> services) throws InterruptedException {
    LogSorter sorter = new LogSorter(session());
    BlockingQueue<String> errors = new LinkedBlockingQueue<>();
    int width = services.keySet().stream().mapToInt(String::length).max().orElse(0);
    for (var service : services.entrySet()) {
      String name = service.getKey();
      LogLines lines = new LogLines(api(), flags, 1 + width - name.length());
      String path = Paths.SERVICES + "/" + service.getValue() + request;
      turns.acquire();
      Thread.ofVirtual().start(() -> errors.add(read(name, path, lines, sorter)));
    }
    turns.acquire(PARALLEL);
    if (flags.follow) {
      awaitPast();
    }
    sorter.release();
    int code = 0;
    for (int left = services.size(); left > 0 && !out().checkError(); left--) {
      String error = errors.take();
      if (!error.isEmpty()) {
        session().err().println(error);
        code = 1;
      }
    }
    return code;
  }

  private void awaitPast() throws InterruptedException {
    long end = System.nanoTime() + PAST_LIMIT.toNanos();
    do {
      pastArrives = false;
      Thread.sleep(PAST_SILENCE);
    } while (pastArrives && System.nanoTime() - end < 0);
  }

  /** Reads one service's log, and returns the error that has ended it, or an empty text. */
  private String read(String name, String path, LogLines lines, LogSorter sorter) {
    boolean hasTurn = true;
    try (UnixHttp.Answer answer = api().open("GET", path, null, false)) {
      if (flags.follow) {
        hasTurn = false;
        turns.release();
      }
      InputStream in = new BufferedInputStream(answer.body());
      if (LogLines.isOfTerminal(answer)) {
        for (byte[] line = nextLine(in); line.length > 0; line = nextLine(in)) {
          add(line, false, lines, sorter);
        }
      } else {
        FrameReader frames = new FrameReader(in);
        for (var frame = LogLines.next(frames); frame != null; frame = LogLines.next(frames)) {
          add(frame.payload(), frame.stream() == ExecFrames.STDERR, lines, sorter);
        }
      }
      return "";
    } catch (IOException | RuntimeException e) {
      return "the log of " + name + " is incomplete: " + e.getMessage();
    } finally {
      turns.release(hasTurn ? 1 : 0);
    }
  }

  private static byte[] nextLine(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = in.read(); next >= 0; next = next == '\n' ? -1 : in.read()) {
      line.write(next);
    }
    return line.toByteArray();
  }

  /** {@code line}: its time, its details and its text. Latin-1 keeps the bytes of the text. */
  private void add(byte[] line, boolean stderr, LogLines lines, LogSorter sorter) {
    String[] parts = new String(line, StandardCharsets.ISO_8859_1).split(" ", 3);
    Instant time;
    try {
      time = Instant.parse(parts[0]);
    } catch (DateTimeParseException _) {
      // Without frames, the daemon sends its error as a line.
      throw new Failure(new String(line, StandardCharsets.UTF_8).strip());
    }
    if (time.isBefore(begun)) {
      pastArrives = true;
    }
    byte[] shown =
        ((flags.timestamps ? parts[0] + " " : "")
                + (flags.raw && !flags.details ? "" : parts[1] + " ")
                + parts[2])
            .getBytes(StandardCharsets.ISO_8859_1);
    sorter.add(parts[1], stderr, time, flags.raw ? shown : lines.format(shown));
  }
}
