package io.meshd.daemon.rest.logs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Tests that a log goes on after an absence of its node without a lost or repeated line. */
final class LogPositionTest {
  private static final Instant FIRST = Instant.parse("2026-01-02T03:04:05.1Z");
  private static final LogRequest ALL =
      new LogRequest(true, true, new TaskLogs.Selection(5, true, false, false, null, null));

  private final LogPosition position = new LogPosition();

  private boolean isNew(Instant time) {
    return position.advance(
        new TaskLogs.Line(false, "a".getBytes(StandardCharsets.UTF_8), time, ""));
  }

  @Test
  void beginsAsAsked() {
    assertEquals(ALL, position.rest(ALL));
  }

  @Test
  void tailDoesNotApplyToLinesAfterTheFirstResponse() {
    position.opened();
    assertEquals(ALL.withAllLines(), position.rest(ALL));
    LogRequest onlyNew = new LogRequest(true, true, ALL.selection().withTail(0));
    TaskLogs.Selection rest = position.rest(onlyNew).selection();
    assertEquals(-1, rest.tail());
    assertNotNull(rest.since());
  }

  @Test
  void skipsLinesThatWereCopied() {
    Instant last = FIRST.plusMillis(50);
    assertTrue(isNew(FIRST) && isNew(last) && isNew(last));
    for (int answer = 0; answer < 2; answer++) {
      TaskLogs.Selection rest = position.rest(ALL).selection();
      assertEquals(last, rest.since());
      assertEquals(-1, rest.tail());
      assertFalse(isNew(last));
      assertFalse(isNew(last));
    }
    assertTrue(isNew(last));
    assertTrue(isNew(last.plusMillis(50)));
  }

  @Test
  void oldestLinesMayBeDeletedMeanwhile() {
    assertTrue(isNew(FIRST));
    assertEquals(FIRST, position.rest(ALL).selection().since());
    assertTrue(isNew(FIRST.plusMillis(50)));
    assertTrue(isNew(FIRST.plusMillis(50)));
  }
}
