package io.meshd.daemon.host.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import io.meshd.daemon.host.systemd.Journal;
import java.util.Map;
import org.slf4j.LoggerFactory;

/** Sends the daemon's log to standard error, with priorities if that is systemd's journal. */
public final class Logging {
  private static final String APPENDER = "STDERR";
  private static final String FILE = "logback.configurationFile";

  private Logging() {}

  /** Configures Logback, unless {@code -Dlogback.configurationFile} names a file that does. */
  public static void prepare() {
    if (System.getProperty(FILE) != null) {
      return;
    }
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    LayoutWrappingEncoder<ILoggingEvent> encoder =
        Journal.isStandardError(System.getenv())
            ? new JournalEncoder()
            : new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout(context));
    encoder.start();
    // Standard error, where systemd's journal and test scripts look.
    QueuedAppender lines = new QueuedAppender(encoder, System.err);
    lines.setContext(context);
    lines.setName(APPENDER);
    lines.addFilter(new RepeatedPollFilter());
    lines.start();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.INFO);
    root.addAppender(lines);
    // Atomix logs every append and every election step at info.
    context.getLogger("io.atomix").setLevel(Level.WARN);
    context.getLogger("io.netty").setLevel(Level.WARN);
    // The audit log (docs/reference/CLUSTER.md) is written at every log-level.
    context.getLogger(QueuedAppender.AUDIT).setLevel(Level.INFO);
  }

  /** The lost lines, {@code log.lost.audit} and {@code log.lost.other}; none without the queue. */
  public static Map<String, Long> counters() {
    return LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root
            && root.getAppender(APPENDER) instanceof QueuedAppender lines
        ? lines.counters()
        : Map.of();
  }

  /** Whether lines are queued because standard error does not take them. */
  public static boolean isBlocked() {
    return LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root
        && root.getAppender(APPENDER) instanceof QueuedAppender lines
        && lines.isBehind();
  }

  static PatternLayout layout(LoggerContext context) {
    PatternLayout layout = new LineLayout();
    layout.setContext(context);
    layout.start();
    return layout;
  }
}
