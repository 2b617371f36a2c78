package io.meshd.daemon.network.dns;

import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts IPv4 addresses to integers and to names below in-addr.arpa (RFC 1035 section 3.5), and
 * back; parses names of IPv6 addresses below ip6.arpa (RFC 3596 section 2.5).
 */
final class ReverseNames {
  private static final Pattern NAME =
      Pattern.compile("(\\d{1,3})\\.(\\d{1,3})\\.(\\d{1,3})\\.(\\d{1,3})\\.in-addr\\.arpa");

  private static final Pattern IPV6_NAME = Pattern.compile("(?:[0-9a-f]\\.){32}ip6\\.arpa");

  private ReverseNames() {}

  /** Parses a dotted address, with or without a prefix length. */
  static int ipv4(String dotted) {
    int slash = dotted.indexOf('/');
    return Ipv4.parse(slash < 0 ? dotted : dotted.substring(0, slash));
  }

  static String name(int address) {
    return Ipv4.format(Integer.reverseBytes(address)) + ".in-addr.arpa";
  }

  /** The IPv4 address of a reverse name, or null. */
  static @Nullable Integer ipv4(DomainName name) {
    if (name.labels() != 6) {
      return null;
    }
    Matcher matcher = NAME.matcher(name.toString());
    if (!matcher.matches()) {
      return null;
    }
    int address = 0;
    for (int group = 4; group >= 1; group--) {
      int octet = Integer.parseInt(matcher.group(group));
      if (octet > 255) {
        return null;
      }
      address = (address << 8) | octet;
    }
    return address;
  }

  /** The IPv6 address of a reverse name, or null. */
  static @Nullable Ipv6 ipv6(DomainName name) {
    if (name.labels() != 34) {
      return null;
    }
    String text = name.toString();
    if (!IPV6_NAME.matcher(text).matches()) {
      return null;
    }
    long high = 0;
    long low = 0;
    for (int i = 0; i < 16; i++) {
      low |= (long) Character.digit(text.charAt(2 * i), 16) << (4 * i);
      high |= (long) Character.digit(text.charAt(32 + 2 * i), 16) << (4 * i);
    }
    return new Ipv6(high, low);
  }
}
