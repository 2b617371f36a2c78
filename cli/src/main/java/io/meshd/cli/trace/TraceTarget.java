package io.meshd.cli.trace;

import io.meshd.api.HostAndPort;
import io.meshd.cli.grammar.UsageFailure;

/**
 * The destination of a traced packet.
 *
 * @param host a name or an address, IPv6 without brackets
 * @param port 0 for a ping
 * @param protocol tcp or udp
 */
record TraceTarget(String host, int port, String protocol) {
  private static final int LAST_PORT = 65_535;

  /**
   * @param text {@code DST}, {@code DST:PORT} or {@code DST:PORT/udp}; IPv6: {@code [DST]:PORT}
   */
  static TraceTarget parse(String text) {
    boolean ipv6 = text.matches("[0-9a-fA-F:.]+") && text.indexOf(':') < text.lastIndexOf(':');
    HostAndPort parts = ipv6 ? new HostAndPort(text, null) : HostAndPort.split(text);
    String end = parts.port();
    if (end == null) {
      return new TraceTarget(parts.host(), 0, "tcp");
    }
    int slash = end.indexOf('/');
    String number = slash < 0 ? end : end.substring(0, slash);
    String protocol = slash < 0 ? "tcp" : end.substring(slash + 1);
    int port = number.matches("[0-9]{1,5}") ? Integer.parseInt(number) : 0;
    if (text.equals(":" + end)
        || port < 1
        || port > LAST_PORT
        || !(protocol.equals("tcp") || protocol.equals("udp"))) {
      throw UsageFailure.plain(
          "invalid destination \"%s\": expected NAME, NAME:PORT or NAME:PORT/udp".formatted(text));
    }
    return new TraceTarget(parts.host(), port, protocol);
  }
}
