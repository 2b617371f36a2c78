package io.meshd.daemon.state.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Device;
import io.meshd.daemon.state.AllowRule;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.EgressRule;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Placement constraints, items of allow-from and allow-to, and devices. */
class RulesFuzzTest {
  private final NodeRecord node =
      Objects.requireNonNull(TestCluster.of(1).state().nodes().get("n1"));

  static Stream<String> seeds() {
    return Stream.of(
        "node.labels.zone != a*",
        "node.ip==192.0.2.0/24",
        "node.ip == fd00::1",
        "engine.labels.os==linux",
        "service/we*b:80-90/udp",
        "container/a.b:icmp",
        "public:443",
        "[fd00::1]:53/udp",
        "10.0.0.0/8:1-9",
        "/dev/fuse:/dev/x:rw",
        "nvidia.com/gpu=all");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void parsesOrRefuses(String text) {
    constraint(text);
    accepts(() -> Constraint.checkAddress(text));
    accepts(() -> device(text));
    accepts(() -> allowRule(text));
    accepts(
        () ->
            assertTrue(
                String.valueOf(EgressRule.parse(text).block()).matches("null|[0-9a-f:./]+")));
  }

  private static void accepts(Runnable parser) {
    try {
      parser.run();
    } catch (IllegalArgumentException refused) {
      assertEquals(IllegalArgumentException.class, refused.getClass());
    }
  }

  private void constraint(String text) {
    Constraint parsed;
    try {
      parsed = Constraint.parse(text);
    } catch (Refusal refused) {
      return;
    }
    assertEquals(
        parsed, Constraint.parse(parsed.key() + (parsed.equal() ? "==" : "!=") + parsed.value()));
    var _ = Constraint.allMatch(List.of(text), node);
  }

  private static void device(String text) {
    Device device = Device.parse(text);
    assertTrue(device.target() == null || !(device.source() + "/").contains("/../"));
  }

  private static void allowRule(String text) {
    AllowRule rule = AllowRule.parse(text);
    assertTrue(
        0 <= rule.firstPort() && rule.firstPort() <= rule.lastPort() && rule.lastPort() <= 65_535);
    if (rule.pattern().contains("*")) {
      assertTrue(
          AllowRule.matches(rule.pattern().split("\\*", -1), rule.pattern().replace("*", "x")));
    }
  }
}
