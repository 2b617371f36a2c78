package io.meshd.ipam;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** IP addresses, subnets and lists of them. */
class AddressesFuzzTest {
  static Stream<String> seeds() {
    return Stream.of(
        "10.0.1.3", "10.0.1.7/24", "fd00:9::7", "fd00::/64", "::ffff:192.0.2.1/120,1.2.3.4,::/0");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void parsesOrRefuses(String text) {
    survivesFormatting(text, each -> Ipv4.format(Ipv4.parse(each)));
    survivesFormatting(text, Ipv6::parse);
    survivesFormatting(text, Cidr::parse);
    survivesFormatting(text, Cidr6::parse);
    String[] entries = text.split(",", -1);
    AddressSet set = parsed(text, _ -> AddressSet.parse(List.of(entries)));
    if (set != null) {
      for (String entry : entries) {
        InetAddress first = InetAddress.ofLiteral(entry.split("/", -1)[0]);
        // A wide IPv6 block contains no IPv4-mapped address.
        assertTrue(
            set.contains(first) || (first instanceof Inet4Address && entry.contains(":")), entry);
      }
    }
  }

  private static void survivesFormatting(String text, Function<String, Object> parser) {
    Object value = parsed(text, parser);
    if (value != null) {
      assertEquals(value, parser.apply(value.toString()));
    }
  }

  private static <T> @Nullable T parsed(String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException refused) {
      assertEquals(IllegalArgumentException.class, refused.getClass());
      return null;
    }
  }
}
