package io.meshd.daemon.network.dns;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many upstream queries wait, and shares the places fairly between clients.
 *
 * <p>A client has {@value #MAX_PER_CLIENT} places at most, and all together have {@value
 * #MAX_TOTAL}. When all are taken, a client with less than an equal share takes a place from the
 * client with the most. So a client that asks little is not refused because others ask much. Not
 * thread-safe.
 *
 * @param <Q> a query, compared by identity
 */
final class QueryShares<Q> {
  /** As in Docker (libnetwork/resolver.go, maxConcurrent). */
  static final int MAX_PER_CLIENT = 1024;

  static final int MAX_TOTAL = 4096;

  /** Waiting queries by client, the oldest first; has no empty sets. */
  private final Map<String, SequencedSet<Q>> waiting = new HashMap<>();

  private int total;

  /**
   * Takes a place.
   *
   * @return the query that lost its place: this one, or another client's latest; null if there was
   *     room
   */
  @Nullable Q take(String client, Q question) {
    SequencedSet<Q> own = waiting.get(client);
    int count = own == null ? 0 : own.size();
    if (count >= MAX_PER_CLIENT) {
      return question;
    }
    Q evicted = null;
    if (isFull()) {
      // A client that has its share is refused without a search for the largest: it may ask very
      // often.
      String other = count >= MAX_TOTAL / waiting.size() ? client : largestClient();
      SequencedSet<Q> most = waiting.get(other);
      if (most == null || most.size() <= count + 1) {
        return question;
      }
      evicted = most.getLast();
      free(other, evicted);
    }
    waiting.computeIfAbsent(client, a -> new LinkedHashSet<>()).add(question);
    total++;
    return evicted;
  }

  /** Whether all places are taken. */
  boolean isFull() {
    return total >= MAX_TOTAL;
  }

  private String largestClient() {
    return waiting.entrySet().stream()
        .max(Comparator.comparingInt(entry -> entry.getValue().size()))
        .orElseThrow()
        .getKey();
  }

  /** Gives a place back; does nothing if the query has none. */
  void free(String client, Q question) {
    SequencedSet<Q> own = waiting.get(client);
    if (own != null && own.remove(question)) {
      total--;
      if (own.isEmpty()) {
        waiting.remove(client);
      }
    }
  }
}
