package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.ManagerAddresses;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.cluster.history.RivalSearch;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.NodeRecord;
import java.util.function.Consumer;

/** Finds out whether a manager still belongs to its cluster, and that to the newest history. */
final class ManagerHistory {
  final RivalSearch rivals;
  final Abdication abdication;
  final RoleProbe probe;
  private final ManagerRole role;
  private final ManagerAddresses managers;

  ManagerHistory(
      ManagerRole role,
      ReplicatedLog log,
      Proposer proposer,
      ManagerAddresses managers,
      ClusterClient client,
      Consumer<NodeRole> onRole) {
    this.role = role;
    this.managers = managers;
    String self = role.identity().nodeId();
    rivals =
        new RivalSearch(
            self, role::state, role::followsLeader, this::mayLeadElsewhere, managers, client);
    abdication = new Abdication(rivals, proposer, log::isLeader, onRole);
    probe = new RoleProbe(role, log, rivals, onRole);
    role.parts.add(probe, RoleProbe::start);
    role.parts.add(rivals, _ -> rivals.start(abdication::decide));
  }

  /**
   * Whether another manager does not respond to this leader, or takes this follower's calls in the
   * leader's place. It can stay ready meanwhile: a leader that gets no calls resigns before it
   * declares any node down.
   */
  private boolean mayLeadElsewhere(NodeRecord other) {
    Managers seen = role.managersSeen();
    if (seen != null) {
      return seen.isMember(other.id()) && !seen.answers(other.id());
    }
    String address = other.controlAddress();
    return managers.list().indexOf(address) == 0 && !address.equals(role.leaderAddress());
  }
}
