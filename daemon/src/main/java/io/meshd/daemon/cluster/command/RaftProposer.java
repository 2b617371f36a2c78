package io.meshd.daemon.cluster.command;

import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.check.StateGrowth;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/** Appends commands to the Raft log as JSON, within the state's limit, and decodes the outcomes. */
public final class RaftProposer implements Proposer {
  /** Swarm's message (moby daemon/cluster/errors.go). */
  public static final String NO_LEADER =
      "The swarm does not have a leader. It's possible that too few managers are online. Make sure"
          + " more than half of the managers are online.";

  /** The message for a change that was sent to a leader and not confirmed in time. */
  public static final String UNKNOWN_OUTCOME =
      NO_LEADER + " The change may or may not have been applied: check before you retry.";

  private final ReplicatedLog log;
  private final Supplier<ClusterState> state;
  private final CommitTimes times = new CommitTimes();
  private final StateGrowth growth = new StateGrowth();

  /**
   * @param log bounds how long a proposal waits
   * @param state the newest version applied on this node
   */
  public RaftProposer(ReplicatedLog log, Supplier<ClusterState> state) {
    this.log = log;
    this.state = state;
  }

  @Override
  public Outcome propose(Command command) {
    int agreed = CommandFormat.agreed(state.get());
    if (command.format() > agreed) {
      return CommandFormat.tooNew(command.format(), state.get());
    }
    StateGrowth.Admission admission = growth.admit(state.get(), command);
    if (admission.refusal() != null) {
      return admission.refusal();
    }
    try {
      return append(command, agreed);
    } finally {
      growth.release(admission);
    }
  }

  private Outcome append(Command command, int agreed) {
    try {
      long began = System.nanoTime();
      byte[] answer = log.propose(StateCodec.encode(command, agreed)).get();
      times.record(System.nanoTime() - began);
      return StateCodec.decodeOutcome(answer);
    } catch (ExecutionException e) {
      return switch (e.getCause()) {
        case ReplicatedLog.NoLeaderException _ ->
            new Outcome.Refused(Outcome.Reason.UNAVAILABLE, NO_LEADER);
        case ReplicatedLog.UnknownOutcomeException _ ->
            new Outcome.Refused(Outcome.Reason.UNKNOWN, UNKNOWN_OUTCOME);
        case ReplicatedLog.RefusedException refused ->
            new Outcome.Refused(Outcome.Reason.UNAVAILABLE, String.valueOf(refused.getMessage()));
        case ReplicatedLog.TooLargeException large ->
            new Outcome.Refused(
                Outcome.Reason.INVALID_ARGUMENT,
                LargeChange.refusal(command, large.bytes(), large.limit()));
        case null -> new Outcome.Refused(Outcome.Reason.UNAVAILABLE, NO_LEADER);
        default ->
            new Outcome.Refused(
                Outcome.Reason.FAILED_PRECONDITION, String.valueOf(e.getCause().getMessage()));
      };
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Outcome.Refused(Outcome.Reason.UNKNOWN, UNKNOWN_OUTCOME);
    }
  }

  /** The commit times of the answered proposals. */
  public CommitTimes times() {
    return times;
  }

  @Override
  public boolean confirm() {
    try {
      log.catchUp().get();
      return true;
    } catch (ExecutionException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public ClusterState state() {
    return state.get();
  }
}
