package io.meshd.daemon.network.dns;

import java.util.function.IntSupplier;

/**
 * How long the name server waits for others.
 *
 * @param attemptMillis for the answer of an upstream resolver; read for each attempt
 * @param skipMillis until a dead resolver is asked again
 * @param idleSeconds for the next query on a TCP connection
 */
record TimeLimits(IntSupplier attemptMillis, int skipMillis, int idleSeconds) {
  static final TimeLimits ORDINARY =
      new TimeLimits(
          () -> UpstreamExchange.ATTEMPT_MILLIS,
          DeadResolvers.SKIP_MILLIS,
          TcpQueries.IDLE_SECONDS);
}
