package io.meshd.daemon.state;

import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FloatingIpsTest {
  private static PortConfig port(String mode, @Nullable String hostIp, String... floating) {
    return new PortConfig(null, "tcp", 80, 443, mode, hostIp, null, null, List.of(floating));
  }

  private static void assertRefused(String reason, PortConfig port) {
    Refusal refusal =
        assertThrows(
            Refusal.class, () -> FloatingIps.check(with(spec("web", 1), null, port), List.of()));
    String message = String.valueOf(refusal.getMessage());
    assertTrue(message.contains("of port 443/tcp: " + reason), message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "web",
        "192.0.2",
        "192.0.2.50/24",
        "0.0.0.0",
        "127.0.0.2",
        "169.254.1.1",
        "224.0.0.18",
        "255.255.255.255",
        "::",
        "fe80::1",
        "ff02::1",
        "::ffff:192.0.2.50",
        "2001:db8::1%eth0"
      })
  void refusesAllButUnicastAddresses(String text) {
    assertRefused("use a unicast", port("ingress", null, text));
  }

  @Test
  void refusesHostModeAndHostIp() {
    assertRefused("the port is published in host mode", port("host", null, "192.0.2.50"));
    assertRefused("the port is already limited", port("ingress", "192.0.2.1", "192.0.2.50"));
  }

  @Test
  void servicesShareAPortNumberOnDifferentFloatingAddresses() {
    TestCluster cluster = TestCluster.of(3);
    cluster.done(service("a", "192.0.2.50"));
    cluster.done(service("b", "192.0.2.51"));
    assertTrue(cluster.refusal(service("c", "192.0.2.51")).contains("in use by service 'b'"));
    assertTrue(cluster.refusal(service("c", "nowhere")).startsWith("invalid floating address"));
  }

  private static ServiceSpec constrained(String value, PortConfig... ports) {
    return SpecOutline.withLabels(
        with(spec("web", 1), null, ports), Map.of(FloatingConstraints.KEY, value));
  }

  @Test
  void nodesWithoutATaskKnowTheConstraints() {
    ServiceSpec spec =
        constrained("[node.hostname != host1, 'node.id!=n3']", port("ingress", null, "192.0.2.50"));
    FloatingIps.checkConstraints(spec);
    List<String> constraints = FloatingConstraints.of(SpecOutline.of(spec).labels());
    assertEquals(
        List.of("n2"),
        TestCluster.of(3).state().nodes().values().stream()
            .filter(node -> FloatingIps.mayHold(constraints, node))
            .map(NodeRecord::id)
            .toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "edge", "node.edge==true", "node.ip==lan", "node.role==worker,"})
  void refusesInvalidConstraints(String value) {
    ServiceSpec spec = constrained(value, port("ingress", null, "192.0.2.50"));
    assertThrows(IllegalArgumentException.class, () -> FloatingIps.checkConstraints(spec));
  }

  @Test
  void refusesConstraintsWithoutAFloatingAddress() {
    ServiceSpec spec = constrained("node.role==worker");
    assertThrows(IllegalArgumentException.class, () -> FloatingIps.checkConstraints(spec));
  }

  private static Command service(String name, String address) {
    return TestCluster.createService(
        name, with(spec(name, 1), null, port("ingress", null, address)));
  }

  @Test
  void portsConflictOnlyOnACommonAddressInAnySpelling() {
    PortConfig port = port("ingress", null, "192.0.2.50", "2001:DB8:0::50", "2001:db8::50");
    assertEquals(List.of("192.0.2.50", "2001:db8::50"), FloatingIps.of(port));
    assertTrue(FloatingIps.shareAddress(port, port("ingress", null, "2001:db8::0050")));
    assertTrue(FloatingIps.shareAddress(port, port("ingress", "192.0.2.50")));
    assertTrue(FloatingIps.shareAddress(port, port("host", null)));
    assertFalse(FloatingIps.shareAddress(port, port("ingress", null, "192.0.2.51")));
    assertFalse(FloatingIps.shareAddress(port, port("ingress", "192.0.2.1")));
  }
}
