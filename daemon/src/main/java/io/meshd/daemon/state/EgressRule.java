package io.meshd.daemon.state;

import io.meshd.ipam.AddressSet;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One item of a service's {@code allow-to}: {@code public}, an address or a subnet, with ports as
 * in an {@link AllowRule}. An IPv6 address needs brackets before ports.
 *
 * @param text as the user wrote it
 * @param block an address or CIDR block; null for {@code public}
 */
public record EgressRule(String text, @Nullable String block, Ports ports) {
  private static final int MAX_LENGTH = 200;
  private static final List<Pattern> FORMS =
      Stream.of(
              "(public|[0-9.]+)((?:/\\d+)?)(:[^:]*|)",
              "\\[([0-9a-f:./]+)]((?:/\\d+)?)(:[^:]*|)",
              "([0-9a-f:.]+)(/\\d+)(:[^:]*|)",
              "([0-9a-f:.]+)()()")
          .map(Pattern::compile)
          .toList();

  /** {@code protocol}: as in the IPv4 header, where ICMP includes ICMPv6; 0 for all. */
  public record Ports(int protocol, int first, int last) {
    boolean contain(int otherProtocol, int port) {
      return (protocol == 0 || protocol == otherProtocol) && first <= port && port <= last;
    }
  }

  /**
   * @throws IllegalArgumentException saying what is wrong
   */
  public static EgressRule parse(String text) {
    if (text.length() > MAX_LENGTH) {
      throw new IllegalArgumentException("it is longer than " + MAX_LENGTH + " characters");
    }
    for (Pattern form : FORMS) {
      Matcher parts = form.matcher(text.toLowerCase(Locale.ROOT));
      String to = parts.matches() ? parts.group(1) + parts.group(2) : "";
      if (to.equals("public") || isBlock(to)) {
        AllowRule ports = AllowRule.parse("*" + parts.group(3));
        return new EgressRule(
            text,
            to.equals("public") ? null : to,
            new Ports(ports.protocol(), ports.firstPort(), ports.lastPort()));
      }
    }
    throw new IllegalArgumentException(
        "use public, an IP address or a subnet, as in public:443, 10.1.0.0/16,"
            + " [2001:db8::1]:53/udp; names of hosts and services are not supported");
  }

  static boolean isBlock(String text) {
    try {
      var _ = AddressSet.parse(List.of(text));
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }
}
