package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.view.NodeSecrets;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/** Remembers the state that a watching node has, and encodes the changes since then. */
public final class WatchPosition {
  private final String nodeId;
  private final EncodedDeltaCache lines;
  private ClusterState sent;

  /** Begins with the newest state: a starting node must not act on an older one. */
  WatchPosition(String nodeId, ClusterState newest, EncodedDeltaCache lines) {
    this.nodeId = nodeId;
    this.sent = newest;
    this.lines = lines;
  }

  /** Writes the first line, for a node that has the state {@code base}; null for none. */
  void writeFirst(@Nullable ClusterState base, OutputStream out) throws IOException {
    if (base == null) {
      new WatchLine.Full(NodeSecrets.of(sent, nodeId)).writeTo(out);
    } else {
      out.write(base.version() == sent.version() ? beat() : lines.delta(base, sent, nodeId));
    }
  }

  /** The line that brings the node from what it was sent to this state; a beat if that is it. */
  byte[] next(ClusterState now) {
    if (now.version() == sent.version()) {
      return beat();
    }
    // A removed node must not get the keys that were made because of its removal.
    ClusterState visible = now.nodes().containsKey(nodeId) ? now : now.withKeysOf(sent);
    byte[] line = lines.delta(sent, visible, nodeId);
    sent = now;
    return line;
  }

  private byte[] beat() {
    return new WatchLine.Beat(sent.version()).encode();
  }

  /** The version that the node was sent last. */
  long version() {
    return sent.version();
  }

  /** Whether the node was part of the cluster in the state that it was sent last. */
  boolean isMember() {
    return sent.nodes().containsKey(nodeId);
  }
}
