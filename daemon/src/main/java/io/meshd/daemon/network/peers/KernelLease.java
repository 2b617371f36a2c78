package io.meshd.daemon.network.peers;

import java.time.Duration;
import java.util.Map;

/**
 * Gossip tag with the seconds for which a node's kernel carries frames without the daemon. Nodes
 * whose daemon carries every frame have none.
 */
final class KernelLease {
  static final String TAG = "kernel";

  /** An address may belong to somebody else after that. */
  private static final long MOST_SECONDS = 60;

  private KernelLease() {}

  static String text(Duration lease) {
    return Long.toString(lease.toSeconds());
  }

  /** The announced time; zero if there is none, or if it cannot be read. */
  static Duration of(Map<String, String> tags) {
    try {
      return Duration.ofSeconds(
          Math.clamp(Long.parseLong(tags.getOrDefault(TAG, "0")), 0, MOST_SECONDS));
    } catch (NumberFormatException e) {
      return Duration.ZERO;
    }
  }
}
