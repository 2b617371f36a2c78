package io.meshd.daemon.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The limits of port 2377 and their reports, as docs/reference/SECURITY.md describes them. */
class ConnectionLimitsTest {
  @Test
  void securityPageHasTheLimitsAndEveryReason() throws IOException {
    String page = Files.readString(Path.of("../docs/reference/SECURITY.md"));
    ConnectionLimits limits = ConnectionLimits.ORDINARY;
    for (String row :
        List.of(
            "| %d in all, and %d from one address."
                .formatted(limits.maxUnauthenticated(), limits.maxPerSource()),
            "| %d a second, with a burst of %d |".formatted(limits.perSecond(), limits.burst()),
            "| TLS handshake | %d s |".formatted(limits.handshake().toSeconds()),
            "| Request line and headers | %d s,".formatted(limits.head().toSeconds()),
            "| Body | %d s,".formatted(limits.body().toSeconds()),
            "| one join request, and %d s |".formatted(limits.unauthenticated().toSeconds()))) {
      assertTrue(page.contains(row), row);
    }
    for (RefusalReason reason : RefusalReason.values()) {
      assertTrue(page.contains("`" + reason.counterName() + "`"), reason.counterName());
    }
  }

  @Test
  void countsEveryRefusalAndLogsEachReasonOnceAMinute() {
    AtomicLong now = new AtomicLong();
    RefusalLog refusals = new RefusalLog("flooded", now::get);
    Logger logger = (Logger) LoggerFactory.getLogger(RefusalLog.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    Level before = logger.getLevel();
    logger.setLevel(Level.INFO);
    logger.addAppender(lines);
    try {
      for (int i = 0; i < 90; i++) {
        refusals.count(RefusalReason.CROWD, "192.0.2.1");
        refusals.count(RefusalReason.NOT_TLS, "192.0.2.1");
        now.addAndGet(Duration.ofSeconds(1).toNanos());
      }
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(before);
    }
    assertEquals(
        Map.of("flooded.refused.crowd", 90L, "flooded.refused.not-tls", 90L), refusals.counters());
    synchronized (lines) { // as its writers do
      assertEquals(
          4,
          lines.list.stream().filter(e -> e.getFormattedMessage().startsWith("flooded")).count());
    }
  }
}
