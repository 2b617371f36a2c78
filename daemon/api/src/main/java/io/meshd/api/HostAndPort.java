package io.meshd.api;

import org.jspecify.annotations.Nullable;

/**
 * Splits and joins {@code host:port}, with an IPv6 address in brackets (RFC 3986 section 3.2.2).
 * Checks neither part: each caller has its own rules and error messages.
 *
 * @param host without brackets
 * @param port the text after the colon; null if there is none
 */
public record HostAndPort(String host, @Nullable String port) {
  /** Parses a host with an optional port. An IPv6 address without brackets has no port. */
  public static HostAndPort parse(String text) {
    int colon = text.lastIndexOf(':');
    int end = text.lastIndexOf(']');
    if (text.startsWith("[") && end > 0) {
      return new HostAndPort(
          text.substring(1, end), colon > end ? text.substring(colon + 1) : null);
    }
    return colon >= 0 && text.indexOf(':') == colon
        ? new HostAndPort(text.substring(0, colon), text.substring(colon + 1))
        : new HostAndPort(text, null);
  }

  /** Splits a text that should end in a port: at the last colon, even if IPv6 has no brackets. */
  public static HostAndPort split(String text) {
    int colon = text.endsWith("]") ? -1 : text.lastIndexOf(':');
    String host = colon < 0 ? text : text.substring(0, colon);
    return new HostAndPort(
        host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host,
        colon < 0 ? null : text.substring(colon + 1));
  }

  /** Formats as {@code 10.0.0.1:80} or {@code [fd00::1]:80}. */
  public static String join(String host, int port) {
    return bracketed(host) + ":" + port;
  }

  /** Puts an IPv6 address in brackets, and leaves any other host as it is. */
  public static String bracketed(String host) {
    return host.indexOf(':') < 0 ? host : "[" + host + "]";
  }

  /** Throws {@link NumberFormatException} if the port is missing or not a number. */
  public int portNumber() {
    return Integer.parseInt(String.valueOf(port));
  }
}
