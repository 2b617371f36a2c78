package io.meshd.daemon.network.peers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.gossip.MemberStatus;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.PushPull.Liveness;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PeerTableTest {
  private static MemberStatus n2(Liveness state) {
    return new MemberStatus(
        "n2",
        Address.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1)),
        Map.of(),
        state,
        1);
  }

  @Test
  void returningNodeNeverSeemsToHaveNoEndpoints() {
    PeerTable table = new PeerTable("n1", () -> {}, () -> {}, Duration.ofDays(1));
    table.member(n2(Liveness.ALIVE));
    table.complete("net", "n2");
    table.member(n2(Liveness.DEAD));
    assertEquals(Set.of("n2"), table.facts().recentlyDead());
    table.member(n2(Liveness.ALIVE));
    assertNull(table.facts().announced("n2", "net"));
    table.complete("net", "n2");
    assertEquals(Map.of(), table.facts().announced("n2", "net"));
  }

  @Test
  void deadNodeIsGivenUpWithoutLeader() {
    PeerTable table = new PeerTable("n1", () -> {}, () -> {}, Duration.ofMillis(1));
    table.member(n2(Liveness.DEAD));
    await().until(() -> table.facts().recentlyDead().isEmpty());
  }
}
