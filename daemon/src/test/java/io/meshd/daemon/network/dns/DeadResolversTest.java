package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which resolvers are asked after which time-outs; the test sets the time. */
class DeadResolversTest {
  private static final long SECOND = 1_000_000_000L;

  private final InetSocketAddress first = new InetSocketAddress("127.53.9.1", 53);
  private final InetSocketAddress second = new InetSocketAddress("127.53.9.2", 53);
  private final List<InetSocketAddress> both = List.of(first, second);
  private final DeadResolvers silence = new DeadResolvers(DeadResolvers.SKIP_MILLIS);

  @Test
  void skipsDeadResolverForTwoSeconds() {
    silence.timedOut(first, 0, 3 * SECOND);
    assertEquals(List.of(second), silence.selectServers(both, 4 * SECOND));
    assertEquals(both, silence.selectServers(both, 5 * SECOND));
  }

  @Test
  void resolverThatAnswersOtherQueriesIsAlive() {
    silence.answered(first, 2 * SECOND);
    silence.timedOut(first, SECOND, 4 * SECOND);
    assertEquals(both, silence.selectServers(both, 4 * SECOND));
    // The resolver's answer is older than the next query that it leaves unanswered.
    silence.timedOut(first, 3 * SECOND, 6 * SECOND);
    assertEquals(List.of(second), silence.selectServers(both, 6 * SECOND));
    silence.answered(first, 7 * SECOND);
    assertEquals(both, silence.selectServers(both, 7 * SECOND));
  }

  @Test
  void asksAllResolversWhenAllAreDead() {
    silence.answered(second, SECOND);
    silence.timedOut(first, 2 * SECOND, 5 * SECOND);
    silence.timedOut(second, 2 * SECOND, 5 * SECOND);
    assertEquals(List.of(second, first), silence.selectServers(both, 5 * SECOND));
  }
}
