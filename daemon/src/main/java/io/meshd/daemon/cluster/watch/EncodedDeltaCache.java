package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.format.StateDelta;
import io.meshd.daemon.state.view.NodeSecrets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;

/**
 * Encodes the changes of the state for the nodes that watch it. Most nodes go from the same version
 * to the same next one, so their line is encoded once for all of them. A node whose own tasks are
 * among the changes gets a line of its own.
 */
public final class EncodedDeltaCache {
  /** Versions that watches are at, at one time: those that wait for a beat, and some in between. */
  private static final int KEPT = 8;

  private final Deque<Shared> recent = new ArrayDeque<>();

  @SuppressWarnings("ArrayRecordComponent") // never compared as a whole
  private record Shared(
      ClusterState from,
      ClusterState to,
      StateDelta all,
      Predicate<String> concerned,
      byte[] line) {
    // The same version may exist in two forms, see ClusterState.withKeysOf.
    @SuppressWarnings("ReferenceEquality")
    boolean isBetween(ClusterState a, ClusterState b) {
      return from == a && to == b;
    }
  }

  /** The line with the changes between two versions, for that node. */
  byte[] delta(ClusterState from, ClusterState to, String nodeId) {
    Shared shared = shared(from, to);
    return shared.concerned.test(nodeId)
        ? new WatchLine.Delta(NodeSecrets.between(shared.all, from, to, nodeId)).encode()
        : shared.line;
  }

  private synchronized Shared shared(ClusterState from, ClusterState to) {
    for (Shared each : recent) {
      if (each.isBetween(from, to)) {
        return each;
      }
    }
    StateDelta all = StateDelta.between(from, to);
    Shared made =
        new Shared(
            from,
            to,
            all,
            NodeSecrets.concerned(all, from, to),
            new WatchLine.Delta(NodeSecrets.without(all)).encode());
    recent.addFirst(made);
    if (recent.size() > KEPT) {
      recent.removeLast();
    }
    return made;
  }
}
