package io.meshd.daemon.tasks.process;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.tasks.runtime.TaskLogs.Selection;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The times of log lines. In most tests the log's n-th write is n seconds after {@link #START}. */
@Tag("root")
class LogTimesTest {
  private static final Instant START = Instant.parse("2026-01-02T03:04:05.123456789Z");
  private static final int MOST = 8;

  private @TempDir Path folder;
  private Path log = Path.of("unset");
  private LogTimes times = new LogTimes(log, log, MOST);
  private int writes;

  @BeforeEach
  void startDaemon() {
    log = folder.resolve("stdout.log");
    times = new LogTimes(log, folder.resolve("times/stdout.log"), MOST);
  }

  private void write(String text) throws IOException {
    Files.writeString(log, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    Files.setLastModifiedTime(log, FileTime.from(START.plusSeconds(++writes)));
  }

  /** The lines, each with the number of the write whose time it has. */
  private String lines(int tail, @Nullable Instant since, @Nullable Instant until)
      throws IOException {
    List<String> lines = new ArrayList<>();
    Selection selection = new Selection(tail, false, true, false, since, until);
    try (TaskLog.Reader reader =
        new TaskLog(log, times, TaskLog.KEPT_BYTES).new Reader(false, selection)) {
      reader.drain(
          line -> {
            Instant time = line.time();
            lines.add(
                new String(line.text(), StandardCharsets.UTF_8)
                    + (time == null ? "?" : Duration.between(START, time).toSeconds()));
          },
          true);
    }
    return String.join(" ", lines);
  }

  private String lines() throws IOException {
    return lines(-1, null, null);
  }

  @Test
  void lineHasTimeOfNextNote() throws IOException {
    write("a\n");
    times.note();
    write("b\nc\nd");
    times.note();
    write("d\n");
    times.note();
    write("e");
    assertEquals("a1 b2 c2 dd3 e4", lines());
    assertEquals("dd3 e4", lines(2, null, null));
  }

  @Test
  void sinceAndUntilSelectByTimeAmongLastLines() throws IOException {
    for (String text : List.of("a\n", "b\n", "c\n", "d\n")) {
      write(text);
      times.note();
    }
    assertEquals("b2 c3", lines(-1, START.plusSeconds(2), START.plusSeconds(3)));
    assertEquals("d4", lines(1, START.plusSeconds(2), null));
    assertEquals("", lines(1, null, START.plusSeconds(3)));
  }

  /** So it is with a log of an earlier version, too. */
  @Test
  void outputWithoutDaemonHasTimeOfItsLastWrite() throws IOException {
    write("a\n");
    write("b\n");
    assertEquals("a2 b2", lines());
    startDaemon();
    write("c\n");
    write("d\n");
    startDaemon();
    times.note();
    write("e\n");
    assertEquals("a2 b2 c4 d4 e5", lines());
  }

  @Test
  void oldTimesBecomeCoarser() throws IOException {
    for (int i = 0; i < MOST + 1; i++) {
      write("x\n");
      times.note();
    }
    assertEquals("x2 x2 x4 x4 x6 x6 x8 x8 x9", lines());
    startDaemon();
    assertEquals("x2 x2 x4 x4 x6 x6 x8 x8 x9", lines());
  }

  @Test
  void logThatTaskEmptiedBeginsAnew() throws IOException {
    write("a\n");
    times.note();
    write("b\n");
    times.note();
    Files.writeString(log, "");
    write("c\n");
    times.note();
    write("d\n");
    assertEquals("c3 d4", lines());
  }

  /** The note must not wait for a reader. */
  @Test
  void timesOfRunningTaskAreNoted() throws Exception {
    try (TaskNode node = new TaskNode()) {
      Path go = folder.resolve("go");
      String id =
          node.start(
              TaskNode.task(
                  "sh",
                  "-c",
                  // Times are exact to 50 ms, so the second line comes later than that.
                  "echo one; while [ ! -e " + go + " ]; do sleep 0.05; done; sleep 0.2; echo two"));
      Path notes = node.scratch.folder().resolve("tasks").resolve(id).resolve("times/stdout.log");
      await().atMost(Duration.ofSeconds(60)).until(() -> Files.exists(notes));
      Files.createFile(go);
      Instant between = Files.getLastModifiedTime(go).toInstant();
      node.awaitPhase(id, Phase.COMPLETE);
      List<String> early = new ArrayList<>();
      node.tasks.logs(
          id,
          new Selection(-1, false, false, false, null, between),
          line -> early.add(new String(line.text(), StandardCharsets.UTF_8)));
      assertEquals(List.of("one"), early);
      assertTrue(Files.size(notes) >= 16);
    }
  }
}
