package io.meshd.testcluster.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Mesh;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;

/** What the three nodes of a cluster know of each other by gossip. */
public final class GossipView {
  private GossipView() {}

  public static Mesh.Gossip of(Cluster cluster, String node) {
    String json = cluster.meshctl(node, "gossip", "status", "--format", "json").orFail();
    try {
      return Json.MAPPER.readValue(json, Mesh.Gossip.class);
    } catch (IOException e) {
      throw new UncheckedIOException(json, e);
    }
  }

  /** Asserts that every node hears all others, and knows the same tasks and endpoints of each. */
  public static void assertSame(Cluster cluster) {
    Map<String, String> digests = new HashMap<>();
    for (String node : SharedCluster.NODES) {
      Mesh.Gossip gossip = of(cluster, node);
      assertEquals(Map.of("n1", "alive", "n2", "alive", "n3", "alive"), nodes(gossip), node);
      for (Mesh.GossipRecords records : gossip.records()) {
        if (records.hostname().isEmpty()) {
          continue; // of a node that an earlier test removed: nobody can fill a gap in them
        }
        String source = records.networkName() + " of " + records.hostname();
        String digest = records.version() + " " + records.digest();
        assertTrue(records.complete(), source + " on " + node);
        assertEquals(digests.computeIfAbsent(source, w -> digest), digest, source + " on " + node);
      }
    }
  }

  /** States of the cluster's own nodes by hostname; other gossip members are left out. */
  private static Map<String, String> nodes(Mesh.Gossip gossip) {
    Map<String, String> states = new HashMap<>();
    for (Mesh.GossipMember member : gossip.members()) {
      if (SharedCluster.NODES.contains(member.hostname())) {
        states.put(member.hostname(), member.state());
      }
    }
    return states;
  }
}
