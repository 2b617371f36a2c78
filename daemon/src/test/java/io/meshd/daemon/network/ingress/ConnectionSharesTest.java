package io.meshd.daemon.network.ingress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class ConnectionSharesTest {
  private static final long GREEDY = 1;
  private static final long NEIGHBOUR = 2;

  private final ConnectionShares limiter = new ConnectionShares(1600);

  @Test
  void singleClientGetsFifteenSixteenths() {
    assertEquals(1500, enterUntilRefused(GREEDY));
    assertEquals(IngressCounter.FAILED_SHARE, limiter.enter(GREEDY));
    assertEquals(1500, limiter.open());
  }

  @Test
  void otherClientsGetWhatGreedyClientLeaves() {
    enterUntilRefused(GREEDY);
    for (long neighbour = NEIGHBOUR; neighbour < NEIGHBOUR + 100; neighbour++) {
      assertNull(limiter.enter(neighbour));
    }
    assertEquals(IngressCounter.FAILED_LIMIT, limiter.enter(NEIGHBOUR));
  }

  @Test
  void greedyClientsConvergeToEqualShares() {
    int first = enterUntilRefused(GREEDY);
    int second = 0;
    for (int ended = 0; ended < 3000; ended++) {
      limiter.leave(GREEDY);
      first += enterUntilRefused(GREEDY) - 1;
      second += enterUntilRefused(NEIGHBOUR);
    }
    assertTrue(Math.abs(first - second) < 50, first + " and " + second);
    assertTrue(first + second > 1500, first + " and " + second);
  }

  @Test
  void closedConnectionsFreeTheirPlaces() {
    int all = enterUntilRefused(GREEDY);
    for (int i = 0; i < all; i++) {
      limiter.leave(GREEDY);
    }
    assertEquals(0, limiter.open());
    assertEquals(all, enterUntilRefused(NEIGHBOUR));
  }

  @Test
  void limitFollowsDescriptorsAndHeap() {
    assertEquals(28_672, ConnectionShares.limit(65_536, 1L << 30));
    assertEquals(81_920, ConnectionShares.limit(1 << 20, 160L << 20));
    assertEquals(81_920, ConnectionShares.limitOfMachine(1L << 30));
    assertEquals(262_144, ConnectionShares.limitOfMachine(4L << 30));
    assertEquals(458_752, ConnectionShares.limit(1 << 20, 1L << 30));
    assertEquals(1, ConnectionShares.limit(0, 1L << 30));
  }

  @Test
  void ipv6ClientsOfOneNetworkShareALimit() throws Exception {
    assertEquals(network("2001:db8:0:1::1"), network("2001:db8:0:1:ffff::2"));
    assertTrue(network("2001:db8:0:1::1") != network("2001:db8:0:2::1"));
    assertEquals(0x7f000001L, network("::ffff:127.0.0.1"));
  }

  private static long network(String address) {
    byte[] bytes = InetAddress.ofLiteral(address).getAddress();
    if (bytes.length == 4) { // Java turns a mapped address into an IPv4 one
      byte[] mapped = new byte[16];
      mapped[10] = mapped[11] = (byte) 0xff;
      System.arraycopy(bytes, 0, mapped, 12, 4);
      bytes = mapped;
    }
    return Client.limitKey(bytes);
  }

  private int enterUntilRefused(long client) {
    int entered = 0;
    while (limiter.enter(client) == null) {
      entered++;
    }
    return entered;
  }
}
