package io.meshd.daemon.state;

import io.meshd.api.Nodes;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds a node's labels by the keys that constraints and placement preferences use: {@code
 * node.labels.NAME} and {@code engine.labels.NAME}. Only the label's name is case-sensitive.
 */
public final class NodeLabels {
  static final String NODE = "node.labels.";
  static final String ENGINE = "engine.labels.";

  private NodeLabels() {}

  /** Whether the key names a label. */
  public static boolean isLabel(String key) {
    return isBelow(NODE, key) || isBelow(ENGINE, key);
  }

  static boolean isBelow(String prefix, String key) {
    return key.length() > prefix.length() && key.regionMatches(true, 0, prefix, 0, prefix.length());
  }

  /** The label's value, empty if the node does not have it. {@code key}: an {@link #isLabel}. */
  public static String value(String key, NodeRecord node) {
    return isBelow(NODE, key)
        ? label(node.spec().labels(), key.substring(NODE.length()))
        : label(engineLabels(node), key.substring(ENGINE.length()));
  }

  /** Earlier versions have stored null values. */
  private static String label(@Nullable Map<String, String> labels, String name) {
    return labels == null ? "" : Objects.requireNonNullElse(labels.get(name), "");
  }

  private static @Nullable Map<String, String> engineLabels(NodeRecord node) {
    Nodes.Engine engine = node.description().engine();
    return engine == null ? null : engine.labels();
  }
}
