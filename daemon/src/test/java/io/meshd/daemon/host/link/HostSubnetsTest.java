package io.meshd.daemon.host.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class HostSubnetsTest {
  @Test
  void findsRoutesThatOverlapSubnet() throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path host = scratch.make("host");
      ScratchNamespaces.ip(
          host,
          "link add name d0 type bridge",
          "link set dev d0 up",
          "route add default dev d0",
          "route add 10.9.0.0/16 dev d0",
          "route add ::/0 dev d0",
          "route add fd00:9::/48 dev d0");
      assertEquals(List.of("10.9.0.0/16"), over(host, "10.9.1.0/24"));
      assertEquals(List.of("fd00:9::/48"), over(host, "fd00:9:0:1::/64"));
      assertEquals(List.of(), over(host, "fd00:8::/64"));
      assertFalse(HostSubnets.routes(host).contains("fd00:9::/48")); // bridges have IPv4 alone
    }
  }

  /** A VPN that takes all traffic adds them beside the host's own default route. */
  @Test
  void halvesOfDefaultRouteLeaveAllSubnetsFree() throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path host = scratch.make("host");
      ScratchNamespaces.ip(
          host,
          "link add name vpn type bridge",
          "link set dev vpn up",
          "route add 0.0.0.0/1 dev vpn",
          "route add 128.0.0.0/1 dev vpn",
          "route add ::/1 dev vpn",
          "route add 8000::/1 dev vpn");
      assertEquals(List.of(), over(host, "10.9.1.0/24"));
      assertEquals(List.of(), over(host, "fd00:8::/64"));
      assertEquals("172.17.0.0/16", HostSubnets.firstFree(17, HostSubnets.narrowRoutes(host)));
    }
  }

  private static List<String> over(Path netns, String subnet) throws IOException {
    return HostSubnets.hostRoutes(netns).stream()
        .filter(route -> route.overlaps(subnet))
        .map(HostSubnets.Route::destination)
        .toList();
  }
}
