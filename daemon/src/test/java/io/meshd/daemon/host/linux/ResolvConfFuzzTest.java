package io.meshd.daemon.host.linux;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The host's and containers' resolv.conf. */
class ResolvConfFuzzTest {
  static Stream<byte[]> seeds() {
    return Stream.of(
            "# comment\nnameserver 127.0.0.53\nnameserver fe80::1%eth0\r\n",
            "domain a\nsearch\tb.example c\noptions ndots:2 edns0\n")
        .map(text -> text.getBytes(ISO_8859_1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void parsesAnyText(byte[] input) {
    ResolvConf parsed = ResolvConf.parse(new String(input, ISO_8859_1));
    var _ = ResolvConf.loopback(parsed.nameservers());
    // A control character that ended a word may now end a line, where it is stripped.
    ResolvConf written = ResolvConf.parse(parsed.text());
    if (parsed.text().chars().allMatch(c -> c >= ' ' || c == '\n')) {
      assertEquals(parsed, written);
    }
  }
}
