package io.meshd.daemon.node.role;

import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.NodeRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Judges certificates by a state that may be old. Such a state must not keep out a node that has
 * joined or was promoted since, which can be the leader. But that node's certificate is newer than
 * the state. An older certificate was issued by an earlier state, so this one knows what has become
 * of its node.
 */
final class StaleState {
  private StaleState() {}

  /** Whether the node is a manager in the state, or may have become one since. */
  static boolean mayBeManager(ClusterState state, CertifiedNode peer, Instant now) {
    NodeRecord node = state.nodes().get(peer.nodeId());
    return (node != null && node.manager()) || !isNewerThan(state, peer, now);
  }

  /**
   * Whether the state has changed after the certificate was issued. Times after {@code now} come
   * from a wrong clock, and do not count.
   */
  static boolean isNewerThan(ClusterState state, CertifiedNode peer, Instant now) {
    Instant issuedBefore = peer.issuedAt().plusSeconds(1);
    return changeTimes(state).stream()
        .map(Instant::parse)
        .anyMatch(time -> time.isAfter(issuedBefore) && !time.isAfter(now));
  }

  /** A removed node leaves no record, but a user has removed it, and the keys are rotated. */
  private static List<String> changeTimes(ClusterState state) {
    List<String> times = new ArrayList<>();
    state.nodes().values().forEach(node -> times.add(node.updatedAt()));
    ClusterRecord cluster = state.cluster();
    History.UserChange change = cluster == null ? null : cluster.userChange();
    if (change != null) {
      times.add(change.at());
    }
    String rotated = cluster == null ? null : cluster.keysRotatedAt();
    if (rotated != null) {
      times.add(rotated);
    }
    return times;
  }
}
