package io.meshd.daemon.observe.doctor;

import io.meshd.dataplane.sys.thread.Supervisor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs once a minute which frames were dropped by a fault of nodes or the network. */
public final class DropLogger implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DropLogger.class);
  private static final Duration PAUSE = Duration.ofMinutes(1);

  private final Supplier<Map<String, Long>> counters;
  private final Thread thread;
  private Map<String, Long> lastCounters;

  /** {@code counters}: of the data plane. */
  public DropLogger(Supplier<Map<String, Long>> counters) {
    this.counters = counters;
    lastCounters = counters.get();
    thread = Thread.ofVirtual().name("drop-news").start(Supervisor.restarting(this::run));
  }

  private void run() {
    try {
      while (true) {
        Thread.sleep(PAUSE);
        grownCounters().forEach(LOG::warn);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  /** Sentences about the counters that grew since the last call. */
  List<String> grownCounters() {
    Map<String, Long> now = counters.get();
    List<String> news = DropCheck.grown(lastCounters, now);
    lastCounters = now;
    return news;
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
