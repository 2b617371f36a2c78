package io.meshd.daemon.host.log;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import io.meshd.api.PlainText;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One line per event, with an exception's stack trace below it. Messages quote requests, other
 * nodes and registries, so they are escaped here, and no caller has to.
 */
final class LineLayout extends PatternLayout {
  /** In characters. The journal would begin a new line after 48 KiB (LineMax, journald.conf(5)). */
  private static final int MAX_MESSAGE = 8000;

  LineLayout() {
    getInstanceConverterMap().put("text", Message::new);
    getInstanceConverterMap().put("trace", Trace::new);
    setPattern("%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %text%n%trace");
  }

  private static final class Message extends ClassicConverter {
    @Override
    public String convert(ILoggingEvent event) {
      return PlainText.line(String.valueOf(event.getFormattedMessage()), MAX_MESSAGE);
    }
  }

  private static final class Trace extends ThrowableProxyConverter {
    @Override
    protected String throwableProxyToString(IThrowableProxy error) {
      return super.throwableProxyToString(new Escaped(error));
    }
  }

  /** An exception whose messages are escaped, also those of its causes. */
  private record Escaped(IThrowableProxy error) implements IThrowableProxy {
    @Override
    public @Nullable String getMessage() {
      String message = error.getMessage();
      return message == null ? null : PlainText.line(message, MAX_MESSAGE);
    }

    @Override
    public @Nullable IThrowableProxy getCause() {
      IThrowableProxy cause = error.getCause();
      return cause == null ? null : new Escaped(cause);
    }

    @Override
    public IThrowableProxy[] getSuppressed() {
      IThrowableProxy[] all = error.getSuppressed();
      return all == null
          ? new IThrowableProxy[0]
          : Arrays.stream(all).map(Escaped::new).toArray(IThrowableProxy[]::new);
    }

    @Override
    public String getClassName() {
      return error.getClassName();
    }

    @Override
    public StackTraceElementProxy[] getStackTraceElementProxyArray() {
      return error.getStackTraceElementProxyArray();
    }

    @Override
    public int getCommonFrames() {
      return error.getCommonFrames();
    }

    @Override
    public boolean isCyclic() {
      return error.isCyclic();
    }
  }
}
