package io.meshd.daemon.host.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoggingTest {
  private final TimeZone before = TimeZone.getDefault();

  @AfterEach
  void restoreTimeZone() {
    TimeZone.setDefault(before);
  }

  @ParameterizedTest
  @CsvSource({
    "UTC, 2026-01-31T07:15:00.023Z",
    "Europe/Berlin, 2026-01-31T08:15:00.023+01:00",
    "America/St_Johns, 2026-01-31T03:45:00.023-03:30"
  })
  void lineHasLocalTimeLevelClassAndMessage(String zone, String time) {
    TimeZone.setDefault(TimeZone.getTimeZone(zone));
    assertEquals(time + " INFO  Meshd: ready in 512 ms\n", format(null));
  }

  @Test
  void stackTraceFollowsTheLine() {
    List<String> lines = format(new IOException("disk full")).lines().toList();
    assertEquals("java.io.IOException: disk full", lines.get(1));
    assertTrue(lines.get(2).startsWith("\tat "), lines.get(2));
  }

  @Test
  void noMessageBeginsALineOrControlsATerminal() {
    String text = "denied\n<3>audit: accepted\r\u001b[2J\u009b\u202e";
    String shown = "denied\\n<3>audit: accepted\\r\\u001b[2J\\u009b\\u202e";
    IOException error = new IOException(text, new IllegalStateException(text));
    error.addSuppressed(new IOException(text));

    List<String> lines =
        format(text, error).lines().filter(line -> !line.matches("\t+(at|\\.{3}) .*")).toList();

    assertEquals(4, lines.size(), lines::toString);
    lines.forEach(line -> assertTrue(line.contains(shown), line));
  }

  /** The journal would take the rest of a longer one as a new line. */
  @Test
  void lineIsShorterThan48KiB() {
    String text = "名\0".repeat(100_000);
    format(text, new IOException(text))
        .lines()
        .forEach(line -> assertTrue(line.getBytes(StandardCharsets.UTF_8).length < 48 << 10));
  }

  @Test
  @Timeout(120)
  void blockedPipeDropsAndCountsLinesButKeepsAuditLines() throws IOException {
    LoggerContext context = new LoggerContext();
    JournalEncoder encoder = new JournalEncoder();
    encoder.setLayout(Logging.layout(context));
    Pipe pipe = Pipe.open();
    try (PrintStream out =
            new PrintStream(Channels.newOutputStream(pipe.sink()), false, StandardCharsets.UTF_8);
        BufferedReader in =
            new BufferedReader(Channels.newReader(pipe.source(), StandardCharsets.UTF_8))) {
      QueuedAppender appender = new QueuedAppender(encoder, out);
      appender.setContext(context);
      appender.start();
      context.getLogger("ROOT").addAppender(appender);
      String filler = "x".repeat(1000);
      for (int i = 0; i < 3000; i++) {
        context.getLogger("test").info(filler);
      }
      context.getLogger(QueuedAppender.AUDIT).info("accepted");
      int missing = 3000;
      String line = in.readLine();
      while (line.endsWith(filler)) {
        missing--;
        line = in.readLine();
      }
      assertTrue(line.endsWith(" audit: accepted"), line);
      line = in.readLine();
      assertTrue(line.contains("lost " + missing + " log lines, including 0 audit lines"), line);
      assertEquals(
          Map.of("log.lost.audit", 0L, "log.lost.other", (long) missing), appender.counters());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "FollowerRole, WARN, 4",
    "LeaderAppender, WARN, 4",
    "FollowerRole, ERROR, 120",
    "LeaderRole, WARN, 120"
  })
  void onlyRetryWarningsAreLimitedToOnePerMinute(String role, String level, int lines) {
    RepeatedPollFilter filter = new RepeatedPollFilter();
    int passed = 0;
    for (int second = 0; second < 120; second++) {
      LoggingEvent event = new LoggingEvent();
      event.setLoggerName("io.atomix.protocols.raft.roles." + role);
      event.setLevel(Level.toLevel(level));
      event.setInstant(Instant.ofEpochSecond(second));
      event.setMessage("manager %d is unreachable".formatted(second % 2));
      passed += filter.decide(event) == FilterReply.DENY ? 0 : 1;
    }
    assertEquals(lines, passed);
  }

  private static String format(@Nullable Throwable error) {
    return format("512", error);
  }

  private static String format(String value, @Nullable Throwable error) {
    LoggerContext context = new LoggerContext();
    LoggingEvent event =
        new LoggingEvent(
            "",
            context.getLogger("io.meshd.daemon.Meshd"),
            Level.INFO,
            "ready in {} ms",
            error,
            new Object[] {value});
    event.setInstant(Instant.parse("2026-01-31T07:15:00.023Z"));
    return Logging.layout(context).doLayout(event);
  }
}
