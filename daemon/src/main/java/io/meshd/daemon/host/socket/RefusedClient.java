package io.meshd.daemon.host.socket;

import java.net.InetAddress;

/**
 * A client that a published port's allow-list has refused.
 *
 * @param protocol tcp or udp
 * @param port that the client asked for
 * @param count connections or packets
 * @param unixMillis time of the last one
 */
public record RefusedClient(
    InetAddress address, String protocol, int port, long count, long unixMillis) {
  /** Clients that are reported for each ingress port, and for all host-mode ports together. */
  public static final int KEPT = 64;
}
