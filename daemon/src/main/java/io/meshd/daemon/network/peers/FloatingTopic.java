package io.meshd.daemon.network.peers;

import io.meshd.gossip.Gossip;
import io.meshd.gossip.wire.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The gossip topic in which each node has one text for each floating address. A node follows it
 * only while there are such addresses, so versions without them never receive its records.
 * Thread-safe.
 */
final class FloatingTopic {
  /** No network has this ID. */
  static final String NAME = "floating";

  private Map<String, String> published = Map.of();

  /** By address, then by node ID. */
  private final Map<String, Map<String, String>> received = new HashMap<>();

  /** Replaces all of this node's texts, by address. */
  synchronized void publish(Gossip gossip, Map<String, String> texts) {
    if (published.isEmpty() && !texts.isEmpty()) {
      var _ = gossip.follow(NAME);
    }
    for (String address : published.keySet()) {
      if (!texts.containsKey(address)) {
        var _ = gossip.withdraw(NAME, address);
      }
    }
    texts.forEach(
        (address, text) -> {
          if (!text.equals(published.get(address))) {
            var _ =
                gossip.publish(NAME, address, Bytes.owning(text.getBytes(StandardCharsets.UTF_8)));
          }
        });
    if (!published.isEmpty() && texts.isEmpty()) {
      var _ = gossip.unfollow(NAME).thenRun(this::forget);
    }
    published = Map.copyOf(texts);
  }

  private synchronized void forget() {
    if (published.isEmpty()) {
      received.clear();
    }
  }

  /** Notes another node's text; null when it is gone. */
  synchronized void record(String node, String address, @Nullable Bytes value) {
    Map<String, String> texts = received.computeIfAbsent(address, _ -> new HashMap<>());
    if (value != null) {
      texts.put(node, new String(value.toArray(), StandardCharsets.UTF_8));
    } else {
      texts.remove(node);
      received.remove(address, Map.of());
    }
  }

  /** The other nodes' texts for an address, by node ID. */
  synchronized Map<String, String> of(String address) {
    return Map.copyOf(received.getOrDefault(address, Map.of()));
  }
}
