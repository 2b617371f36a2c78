package io.meshd.daemon.network.dns;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The {@value #MAX_CLIENTS} clients whose queries were refused last for being too many; any thread.
 */
final class LimitedClients {
  private static final int MAX_CLIENTS = 64;

  private static final class Refused {
    private long questions;
    private long last;
  }

  private final Map<String, Refused> clients =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Refused> eldest) {
          return size() > MAX_CLIENTS;
        }
      };

  synchronized void count(String client) {
    Refused refused = clients.computeIfAbsent(client, a -> new Refused());
    refused.questions++;
    refused.last = System.nanoTime();
  }

  /** In the order of their last refusal, the latest last. */
  synchronized List<LimitedClient> all() {
    long now = System.nanoTime();
    return clients.entrySet().stream()
        .map(
            entry ->
                new LimitedClient(
                    entry.getKey(),
                    entry.getValue().questions,
                    Duration.ofNanos(now - entry.getValue().last)))
        .toList();
  }
}
