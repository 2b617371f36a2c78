package io.meshd.daemon.http;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the refused connections of one listener by reason, and logs at most one line a minute and
 * reason, with the number of refusals since the last line.
 */
final class RefusalLog {
  private static final Logger LOG = LoggerFactory.getLogger(RefusalLog.class);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private final String listener;
  private final LongSupplier nanoTime;
  private final Map<RefusalReason, Entry> entries = new EnumMap<>(RefusalReason.class);

  private static final class Entry {
    final LongAdder count = new LongAdder();
    final LongAdder unlogged = new LongAdder();
    final AtomicLong loggedAt;

    Entry(long loggedAt) {
      this.loggedAt = new AtomicLong(loggedAt);
    }
  }

  /** {@code listener}: the first part of the counters' names, also used in the log. */
  RefusalLog(String listener) {
    this(listener, System::nanoTime);
  }

  RefusalLog(String listener, LongSupplier nanoTime) {
    this.listener = listener;
    this.nanoTime = nanoTime;
    long past = nanoTime.getAsLong() - LOG_INTERVAL.toNanos();
    for (RefusalReason reason : RefusalReason.values()) {
      entries.put(reason, new Entry(past));
    }
  }

  /** {@code address}: the peer's, without port. */
  void count(RefusalReason reason, String address) {
    Entry entry = entries.get(reason);
    if (entry == null) {
      throw new IllegalStateException("no entry for " + reason);
    }
    entry.count.increment();
    entry.unlogged.increment();
    long logged = entry.loggedAt.get();
    long now = nanoTime.getAsLong();
    if (now - logged >= LOG_INTERVAL.toNanos() && entry.loggedAt.compareAndSet(logged, now)) {
      long since = entry.unlogged.sumThenReset();
      LOG.info(
          "{}: connection from {} refused: {}{}",
          listener,
          address,
          reason.description(),
          since > 1 ? " (" + since + " times since this was last logged)" : "");
    }
  }

  long count(RefusalReason reason) {
    Entry entry = entries.get(reason);
    return entry == null ? 0 : entry.count.sum();
  }

  /** The counters above 0 by name, for example {@code control.refused.not-tls}. */
  Map<String, Long> counters() {
    Map<String, Long> counters = new TreeMap<>();
    entries.forEach(
        (reason, entry) -> {
          long count = entry.count.sum();
          if (count > 0) {
            counters.put(listener + ".refused." + reason.counterName(), count);
          }
        });
    return counters;
  }
}
