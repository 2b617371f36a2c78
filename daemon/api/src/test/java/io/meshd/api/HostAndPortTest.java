package io.meshd.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import org.junit.jupiter.api.Test;

class HostAndPortTest {
  @Test
  void separatesHostFromPortAndRemovesBrackets() {
    Map.of(
            "10.0.0.1:2377", new HostAndPort("10.0.0.1", "2377"),
            "[fd00::1]:2377", new HostAndPort("fd00::1", "2377"),
            "[fd00::1]", new HostAndPort("fd00::1", null),
            "eth0", new HostAndPort("eth0", null),
            "web:53/udp", new HostAndPort("web", "53/udp"),
            "web:", new HostAndPort("web", ""),
            ":80", new HostAndPort("", "80"),
            "", new HostAndPort("", null))
        .forEach(
            (text, expected) -> {
              assertEquals(expected, HostAndPort.parse(text), text);
              assertEquals(expected, HostAndPort.split(text), text);
            });
  }

  @Test
  void onlySplitFindsPortAfterIpv6WithoutBrackets() {
    assertEquals(new HostAndPort("fd00::1:80", null), HostAndPort.parse("fd00::1:80"));
    assertEquals(new HostAndPort("fd00::1", "80"), HostAndPort.split("fd00::1:80"));
  }

  @Test
  void joinPutsOnlyIpv6InBrackets() {
    assertEquals("10.0.0.1:80", HostAndPort.join("10.0.0.1", 80));
    assertEquals("[fd00::1]:80", HostAndPort.join("fd00::1", 80));
  }

  @Test
  void portNumberRefusesMissingOrNonNumericPort() {
    assertEquals(80, HostAndPort.parse("web:80").portNumber());
    assertThrows(NumberFormatException.class, HostAndPort.parse("web")::portNumber);
    assertThrows(NumberFormatException.class, HostAndPort.parse("web:http")::portNumber);
  }
}
