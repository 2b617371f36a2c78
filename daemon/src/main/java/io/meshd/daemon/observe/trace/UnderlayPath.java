package io.meshd.daemon.observe.trace;

import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathProbes;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The current state of the path to another VTEP, measured by the data plane's own probes.
 *
 * @param mtu bytes of the largest IP packet; 0 if unknown
 * @param answers whether a probe of any size and from any port was answered
 * @param lostPorts the UDP source ports that the path loses
 */
record UnderlayPath(int mtu, boolean answers, PathQuality quality, List<Integer> lostPorts) {
  /** Three probes, so that a lossy path does not count as silent. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** Enough to find a lost source port, and less than the time after which a GET is repeated. */
  private static final Duration PORTS_TIMEOUT = Duration.ofMillis(4500);

  private static final long POLL_MILLIS = 5;

  /**
   * Takes one round trip, or {@link #TIMEOUT} without an answer, or up to {@link #PORTS_TIMEOUT} if
   * only some source ports get one.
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
      PathProbes probes = dataplane.pathProbes(vtep);
      if (path == null || probes == null) {
        return null;
      }
      Duration waited = Duration.ofNanos(System.nanoTime() - asked);
      boolean answers = probes.answered().compareTo(waited) <= 0;
      boolean checked = answers && probes.portsChecked().compareTo(waited) <= 0;
      Duration limit = answers ? PORTS_TIMEOUT : dataplane.roundTrip(vtep).extend(TIMEOUT, 2);
      if (checked || waited.compareTo(limit) > 0) {
        return new UnderlayPath(path.mtu(), answers, path.quality(), probes.lostPorts());
      }
      Thread.sleep(POLL_MILLIS);
    }
  }
}
