package io.meshd.daemon.cluster.command;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import java.util.Map;

/** Proposes the commands of one request and writes an audit line for each. */
public final class AuditedProposer implements Proposer {
  private final Proposer proposer;
  private final Requester requester;
  private boolean logged;

  public AuditedProposer(Proposer proposer, Requester requester) {
    this.proposer = proposer;
    this.requester = requester;
  }

  /** For a change of rules or keys that the leader makes by itself. */
  public static Proposer byLeader(Proposer proposer) {
    return new AuditedProposer(proposer, new Requester(Map.of("by", "leader")));
  }

  @Override
  public Outcome propose(Command command) {
    ClusterState before = proposer.state();
    Change change = Change.of(command, before);
    Outcome outcome = proposer.propose(command);
    switch (outcome) {
      case Outcome.Done done ->
          AuditLog.accepted(
              requester, change, done.version(), SettingChanges.of(command, before, done.id()));
      case Outcome.Refused(Outcome.Reason reason, String message)
          when reason == Outcome.Reason.UNKNOWN ->
          AuditLog.unknown(requester, change, proposer.state().version(), message);
      case Outcome.Refused refused ->
          AuditLog.refused(requester, change, proposer.state().version(), refused.message());
    }
    logged = true;
    return outcome;
  }

  /** Writes the line of a refused request, unless one of its commands has left a line already. */
  public void refused(Change change, String reason) {
    if (!logged) {
      AuditLog.refused(requester, change, proposer.state().version(), reason);
    }
  }

  @Override
  public boolean confirm() {
    return proposer.confirm();
  }

  @Override
  public ClusterState state() {
    return proposer.state();
  }
}
