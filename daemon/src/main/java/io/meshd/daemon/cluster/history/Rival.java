package io.meshd.daemon.cluster.history;

import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.NodeRecord;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A manager that has a quorum, and another history than this node. Pure.
 *
 * @param node its record in this node's state
 * @param history without terms if it only says that this node was removed
 * @param managers control addresses of its side's managers
 */
public record Rival(NodeRecord node, History history, List<String> managers) {
  /**
   * Whether this side's managers become the rival's workers although they have a quorum: an
   * operator has forced or restored the other side, and no user has changed this one since they
   * parted. Forcing is a user's change too, so at most one side gives way.
   */
  public boolean replaces(ClusterState own) {
    long shared = history.sharedWith(History.of(own));
    return node.manager()
        && shared > 0
        && history.forcedAfter(shared) != null
        && userChangeAfter(shared, own) == null;
  }

  /**
   * Whether a manager without a leader stays one, although the rival calls it a worker. It does if
   * it has a user's change that the operator cannot have given up, because it was made after the
   * other side was forced or restored.
   */
  public boolean lacksLaterChangeOf(ClusterState own) {
    long shared = history.sharedWith(History.of(own));
    History.UserChange change = userChangeAfter(shared, own);
    String forcedAt = history.forcedAfter(shared);
    return change != null
        && (forcedAt == null || Instant.parse(change.at()).isAfter(Instant.parse(forcedAt)));
  }

  private static History.@Nullable UserChange userChangeAfter(long version, ClusterState state) {
    ClusterRecord cluster = state.cluster();
    History.UserChange change = cluster == null ? null : cluster.userChange();
    return change != null && change.version() > version ? change : null;
  }

  public HistoryConflict conflict(ClusterState own) {
    long shared = history.sharedWith(History.of(own));
    String there = history.forcedAfter(shared);
    String here = History.of(own).forcedAfter(shared);
    String cause = "another history";
    if (history.terms().isEmpty()) {
      cause = "has removed this node";
    } else if (there != null) {
      cause += "; that side was forced or restored at " + there;
    } else if (here != null) {
      cause += "; this side was forced or restored at " + here;
    }
    return new HistoryConflict(
        "the swarm is split into two clusters: manager %s (%s) has a quorum of its own, and %s"
            .formatted(node.hostname(), node.address(), cause),
        "choose the side to keep, and repeat there the changes made on the other; run `meshctl"
            + " swarm leave --force` on the other side's managers, then on its workers that stay"
            + " Down; remove these nodes with `meshctl node rm NODE`, and let them join again");
  }
}
