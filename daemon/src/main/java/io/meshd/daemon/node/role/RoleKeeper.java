package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.control.OpenProblems;
import io.meshd.daemon.raft.RaftTransport;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes nodes from the managers' log that are managers no longer. Runs on the leader. */
final class RoleKeeper implements StateListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RoleKeeper.class);

  /** Time between attempts, which fail while too few managers answer. */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final ReplicatedLog log;
  private final Supplier<ClusterState> state;
  private final OpenProblems problems = new OpenProblems();
  private boolean changed;
  private boolean closed;

  /** The newest state's nodes; used by the thread that calls {@link #onState}. */
  private @Nullable PMap<String, NodeRecord> nodes;

  RoleKeeper(ReplicatedLog log, Supplier<ClusterState> state) {
    this.log = log;
    this.state = state;
  }

  void start() {
    Thread.ofVirtual().name("role-keeper").start(Supervisor.restarting(this::run));
    log.onMembers(members -> wake());
    log.onRole(leads -> wake());
  }

  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  @Override
  public void onState(ClusterState newer) {
    if (newer.nodes() != nodes) {
      nodes = newer.nodes();
      wake();
    }
  }

  private synchronized void wake() {
    changed = true;
    notifyAll();
  }

  private void run() {
    try {
      while (awaitChange()) {
        boolean done = !log.isLeader() || removeDemoted(state.get());
        while (!done && pause()) {
          done = !log.isLeader() || removeDemoted(state.get());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean awaitChange() throws InterruptedException {
    while (!changed && !closed) {
      wait();
    }
    changed = false;
    return !closed;
  }

  /** Waits before the next attempt; false once this is closed. */
  @SuppressWarnings("WaitNotInLoop") // waking early only means an early attempt
  private synchronized boolean pause() throws InterruptedException {
    if (!closed) {
      wait(RETRY_INTERVAL.toMillis());
    }
    return !closed;
  }

  /** Removes every member that is no manager; true when none is left. */
  private boolean removeDemoted(ClusterState now) {
    boolean done = true;
    for (String member : log.members()) {
      NodeRecord node = now.nodes().get(RaftTransport.nodeOf(member));
      if (now.version() > 0 && (node == null || !node.manager())) {
        done &= remove(member);
      }
    }
    return done;
  }

  private boolean remove(String member) {
    try {
      log.remove(member).join();
      LOG.info("{} is no longer a manager and was removed from the Raft cluster", member);
      return true;
    } catch (CompletionException e) {
      String problem =
          String.valueOf(e.getCause() == null ? e.getMessage() : e.getCause().getMessage());
      if (problems.isNew(member, problem)) {
        LOG.warn(
            "{} is no longer a manager, but cannot be removed from the Raft cluster: {}",
            member,
            problem);
      }
      return false;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    notifyAll();
  }
}
