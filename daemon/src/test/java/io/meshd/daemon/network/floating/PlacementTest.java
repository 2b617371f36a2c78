package io.meshd.daemon.network.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.host.link.HostAddress;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlacementTest {
  @ParameterizedTest
  @CsvSource({
    "192.0.2.50, 192.0.2.1, 24, true",
    "192.0.2.0, 192.0.2.1, 24, false",
    "192.0.2.255, 192.0.2.1, 24, false",
    "192.0.2.255, 192.0.2.1, 23, true",
    "192.0.3.1, 192.0.2.1, 24, false",
    "192.0.1.1, 192.0.2.1, 24, false",
    "192.0.2.2, 192.0.2.1, 32, false",
    "2001:db8::50, 2001:db8::1, 64, true",
    "2001:db8:1::50, 2001:db8::1, 64, false",
    "192.0.2.50, 2001:db8::1, 0, false"
  })
  void onlyHostAddressesOfASubnetCount(String address, String own, int length, boolean expected) {
    assertEquals(expected, Placement.isHostIn(address, new HostAddress(1, own, length, false)));
  }

  @Test
  void nodesOwnAddressIsNeverUsed() {
    List<HostAddress> all = List.of(new HostAddress(1, "192.0.2.1", 24, false));
    assertEquals(
        "it is one of this node's own addresses",
        assertThrows(IOException.class, () -> Placement.find("192.0.2.1", all)).getMessage());
  }
}
