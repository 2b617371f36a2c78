package io.meshd.daemon.network.ingress;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The sessions of a published UDP port, grouped by client; on its loop. */
final class UdpShares {
  private final Map<Long, Set<UdpSession>> byClient = new HashMap<>();

  /**
   * Sessions of the client that had the most when a session last began. Some may have ended since,
   * and another client may have more.
   */
  private Set<UdpSession> largest = Set.of();

  /**
   * @param client of {@link Client#limitKey}
   */
  void entered(long client, UdpSession session) {
    Set<UdpSession> own = byClient.computeIfAbsent(client, _ -> new LinkedHashSet<>());
    own.add(session);
    if (own.size() > largest.size()) {
      largest = own;
    }
  }

  void left(long client, UdpSession session) {
    Set<UdpSession> own = byClient.get(client);
    if (own != null && own.remove(session) && own.isEmpty()) {
      byClient.remove(client);
    }
  }

  /** The sessions of a client that has the most, or nearly the most; the oldest first. */
  Set<UdpSession> largest() {
    return largest;
  }
}
