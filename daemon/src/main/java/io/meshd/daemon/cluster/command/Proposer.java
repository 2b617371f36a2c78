package io.meshd.daemon.cluster.command;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;

/** Proposes commands on a manager. Its methods block: call them from a virtual thread. */
public interface Proposer {

  /**
   * Proposes a command and waits for its outcome. A refusal is an outcome, not an exception. Its
   * reason is UNAVAILABLE when no leader took the command, which then never takes effect, and
   * UNKNOWN when a leader took it and did not answer.
   */
  Outcome propose(Command command);

  /** Throws on a refusal, so that the calling control loop records it and retries. */
  default void commit(Command command) throws IOException {
    if (propose(command) instanceof Outcome.Refused refused) {
      throw new IOException(refused.message());
    }
  }

  /**
   * Waits until {@link #state} holds every change that any manager acknowledged before this call,
   * which makes a following read linearizable. False without a leader that has a majority.
   */
  boolean confirm();

  /** The newest version applied on this node. */
  ClusterState state();
}
