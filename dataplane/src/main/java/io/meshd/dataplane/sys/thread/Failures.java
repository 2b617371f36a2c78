package io.meshd.dataplane.sys.thread;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unexpected exceptions that this process has survived, for the log and for {@code meshctl
 * doctor}. Thread-safe.
 */
public final class Failures {
  private static final Logger LOG = LoggerFactory.getLogger(Failures.class);
  private static final int KEPT = 32;

  /** By subject, the newest last. Guarded by the class. */
  private static final SequencedMap<String, Failure> RECENT = new LinkedHashMap<>();

  private Failures() {}

  /**
   * @param subject what failed, such as "thread heartbeat" or "service web"
   * @param error the last exception, with its class
   */
  public record Failure(String subject, String error, long count, Instant last) {}

  /** Records a failure. Logs it unless it repeats the subject's last one. */
  public static synchronized void record(String subject, Throwable error) {
    Failure before = RECENT.remove(subject);
    if (before == null || !before.error.equals(error.toString())) {
      LOG.error("internal error in {}", subject, error);
    }
    long count = before == null ? 1 : before.count + 1;
    RECENT.put(subject, new Failure(subject, error.toString(), count, Instant.now()));
    if (RECENT.size() > KEPT) {
      RECENT.pollFirstEntry();
    }
  }

  /** Runs the work for one object; an exception is recorded, and does not reach the caller. */
  public static void isolate(String subject, Runnable work) {
    try {
      work.run();
    } catch (RuntimeException e) {
      record(subject, e);
    }
  }

  /** The last failure of each subject, the newest last. */
  public static synchronized List<Failure> recent() {
    return List.copyOf(RECENT.values());
  }
}
