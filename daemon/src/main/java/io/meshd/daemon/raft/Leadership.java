package io.meshd.daemon.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.meshd.dataplane.sys.thread.Failures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports whether this member leads: it was elected <em>and</em> has applied everything
 * acknowledged before. Listeners are called on a separate thread, one change at a time.
 */
final class Leadership implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Leadership.class);

  private static final int MAX_TRIES = 2;

  private final RaftContext raft;
  private final Supplier<CompletableFuture<Void>> catchUp;
  private final List<ReplicatedLog.RoleListener> listeners = new CopyOnWriteArrayList<>();
  private final ExecutorService changes =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("raft-role").factory());
  private final Runnable stuck;
  private volatile boolean leads;

  /**
   * @param stuck run when this member stays elected but cannot apply the log's entries
   */
  Leadership(RaftContext raft, Supplier<CompletableFuture<Void>> catchUp, Runnable stuck) {
    this.raft = raft;
    this.catchUp = catchUp;
    this.stuck = stuck;
  }

  /** Call once proposals are possible; completes when the current role is known. */
  CompletableFuture<Void> start() {
    raft.addRoleChangeListener(role -> scheduleUpdate());
    return CompletableFuture.runAsync(this::update, changes);
  }

  boolean leads() {
    return leads && raft.isLeader();
  }

  void add(ReplicatedLog.RoleListener listener) {
    changes.execute(
        () -> {
          listeners.add(listener);
          notifyListener(listener, leads);
        });
  }

  private void scheduleUpdate() {
    try {
      changes.execute(this::update);
    } catch (RejectedExecutionException _) {
      LOG.debug("closed while the role changed");
    }
  }

  private void update() {
    boolean now = raft.isLeader() && catchUpAsLeader();
    if (now != leads) {
      leads = now;
      boolean role = now;
      listeners.forEach(listener -> notifyListener(listener, role));
    }
  }

  /**
   * Applies all acknowledged entries. Gives up after some tries, as no other can lead meanwhile.
   */
  private boolean catchUpAsLeader() {
    for (int tries = 0; tries < MAX_TRIES; tries++) {
      try {
        catchUp.get().join();
        return raft.isLeader();
      } catch (RuntimeException e) {
        LOG.warn(
            "elected leader, but the Raft log entries are not applied yet: {}", e.getMessage());
      }
      if (!raft.isLeader()) {
        return false;
      }
    }
    stuck.run();
    return false;
  }

  private static void notifyListener(ReplicatedLog.RoleListener listener, boolean leads) {
    try {
      listener.onRole(leads);
    } catch (RuntimeException e) {
      Failures.record("a leadership listener", e);
    }
  }

  @Override
  public void close() {
    changes.shutdownNow();
  }
}
