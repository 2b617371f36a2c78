package io.meshd.daemon.cluster.history;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.RestoredState;
import io.meshd.daemon.state.machine.StateMachine;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One history of a cluster with two nodes. Each step returns a branch, and leaves this as it is.
 */
record Side(ClusterState state) {
  private static final AtomicLong SECONDS = new AtomicLong();

  static Side begin() {
    return new Side(TestCluster.of(2).state()).elected().changedByUser();
  }

  Side elected() {
    return then(new Command.BeginTerm(now(), null));
  }

  Side skippedPast(Side other) {
    return then(new Command.BeginTerm(now(), other.state.version()));
  }

  Side forced() {
    return then(new Command.TakeOver(now(), "n1"));
  }

  Side restored() {
    Side restored = new Side(ClusterState.empty());
    for (Command command : RestoredState.commands(state, now(), 1 << 16)) {
      restored = restored.then(command);
    }
    return restored.forced();
  }

  Side changedByUser() {
    return then(new Command.RotateToken(now(), "worker", now()));
  }

  Side changedByLeader() {
    return then(new Command.SetNodeStatus(now(), "n2", NodeRecord.NodeState.DOWN, now()));
  }

  History history() {
    return History.of(state);
  }

  /** This side as another one sees it, by that one's state. */
  Rival seenFrom(Side other) {
    return new Rival(Objects.requireNonNull(other.state.nodes().get("n1")), history(), List.of());
  }

  private Side then(Command command) {
    StateMachine machine = new StateMachine(state);
    assertInstanceOf(Outcome.Done.class, machine.apply(command));
    return new Side(machine.state());
  }

  private static String now() {
    return Instant.parse(TestCluster.AT).plusSeconds(SECONDS.incrementAndGet()).toString();
  }
}
