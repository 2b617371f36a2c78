package io.meshd.daemon.http;

import java.time.Duration;

/**
 * Limits of a network listener for unauthenticated peers, and the times in which any peer's request
 * must arrive.
 *
 * @param maxUnauthenticated open connections of unauthenticated peers; one more closes the oldest
 *     of the source that has the most
 * @param maxPerSource open connections of unauthenticated peers from one address (IPv6: one /64,
 *     apart from members); one more closes the oldest
 * @param perSecond average rate of new connections from one address; those of nodes do not count
 * @param burst new connections from one address at once
 * @param handshake time for the TLS handshake
 * @param head time for a request's line and headers, from the first byte; for an unauthenticated
 *     peer from the handshake
 * @param body time for the rest of a request
 * @param unauthenticated time for the whole connection of an unauthenticated peer
 */
public record ConnectionLimits(
    int maxUnauthenticated,
    int maxPerSource,
    int perSecond,
    int burst,
    Duration handshake,
    Duration head,
    Duration body,
    Duration unauthenticated) {

  /** The limits on :2377. A connection takes about 150 KiB at the most: 75 MiB in all. */
  public static final ConnectionLimits ORDINARY =
      new ConnectionLimits(
          512,
          64,
          50,
          200,
          Duration.ofSeconds(5),
          Duration.ofSeconds(5),
          Duration.ofSeconds(20),
          Duration.ofSeconds(45));

  /** The limits of the API over TCP. Its clients may be far away, and connect in bursts. */
  static final ConnectionLimits CLIENTS =
      new ConnectionLimits(
          256,
          128,
          20,
          200,
          Duration.ofSeconds(20),
          Duration.ofSeconds(20),
          Duration.ofSeconds(60),
          Duration.ofSeconds(45));

  /** The limits for health checks without TLS: many requests on a connection, no authentication. */
  static final ConnectionLimits PLAIN =
      new ConnectionLimits(
          512,
          256,
          1000,
          1000,
          Duration.ofSeconds(5),
          Duration.ofSeconds(5),
          Duration.ofSeconds(20),
          Duration.ofDays(365));
}
