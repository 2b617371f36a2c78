package io.meshd.daemon.host.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import io.meshd.daemon.host.systemd.Journal;
import io.meshd.daemon.host.systemd.Journal.Priority;
import java.nio.charset.StandardCharsets;

/** Puts the journal's priority before each log line, by its level. */
final class JournalEncoder extends LayoutWrappingEncoder<ILoggingEvent> {
  @Override
  public byte[] encode(ILoggingEvent event) {
    return Journal.marked(priority(event.getLevel()), getLayout().doLayout(event))
        .getBytes(StandardCharsets.UTF_8);
  }

  private static Priority priority(Level level) {
    if (level.isGreaterOrEqual(Level.ERROR)) {
      return Priority.ERROR;
    }
    if (level.isGreaterOrEqual(Level.WARN)) {
      return Priority.WARNING;
    }
    return level.isGreaterOrEqual(Level.INFO) ? Priority.INFO : Priority.DEBUG;
  }
}
