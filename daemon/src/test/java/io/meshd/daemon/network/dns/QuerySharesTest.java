package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class QuerySharesTest {
  private final QueryShares<Object> shares = new QueryShares<>();

  private @Nullable Object take(String client) {
    return shares.take(client, new Object());
  }

  @Test
  void clientAtItsLimitIsRefusedUntilAQueryEnds() {
    Object first = new Object();
    assertNull(shares.take("greedy", first));
    for (int i = 1; i < QueryShares.MAX_PER_CLIENT; i++) {
      assertNull(take("greedy"));
    }
    Object refused = new Object();
    assertSame(refused, shares.take("greedy", refused));
    assertNull(take("neighbour"));
    shares.free("greedy", first);
    shares.free("greedy", first);
    assertNull(take("greedy"));
    assertSame(refused, shares.take("greedy", refused));
  }

  @Test
  void largestClientLosesPlaceWhenAllAreTaken() {
    int greedy = QueryShares.MAX_TOTAL / QueryShares.MAX_PER_CLIENT;
    Object newest = new Object();
    for (int i = 0; i < QueryShares.MAX_TOTAL - 1; i++) {
      assertNull(take("greedy" + i % greedy));
    }
    assertNull(shares.take("greedy" + (greedy - 1), newest));
    assertTrue(shares.isFull());
    for (int i = 0; i < 10; i++) {
      Object question = new Object();
      Object madeWay = shares.take("neighbour", question);
      assertTrue(madeWay != null && !madeWay.equals(question));
    }
    Object refused = new Object();
    assertSame(refused, shares.take("greedy0", refused));
  }

  /** Compares with a count by the same rules, with many clients that come and go. */
  @Test
  void clientBelowEqualShareIsNeverRefused() {
    Random random = new Random(3);
    Map<Object, String> waiting = new HashMap<>();
    Multiset<String> counts = HashMultiset.create();
    for (int round = 0; round < 50_000; round++) {
      String client = "asker" + (int) Math.abs(random.nextGaussian() * 6);
      int count = counts.count(client);
      int clients = counts.elementSet().size();
      Object question = new Object();
      Object refused = shares.take(client, question);
      waiting.put(question, client);
      counts.add(client);
      if (refused != null) {
        counts.remove(Objects.requireNonNull(waiting.remove(refused)));
      }
      if (count < QueryShares.MAX_TOTAL / (clients + 1) && count < QueryShares.MAX_PER_CLIENT) {
        assertTrue(!question.equals(refused), client + " with " + count + " of " + clients);
      }
      assertTrue(waiting.size() <= QueryShares.MAX_TOTAL);
      if (random.nextInt(10) == 0) {
        List<Object> all = new ArrayList<>(waiting.keySet());
        Object answered = all.get(random.nextInt(all.size()));
        String asker = Objects.requireNonNull(waiting.remove(answered));
        counts.remove(asker);
        shares.free(asker, answered);
      }
    }
    assertEquals(QueryShares.MAX_TOTAL, waiting.size(), 200);
  }
}
