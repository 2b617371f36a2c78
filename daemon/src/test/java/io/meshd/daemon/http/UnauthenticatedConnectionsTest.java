package io.meshd.daemon.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class UnauthenticatedConnectionsTest {
  private static final ConnectionLimits LIMITS =
      new ConnectionLimits(
          6,
          4,
          2,
          5,
          Duration.ofSeconds(1),
          Duration.ofSeconds(1),
          Duration.ofSeconds(1),
          Duration.ofSeconds(1));

  private final MemberAddresses members = new MemberAddresses();
  private long now;
  private final UnauthenticatedConnections<String> connections =
      new UnauthenticatedConnections<>(LIMITS, members::contains, () -> now);

  private static InetAddress at(String address) {
    return InetAddress.ofLiteral(address);
  }

  @Test
  void fullSourceEvictsItsOldestConnection() {
    for (String each : new String[] {"a", "b", "c", "d"}) {
      assertNull(connections.admit(each, at("10.0.0.1")).evicted());
    }
    UnauthenticatedConnections.Admission<String> fifth = connections.admit("e", at("10.0.0.1"));
    assertEquals("a", fifth.evicted());
    assertEquals(RefusalReason.SOURCE_CROWD, fifth.why());
    assertEquals(4, connections.size());
  }

  @Test
  void fullListenerEvictsFromLargestSource() {
    for (String each : new String[] {"a", "b", "c", "d"}) {
      assertNull(connections.admit(each, at("10.0.0.1")).evicted());
    }
    assertNull(connections.admit("node", at("10.0.0.2")).evicted());
    assertNull(connections.admit("f", at("10.0.0.3")).evicted());
    UnauthenticatedConnections.Admission<String> seventh = connections.admit("g", at("10.0.0.4"));
    assertEquals("a", seventh.evicted());
    assertEquals(RefusalReason.CROWD, seventh.why());
    assertEquals("b", connections.admit("h", at("10.0.0.5")).evicted());
  }

  @Test
  void limitsRatePerSourceButNotForNodes() {
    for (int i = 0; i < 5; i++) {
      assertNull(connections.admit("s" + i, at("10.0.0.1")).refused());
      connections.remove("s" + i, false);
    }
    assertEquals(RefusalReason.SOURCE_RATE, connections.admit("x", at("10.0.0.1")).refused());
    assertNull(connections.admit("y", at("10.0.0.2")).refused());
    now += Duration.ofMillis(600).toNanos();
    for (int i = 0; i < 20; i++) {
      assertNull(connections.admit("n" + i, at("10.0.0.1")).refused());
      connections.remove("n" + i, true);
    }
    connections.admit("z", at("10.0.0.1"));
    assertNotNull(connections.admit("z2", at("10.0.0.1")).refused());
  }

  @Test
  void countsIpv6SourcesBySlash64() {
    for (int i = 0; i < 4; i++) {
      assertNull(connections.admit("s" + i, at("2001:db8::" + i)).evicted());
    }
    assertEquals("s0", connections.admit("s4", at("2001:db8::99")).evicted());
    assertNull(connections.admit("t", at("2001:db8:1::1")).evicted());
  }

  @Test
  void memberHasItsOwnShareBesideNeighboursInItsSlash64() {
    members.set(Map.of("n2", Set.of(at("2001:db8::2"))));
    members.authenticated("n2", at("2001:db8::abc"));
    for (int i = 0; i < LIMITS.burst(); i++) {
      assertNull(connections.admit("s" + i, at("2001:db8::f" + i)).refused());
    }
    assertEquals(RefusalReason.SOURCE_RATE, connections.admit("x", at("2001:db8::99")).refused());
    assertNull(connections.admit("listed", at("2001:db8::2")).refused());
    assertNull(connections.admit("used", at("2001:db8::abc")).refused());

    members.set(Map.of());
    assertEquals(RefusalReason.SOURCE_RATE, connections.admit("y", at("2001:db8::2")).refused());
    assertEquals(RefusalReason.SOURCE_RATE, connections.admit("z", at("2001:db8::abc")).refused());
    connections.remove("listed", false);
    assertEquals(LIMITS.maxPerSource() + 1, connections.size());
  }

  @Test
  void floodFromManyAddressesDoesNotEvictMember() {
    members.set(Map.of("n2", Set.of(at("10.0.0.2"))));
    assertNull(connections.admit("node1", at("10.0.0.2")).evicted());
    assertNull(connections.admit("node2", at("10.0.0.2")).evicted());
    for (int i = 0; i < 200; i++) {
      String evicted = connections.admit("s" + i, at("10.1.0." + i)).evicted();
      assertTrue(evicted == null || evicted.startsWith("s"), evicted);
    }
    assertEquals(LIMITS.maxUnauthenticated(), connections.size());
  }
}
