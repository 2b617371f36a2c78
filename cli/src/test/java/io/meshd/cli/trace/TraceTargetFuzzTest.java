package io.meshd.cli.trace;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.HostAndPort;
import io.meshd.cli.grammar.UsageFailure;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The destination of {@code meshctl trace}. */
class TraceTargetFuzzTest {
  static Stream<String> seeds() {
    return Stream.of("web", "web:53/udp", "fd00::1", "[fd00::1]:80");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void parsesOrRefuses(String text) {
    var _ = HostAndPort.parse(text);
    try {
      TraceTarget target = TraceTarget.parse(text);
      assertTrue(target.port() >= 0 && target.port() <= 65_535);
      assertTrue(text.contains(target.host()));
    } catch (UsageFailure refused) {
      assertNotNull(refused.getMessage());
    }
  }
}
