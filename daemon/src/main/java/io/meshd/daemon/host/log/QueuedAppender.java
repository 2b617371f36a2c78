package io.meshd.daemon.host.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;
import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;

/**
 * Writes log lines on its own thread, so that a pipe that nobody reads does not stop the daemon.
 *
 * <p>A caller waits briefly until its line is written, so a crash loses none; Logback's
 * AsyncAppender would. After one such wait has timed out, nobody waits until the queue is empty
 * again. A full queue drops lines, and a later line says how many. Audit lines have extra capacity.
 */
final class QueuedAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  static final String AUDIT = "meshd.audit";

  private static final Duration WAIT = Duration.ofMillis(200);
  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_BYTES_WITH_AUDIT = 4 << 20;

  private final Encoder<ILoggingEvent> encoder;
  private final PrintStream out;

  // Guarded by this.
  private final Queue<Line> queue = new ArrayDeque<>();
  private int bytes;
  private boolean behind;
  private long lost;
  private long lostAudit;
  private long totalLost;
  private long totalLostAudit;

  private static final class Line {
    final byte[] text;
    final CountDownLatch written = new CountDownLatch(1);

    Line(byte[] text) {
      this.text = text;
    }
  }

  QueuedAppender(Encoder<ILoggingEvent> encoder, PrintStream out) {
    this.encoder = encoder;
    this.out = out;
  }

  @Override
  public void start() {
    new ControlLoop("log-writer", "write the log", this::run)
        .neverStuck()
        .onPlatformThread()
        .start();
    super.start();
  }

  @Override
  protected void append(ILoggingEvent event) {
    Line line = new Line(encoder.encode(event));
    if (offer(line, AUDIT.equals(event.getLoggerName()))
        && !Uninterruptibles.awaitUninterruptibly(line.written, WAIT)) {
      synchronized (this) {
        behind |= line.written.getCount() > 0;
      }
    }
  }

  /** Returns whether the caller should wait for the line. */
  private synchronized boolean offer(Line line, boolean audit) {
    // After a loss the queue has to drain by half, so that losses are reported in batches.
    if (audit ? bytes >= MAX_BYTES_WITH_AUDIT : (bytes >= MAX_BYTES || lost > 0)) {
      lost++;
      lostAudit += audit ? 1 : 0;
      totalLost++;
      totalLostAudit += audit ? 1 : 0;
      return false;
    }
    enqueue(line);
    return !behind;
  }

  synchronized boolean isBehind() {
    return behind;
  }

  synchronized Map<String, Long> counters() {
    return Map.of("log.lost.audit", totalLostAudit, "log.lost.other", totalLost - totalLostAudit);
  }

  private synchronized void enqueue(Line line) {
    queue.add(line);
    bytes += line.text.length;
    notifyAll();
  }

  private void run() throws InterruptedException {
    while (true) {
      Line line = take();
      out.write(line.text, 0, line.text.length);
      out.flush();
      line.written.countDown();
    }
  }

  private synchronized Line take() throws InterruptedException {
    if (lost > 0 && bytes < MAX_BYTES / 2) {
      enqueue(lossReport());
      lost = 0;
      lostAudit = 0;
    }
    while (queue.isEmpty()) {
      behind = false;
      wait();
    }
    Line line = queue.remove();
    bytes -= line.text.length;
    return line;
  }

  /** Has the name of the audit log, if it concerns those who read only that. */
  private Line lossReport() {
    LoggingEvent event = new LoggingEvent();
    event.setInstant(Instant.now());
    event.setLevel(Level.ERROR);
    event.setLoggerName(lostAudit > 0 ? AUDIT : Logging.class.getName());
    event.setMessage(
        "lost %d log lines, including %d audit lines: standard error was blocked"
            .formatted(lost, lostAudit));
    return new Line(encoder.encode(event));
  }
}
