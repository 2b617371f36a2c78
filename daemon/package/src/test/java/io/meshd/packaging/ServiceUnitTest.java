package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The settings of meshd.service on which docs/reference/SECURITY.md relies. */
class ServiceUnitTest {
  private static List<String> lines() throws IOException {
    return Files.readAllLines(Path.of("meshd.service"));
  }

  /** The words of all lines with this key. */
  private static List<String> values(String key) throws IOException {
    return lines().stream()
        .filter(line -> line.startsWith(key + "="))
        .flatMap(line -> Stream.of(line.substring(key.length() + 1).split(" ", -1)))
        .toList();
  }

  @Test
  void everyCapabilityIsListedWithItsPurpose() throws IOException {
    List<String> comments = lines().stream().filter(line -> line.startsWith("# ")).toList();
    List<String> capabilities = values("CapabilityBoundingSet");
    assertTrue(capabilities.contains("CAP_NET_ADMIN"), capabilities.toString());
    for (String capability : capabilities) {
      String purpose = "# [A-Z_, ]*\\b" + capability.substring("CAP_".length()) + "[A-Z_, ]*: .*";
      assertTrue(comments.stream().anyMatch(line -> line.matches(purpose)), capability);
    }
  }

  @Test
  void sandboxHasItsRestrictions() throws IOException {
    assertEquals(List.of("yes"), values("NoNewPrivileges"));
    List<String> calls = values("SystemCallFilter");
    assertTrue(
        calls.containsAll(List.of("~@clock", "@module", "@reboot", "@swap")), calls::toString);
    assertEquals(List.of("closed"), values("DevicePolicy"));
    assertEquals(List.of("/dev/net/tun", "rw"), values("DeviceAllow"));
    assertEquals(List.of("net", "mnt", "uts"), values("RestrictNamespaces"));
    assertEquals(
        List.of("AF_UNIX", "AF_INET", "AF_INET6", "AF_NETLINK", "AF_PACKET"),
        values("RestrictAddressFamilies"));
  }

  @Test
  void memoryReachesNoDisk() throws IOException {
    assertEquals(List.of("0"), values("MemorySwapMax"));
    assertEquals(List.of("0"), values("LimitCORE"));
  }
}
