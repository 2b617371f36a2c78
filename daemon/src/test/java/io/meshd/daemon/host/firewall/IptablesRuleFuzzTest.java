package io.meshd.daemon.host.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Rules as {@code iptables -S} prints them. */
class IptablesRuleFuzzTest {
  static Stream<String> seeds() {
    return Stream.of(
        "! -s 10.0.0.0/8 -p tcp -m multiport --dports 80,443 -j REJECT --reject-with tcp-reset",
        "-m comment --comment \"a \\\" -j DROP\" -g DOCKER",
        "-m comment --comment \"" + "\\a".repeat(8000));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void parsesAnyText(String text) {
    IptablesRule rule = IptablesRule.parse(text);
    var _ = rule.isUnconditional();
    // Quotes that iptables would not print may pair up differently in the formatted text.
    if (!text.contains("\"") && text.chars().allMatch(c -> c >= ' ' && c <= '~')) {
      assertEquals(rule, IptablesRule.parse(rule.toString()));
    }
    assertTrue(text.contains(rule.denies() ? rule.target() : ""));
  }
}
