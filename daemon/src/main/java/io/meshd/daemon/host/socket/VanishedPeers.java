package io.meshd.daemon.host.socket;

import io.meshd.dataplane.sys.Libc;
import java.time.Duration;

/**
 * Tells whether the peer of a TCP connection with undelivered bytes has vanished.
 *
 * <p>Linux sends keepalive probes only while nothing is undelivered, and otherwise retransmits for
 * 15 minutes. TCP_USER_TIMEOUT would shorten that, but also ends a connection whose peer has merely
 * stopped reading. Such a peer still responds to the probes of its closed window, so this class
 * goes by responses instead of progress.
 */
public final class VanishedPeers {
  /** With a check every {@link #CHECK_INTERVAL}, a connection ends after about three minutes. */
  public static final Duration SILENCE = Duration.ofSeconds(170);

  public static final Duration CHECK_INTERVAL = Duration.ofSeconds(20);

  /** So that a few lost packets do not end a connection whose probes are minutes apart. */
  private static final int MIN_ATTEMPTS = 4;

  private static final int IPPROTO_TCP = 6;

  /** Since Linux 6.15. Before, retransmissions and window probes are up to two minutes apart. */
  private static final int TCP_RTO_MAX_MS = 44;

  /** Gives enough attempts within {@link #SILENCE}; the kernel then gives up after five minutes. */
  private static final int MAX_ATTEMPT_INTERVAL_MILLIS = 30_000;

  private VanishedPeers() {}

  /**
   * Judges a socket by its state, and keeps the kernel trying often enough for the next check.
   *
   * @param silence {@link #SILENCE}, except in tests
   */
  public static boolean check(int fd, TcpInfo info, Duration silence) {
    if (!info.hasUndelivered() || info.isClosed()) {
      return false;
    }
    Libc.setsockopt(fd, IPPROTO_TCP, TCP_RTO_MAX_MS, MAX_ATTEMPT_INTERVAL_MILLIS);
    return info.silentMillis() >= silence.toMillis() && info.unansweredAttempts() >= MIN_ATTEMPTS;
  }
}
