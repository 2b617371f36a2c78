package io.meshd.daemon.tasks.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("root")
class TaskLogTest {
  private @TempDir Path folder;

  @Test
  void findsLastLines() throws Exception {
    Path file = folder.resolve("stdout.log");
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < 50_000; i++) {
      text.append("line ").append(i).append('\n');
    }
    Files.writeString(file, text + "open");
    assertEquals(50_001, lines(file, -1).size());
    assertEquals(List.of("line 49998", "line 49999", "open"), lines(file, 3));
    assertEquals(30_000, lines(file, 30_000).size());
    assertEquals(List.of(), lines(file, 0));
  }

  @Test
  void trimRemovesOnlyOldestLines() throws Exception {
    Path file = folder.resolve("stdout.log");
    TaskLog log = log(file, 100_000);
    List<String> seen = new ArrayList<>();
    int next = 0;
    Files.createFile(file);
    try (TaskLog.Reader follower = log.new Reader(false, TaskLogs.Selection.ALL)) {
      for (int round = 0; round < 40; round++) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < 1000; i++) {
          text.append("line ").append(next++).append('\n');
        }
        Files.writeString(file, text, StandardOpenOption.APPEND);
        log.trim();
        follower.drain(line -> seen.add(text(line)), false);
      }
    }
    assertEquals(next, seen.size());
    List<String> left = lines(file, -1);
    assertEquals("line " + (next - 1), left.getLast());
    assertEquals("line " + (next - left.size()), left.getFirst());
    assertTrue(left.size() < 25_000, "" + left.size());
    long kilobytes =
        Long.parseLong(
            ToolRun.run(List.of("/usr/bin/du", "-k", file.toString()), "").out().split("\t", 2)[0]);
    assertTrue(kilobytes < 300, kilobytes + " KiB");
  }

  /** A task empties its log with {@code echo >/dev/stdout}, for example. */
  @Test
  void logThatTaskEmptiedAfterCutBeginsAnew() throws Exception {
    Path file = folder.resolve("stdout.log");
    TaskLog log = log(file, 1000);
    Files.writeString(file, "old line\n".repeat(1000));
    log.trim();
    List<String> seen = new ArrayList<>();
    try (TaskLog.Reader follower = log.new Reader(false, TaskLogs.Selection.ALL)) {
      follower.drain(_ -> {}, false);
      Files.writeString(file, "new\n");
      follower.drain(line -> seen.add(text(line)), false);
    }
    assertEquals(List.of("new"), seen);
    assertEquals(List.of("new"), lines(file, -1));
    assertEquals(List.of("new"), lines(file, 1));
    log.trim();
    Files.writeString(file, "more\n".repeat(2000), StandardOpenOption.APPEND);
    assertEquals(2001, lines(file, -1).size());
  }

  @Test
  void trimMakesRoomOnFullDisk() throws Exception {
    Path disk = Files.createDirectory(folder.resolve("disk"));
    run("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", disk.toString());
    try {
      Path file = disk.resolve("stdout.log");
      Files.writeString(file, "abc\n".repeat((int) disk.toFile().getUsableSpace() / 4));
      assertEquals(0, disk.toFile().getUsableSpace());
      log(file, 100_000).trim();
      assertTrue(disk.toFile().getUsableSpace() > 500_000);
      assertEquals(24_999, lines(file, -1).size());
    } finally {
      run("umount", "-l", disk.toString());
    }
  }

  private static void run(String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(ToolRun.find(program)));
    command.addAll(List.of(arguments));
    ToolRun run = ToolRun.run(command, "");
    assertEquals(0, run.exit(), run.err());
  }

  @Test
  void followEndsWhenTaskEnds() throws Exception {
    try (TaskNode node = new TaskNode()) {
      Path go = folder.resolve("go");
      String id =
          node.start(
              TaskNode.task(
                  "sh",
                  "-c",
                  "echo one; while [ ! -e " + go + " ]; do sleep 0.05; done; printf two"));
      node.awaitPhase(id, Phase.RUNNING);
      List<String> seen = new ArrayList<>();
      CountDownLatch first = new CountDownLatch(1);
      Thread follower =
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      node.tasks.logs(
                          id,
                          new TaskLogs.Selection(-1, true, false, false, null, null),
                          line -> {
                            seen.add(text(line));
                            first.countDown();
                          });
                    } catch (IOException | InterruptedException e) {
                      seen.add(e.toString());
                    }
                  });
      assertTrue(first.await(90, TimeUnit.SECONDS));
      Files.createFile(go);
      assertTrue(follower.join(java.time.Duration.ofSeconds(90)));
      assertEquals(List.of("one", "two"), seen);
    }
  }

  private static TaskLog log(Path file, long kept) {
    return new TaskLog(file, new LogTimes(file, file.resolveSibling("notes"), 100), kept);
  }

  private static List<String> lines(Path file, int tail) throws IOException {
    List<String> lines = new ArrayList<>();
    try (TaskLog.Reader reader =
        log(file, TaskLog.KEPT_BYTES).new Reader(false, TaskLogs.Selection.ALL.withTail(tail))) {
      reader.drain(line -> lines.add(text(line)), true);
    }
    return lines;
  }

  private static String text(TaskLogs.Line line) {
    return new String(line.text(), StandardCharsets.UTF_8);
  }
}
