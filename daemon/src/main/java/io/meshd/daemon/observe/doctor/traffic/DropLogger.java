package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.dataplane.sys.thread.ControlLoop;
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
  private final ControlLoop loop =
      new ControlLoop("drop-news", "log dropped frames", () -> grownCounters().forEach(LOG::warn))
          .every(PAUSE);
  private Map<String, Long> lastCounters;

  /** {@code counters}: of the data plane. */
  public DropLogger(Supplier<Map<String, Long>> counters) {
    this.counters = counters;
    lastCounters = counters.get();
  }

  public void start() {
    loop.start();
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
    loop.close();
  }
}
