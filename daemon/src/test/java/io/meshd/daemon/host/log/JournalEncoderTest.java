package io.meshd.daemon.host.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.LoggingEvent;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JournalEncoderTest {
  @ParameterizedTest
  @CsvSource({"ERROR, 3", "WARN, 4", "INFO, 6", "DEBUG, 7", "TRACE, 7"})
  void marksLinesWithPriorityOfLevel(String level, int priority) {
    LoggerContext context = new LoggerContext();
    JournalEncoder encoder = new JournalEncoder();
    encoder.setContext(context);
    PatternLayout layout = new PatternLayout();
    layout.setContext(context);
    layout.setPattern("%level: %msg%n");
    layout.start();
    encoder.setLayout(layout);
    encoder.start();
    LoggingEvent event =
        new LoggingEvent(
            "", context.getLogger("x"), Level.valueOf(level), "one\ntwo", null, new Object[0]);
    assertEquals(
        "<%d>%s: one\n<%1$d>two\n".formatted(priority, level),
        new String(encoder.encode(event), UTF_8));
  }
}
