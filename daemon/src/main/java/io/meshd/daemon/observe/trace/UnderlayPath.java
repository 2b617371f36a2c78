package io.meshd.daemon.observe.trace;

import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The current state of the path to another VTEP, measured by the data plane's own probes.
 *
 * @param mtu bytes of the largest IP packet; 0 if unknown
 */
record UnderlayPath(int mtu, boolean answers, PathQuality quality) {
  /** Three probes, so that a lossy path does not count as silent. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final long POLL_MILLIS = 5;

  /**
   * Takes one round trip, or {@link #TIMEOUT} without an answer.
   *
   * @return null for a VTEP that is not probed
   */
  static @Nullable UnderlayPath ask(Dataplane dataplane, IpAddress vtep)
      throws InterruptedException {
    long asked = System.nanoTime();
    dataplane.confirmPaths();
    for (; ; ) {
      PathMtu path =
          dataplane.paths().stream()
              .filter(candidate -> candidate.vtep().equals(vtep))
              .findFirst()
              .orElse(null);
      if (path == null) {
        return null;
      }
      Duration waited = Duration.ofNanos(System.nanoTime() - asked);
      Duration confirmed = path.confirmed();
      boolean answers = confirmed != null && confirmed.compareTo(waited) <= 0;
      if (answers || waited.compareTo(dataplane.roundTrip(vtep).extend(TIMEOUT, 2)) > 0) {
        return new UnderlayPath(path.mtu(), answers, path.quality());
      }
      Thread.sleep(POLL_MILLIS);
    }
  }
}
