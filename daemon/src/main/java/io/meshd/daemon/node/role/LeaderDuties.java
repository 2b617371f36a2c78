package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.certs.AuthorityRotation;
import io.meshd.daemon.cluster.certs.KeyRotator;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.NodeLiveness;
import io.meshd.daemon.cluster.history.TermKeeper;
import io.meshd.daemon.cluster.orchestrate.Orchestrator;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.machine.StateMachine;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.sys.OpenParts;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.Function;

/** What a manager does only while it leads. */
public final class LeaderDuties {
  final NodeLiveness liveness;
  private final KeyRotator keys;
  private final Orchestrator orchestrator;
  private final AuthorityRotation rotation;
  private final TermKeeper terms;

  LeaderDuties(ClusterRole role, ReplicatedLog log, StateMachine machine, Proposer proposer) {
    OpenParts parts = role.parts;
    liveness = new NodeLiveness(role.identity().nodeId(), role::proposer, ManagerRole.NODE_GRACE);
    parts.add(liveness, NodeLiveness::start).onUnfit(log::resign);
    keys = parts.add(new KeyRotator(role::proposer, InstantSource.system()), KeyRotator::start);
    rotation = parts.add(new AuthorityRotation(role::proposer), AuthorityRotation::start);
    terms = parts.add(new TermKeeper(role::proposer), TermKeeper::start);
    orchestrator =
        new Orchestrator(proposer, machine::subscribe, InstantSource.system(), Ids.random());
    parts.add(orchestrator::stop, _ -> log.onRole(this::onRole));
    machine.subscribe(rotation);
    machine.subscribe(parts.add(new RoleKeeper(log, machine::state), RoleKeeper::start));
  }

  private void onRole(boolean leads) {
    if (leads) {
      terms.lead();
      liveness.lead();
      orchestrator.start();
      rotation.lead();
    } else {
      orchestrator.stop();
    }
  }

  /** Sets where the leader learns which nodes hold which keys, for their rotation. */
  public void setKeyHolderSource(Function<String, KeyRotator.NodeRings> rings) {
    keys.observe(rings);
  }

  /** Sets where the leader learns what gossip says of each node, and how it probes one. */
  public void setLivenessSource(
      Function<String, NodeLiveness.GossipStatus> status, NodeLiveness.Prober prober) {
    liveness.useGossip(status);
    liveness.useProber(prober);
  }

  void useRoundTrips(Function<String, RoundTrip> byNodeId) {
    liveness.useRoundTrips(byNodeId);
  }

  /** What the orchestrator could not do, by service ID; empty unless this node leads. */
  public Map<String, String> schedulingProblems() {
    return orchestrator.problems();
  }
}
