package io.meshd.daemon.host.socket;

import org.jspecify.annotations.Nullable;

/**
 * A port on which the daemon itself listens in the host's namespace.
 *
 * @param protocol tcp or udp
 * @param address a literal in canonical form; null for all addresses of both families
 */
public record ListeningPort(String protocol, @Nullable String address, int port) {
  /** Whether the port has an address of this family. */
  public boolean isIn(boolean ipv6) {
    return address == null || address.contains(":") == ipv6;
  }

  @Override
  public String toString() {
    return port + "/" + protocol;
  }
}
