package io.meshd.daemon.state;

import io.meshd.api.HostAndPort;

/**
 * The address of a node's control port (:2377), as written in the state, in URIs and by {@code node
 * ls}: 10.0.0.1:2377 or [fd00::1]:2377.
 *
 * @param ip without brackets, IPv6 in the form of RFC 5952
 */
public record ControlAddress(String ip, int port) {
  /** Parses a {@link NodeRecord#controlAddress}. */
  public static ControlAddress parse(String text) {
    HostAndPort parts = HostAndPort.split(text);
    return new ControlAddress(parts.host(), parts.portNumber());
  }

  @Override
  public String toString() {
    return HostAndPort.join(ip, port);
  }
}
