package io.meshd.daemon.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.protocols.raft.roles.ActiveRole;
import java.util.concurrent.CompletableFuture;

/**
 * Votes for a member that has not yet learned of its promotion. Only a candidate that counts it as
 * a voter asks it, and may have no quorum without it: Atomix would refuse, and if the leader of one
 * other member failed at that moment, there would never be a leader again (Raft thesis 4.1). Runs
 * on the Raft thread.
 */
final class PromotedVoter extends ActiveRole {
  PromotedVoter(RaftContext raft) {
    super(raft);
  }

  @Override
  public RaftServer.Role role() {
    return RaftServer.Role.PROMOTABLE;
  }

  /** Unlike a voter's, does not make this member a follower, which might become a candidate. */
  @Override
  public CompletableFuture<VoteResponse> onVote(VoteRequest request) {
    updateTermAndLeader(request.term(), null);
    return CompletableFuture.completedFuture(handleVote(request));
  }
}
