package io.meshd.daemon.config;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LogbackServiceProvider;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import io.meshd.daemon.host.systemd.Journal;

/**
 * Configures Logback in code: looking for a configuration in every library takes a fifth of the
 * daemon's start. A file that {@code -Dlogback.configurationFile} names is still read.
 */
public final class Logging extends LogbackServiceProvider {
  private static final String FILE = "logback.configurationFile";
  private static final String PATTERN =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %msg%n";

  /** Registers this class with SLF4J; call it before the first logger is created. */
  public static void prepare() {
    System.setProperty("slf4j.provider", Logging.class.getName());
    System.setProperty("slf4j.internal.verbosity", "WARN"); // else SLF4J logs the line above
  }

  @Override
  public void initialize() {
    if (System.getProperty(FILE) != null) {
      super.initialize();
      return;
    }
    LoggerContext context = (LoggerContext) getLoggerFactory();
    context.setName("default");
    context.setMDCAdapter(getMDCAdapter());
    LayoutWrappingEncoder<ILoggingEvent> encoder =
        Journal.isStandardError(System.getenv())
            ? new JournalEncoder()
            : new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout(context));
    encoder.start();
    // Standard error, where systemd's journal and test scripts look.
    ConsoleAppender<ILoggingEvent> lines = new ConsoleAppender<>();
    lines.setContext(context);
    lines.setName("STDERR");
    lines.setTarget("System.err");
    lines.setEncoder(encoder);
    lines.start();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.INFO);
    root.addAppender(lines);
    // Atomix logs every append and every election step at info.
    context.getLogger("io.atomix").setLevel(Level.WARN);
    context.getLogger("io.netty").setLevel(Level.WARN);
    // The audit log (docs/OPERATING.md) is written at every log-level.
    context.getLogger("meshd.audit").setLevel(Level.INFO);
    context.start();
  }

  /** One line per event, with an exception's stack trace below it. */
  static PatternLayout layout(LoggerContext context) {
    PatternLayout layout = new PatternLayout();
    layout.setContext(context);
    layout.setPattern(PATTERN);
    layout.start();
    return layout;
  }
}
