package io.meshd.daemon.http;

import java.net.InetAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The addresses from which the cluster's nodes connect: those in the state, and the one from which
 * each node last authenticated. A host with several addresses, as is usual with IPv6, may connect
 * from another one than it advertises. Thread-safe.
 */
final class MemberAddresses {
  private final Map<String, InetAddress> lastUsed = new ConcurrentHashMap<>();
  private volatile Set<InetAddress> listed = Set.of();

  /** Sets the addresses by node ID, and forgets all other nodes. */
  void set(Map<String, Set<InetAddress>> byNode) {
    listed = byNode.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
    lastUsed.keySet().retainAll(byNode.keySet());
  }

  void authenticated(String nodeId, InetAddress source) {
    lastUsed.put(nodeId, source);
  }

  boolean contains(InetAddress address) {
    return listed.contains(address) || lastUsed.containsValue(address);
  }
}
