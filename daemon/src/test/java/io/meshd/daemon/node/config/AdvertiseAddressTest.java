package io.meshd.daemon.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.config.AdvertiseAddress.Candidate;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdvertiseAddressTest {
  @ParameterizedTest
  @CsvSource({
    "127.0.0.1,                127.0.0.1, 2377",
    "127.0.0.1:2400,           127.0.0.1, 2400",
    "::1,                      ::1,       2377",
    "[::1],                    ::1,       2377",
    "[0:0:0:0:0:0:0:1]:2400,   ::1,       2400"
  })
  void acceptsOwnAddressWithAndWithoutPort(String text, String ip, int port) {
    assertEquals(
        new AdvertiseAddress(ip, port), AdvertiseAddress.resolve("--advertise-addr", text));
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.9, 127.0.0.9", "[ff02::7]:2377, ff02::7"})
  void refusesAddressOfOtherMachine(String text, String named) {
    ApiException refusal =
        assertThrows(ApiException.class, () -> AdvertiseAddress.resolve("--advertise-addr", text));
    assertTrue(
        String.valueOf(refusal.getMessage())
            .contains("translated to it (NAT): " + named + " is neither (it has "),
        refusal::getMessage);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1,         10.0.0.1:2377",
    "n1:2400,          n1:2400",
    "fd00::1,          [fd00::1]:2377",
    "[fd00::1],        [fd00::1]:2377",
    "[fd00::1]:2400,   [fd00::1]:2400"
  })
  void addsDefaultPortToManagerAddress(String text, String asked) {
    assertEquals(asked, AdvertiseAddress.ofManager(text));
  }

  @Test
  void choosesAddressOnRouteToManager() {
    assertEquals("127.0.0.1", AdvertiseAddress.towards(List.of("127.0.0.1:2377")).ip());
    assertEquals("::1", AdvertiseAddress.towards(List.of("[::1]:2377")).ip());
  }

  @Test
  void choosesOnlyAddressOfHardware(@TempDir Path interfaces) throws Exception {
    Candidate hardware = new Candidate("eth0", "192.0.2.1", 24);
    Candidate bridge = new Candidate("br-0123456789ab", "172.18.0.1", 16);
    Candidate linkLocal = new Candidate("usb0", "169.254.3.4", 16);
    List<Candidate> all = List.of(bridge, linkLocal, hardware);
    assertEquals(
        "could not choose an IP address to advertise since this system has multiple addresses on"
            + " different interfaces (172.18.0.1 on br-0123456789ab and 192.0.2.1 on eth0)",
        assertThrows(ApiException.class, () -> AdvertiseAddress.onlyAddress(all, interfaces))
            .text());
    Files.createDirectories(interfaces.resolve("eth0/device"));
    Files.createDirectories(interfaces.resolve("usb0/device"));
    assertEquals("192.0.2.1", AdvertiseAddress.onlyAddress(all, interfaces));
    assertEquals(
        "172.18.0.1", AdvertiseAddress.onlyAddress(List.of(bridge, linkLocal), interfaces));
  }

  @Test
  void namesLostAddress() throws SocketException {
    assertNull(AdvertiseAddress.explainLost("127.0.0.1"));
    assertNull(AdvertiseAddress.explainLost("::1"));
    String explanation = String.valueOf(AdvertiseAddress.explainLost("192.0.2.7"));
    assertTrue(
        explanation.startsWith(
            "this node's address in the cluster is 192.0.2.7, which this machine no longer has (it has "),
        explanation);
  }

  @ParameterizedTest
  @CsvSource({
    "--advertise-addr, 0.0.0.0, advertise",
    "--advertise-addr, ::, advertise",
    "--data-path-addr, 0.0.0.0:2000, data path"
  })
  void refusesUnspecifiedAddressInDockersWords(String flag, String text, String subject) {
    String error =
        assertThrows(ApiException.class, () -> AdvertiseAddress.resolve(flag, text)).text();
    assertTrue(error.startsWith(subject + " address must be a non-zero IP address"), error);
  }
}
