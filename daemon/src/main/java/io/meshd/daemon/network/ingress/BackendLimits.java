package io.meshd.daemon.network.ingress;

/**
 * How long a client's connection waits for a backend.
 *
 * @param connectNanos until a backend accepts, while another one can be tried
 * @param lastConnectNanos until the last one accepts
 * @param successorNanos for another backend, after the last sign of one
 */
record BackendLimits(long connectNanos, long lastConnectNanos, long successorNanos) {
  static final BackendLimits ORDINARY =
      new BackendLimits(
          ProxiedConnection.CONNECT_NANOS,
          ProxiedConnection.LAST_CONNECT_NANOS,
          PortContext.SUCCESSOR_NANOS);
}
