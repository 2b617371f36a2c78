package io.meshd.daemon.network.peers;

import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.ClusterState;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What this node knows at one moment.
 *
 * @param part the node's part of the newest state that it or the previous daemon has had
 * @param live that part, corrected by gossip; frames, ports and names follow it
 * @param fromManagers the node's part of the state that its role gave it last, which is all that
 *     tasks follow; null before the first one
 * @param assignments those that are newer than {@code part}
 * @param withdrawn IDs of other nodes' tasks that have ended according to gossip alone
 * @param caughtUp whether this daemon has learned what changed before its start: from a manager, or
 *     because the other nodes announce all tasks that it takes for ready
 */
public record PeerView(
    ClusterState part,
    ClusterState live,
    @Nullable ClusterState fromManagers,
    List<Assignment> assignments,
    Set<String> withdrawn,
    boolean caughtUp) {
  /** The view of a restarted daemon before it has heard from any node. */
  public static PeerView resumed(
      String self, ClusterState part, List<Assignment> assignments, Set<String> withdrawn) {
    LocalStateView view = new LocalStateView(self);
    view.resume(part, assignments, withdrawn);
    return view.view(part, null, PeerFacts.NONE);
  }
}
