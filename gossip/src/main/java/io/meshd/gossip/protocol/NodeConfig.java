package io.meshd.gossip.protocol;

import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.Tags;
import java.util.Map;
import java.util.TreeMap;

/**
 * Name, address and tags that a node announces.
 *
 * @param name unique in the cluster
 * @param advertised address at which other members reach it
 * @param tags shown to all members; together with serf's and meshd's own at most {@link
 *     Tags#MAX_BYTES} encoded
 */
public record NodeConfig(String name, Address advertised, Map<String, String> tags, Timing timing) {
  /** Tag that marks members that run meshd, and so understand records too. */
  public static final String MESHD_TAG = "meshd";

  private static final String VERSION = "1";

  public NodeConfig {
    if (name.isEmpty() || name.length() > 128) {
      throw new IllegalArgumentException("a node name must be 1 to 128 characters");
    }
    tags = Map.copyOf(tags);
  }

  Bytes meta() {
    return meta(tags);
  }

  static Bytes meta(Map<String, String> tags) {
    Map<String, String> all = new TreeMap<>(tags);
    all.putIfAbsent("role", MESHD_TAG);
    all.put(MESHD_TAG, VERSION);
    return Tags.encode(all);
  }
}
