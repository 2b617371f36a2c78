package io.meshd.daemon.node.role;

import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.raft.RaftTransport;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes nodes from the Raft log that are managers no longer. Runs on the leader. */
final class RoleKeeper implements StateListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RoleKeeper.class);

  private final ReplicatedLog log;
  private final Supplier<ClusterState> state;
  private final ControlLoop loop =
      new ControlLoop(
          "role-keeper", "remove a former manager from the Raft cluster", this::removeDemoted);

  /** The newest state's nodes; used by the thread that calls {@link #onState}. */
  private @Nullable PMap<String, NodeRecord> nodes;

  RoleKeeper(ReplicatedLog log, Supplier<ClusterState> state) {
    this.log = log;
    this.state = state;
  }

  void start() {
    loop.start();
    log.onMembers(members -> loop.wake());
    log.onRole(leads -> loop.wake());
  }

  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  @Override
  public void onState(ClusterState newer) {
    if (newer.nodes() != nodes) {
      nodes = newer.nodes();
      loop.wake();
    }
  }

  /** Removes every member that is no manager. */
  private void removeDemoted() throws IOException {
    ClusterState now = state.get();
    if (!log.isLeader() || now.version() == 0) {
      return;
    }
    ErrorList errors = new ErrorList();
    for (String member : log.members()) {
      NodeRecord node = now.nodes().get(RaftTransport.nodeOf(member));
      if (node == null || !node.manager()) {
        errors.attempt(() -> remove(member));
      }
    }
    errors.throwIfAny();
  }

  private void remove(String member) throws IOException {
    try {
      log.remove(member).join();
      LOG.info("{} is no longer a manager and was removed from the Raft cluster", member);
    } catch (CompletionException e) {
      throw new IOException(
          member + ": " + Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    }
  }

  @Override
  public void close() {
    loop.stop();
  }
}
