package io.meshd.daemon.rest.move;

import io.meshd.daemon.cluster.command.AuditedProposer;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cancels the moves whose task has stopped, but whose copy no client asks for, so that the task
 * starts on its old node again. That happens if meshctl is killed while the task stops, or loses
 * its leader. Only the leader's passes do anything.
 */
public final class AbandonedMoves {
  private static final Logger LOG = LoggerFactory.getLogger(AbandonedMoves.class);

  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** A move is cancelled by the last of this many passes in a row that find it idle. */
  private static final int IDLE_PASSES = 4;

  private final ClusterAccess cluster;

  /** The number of those passes so far, by the move's ID. */
  private Map<String, Integer> idle = Map.of();

  public AbandonedMoves(ClusterAccess cluster) {
    this.cluster = cluster;
  }

  /** The loop that runs the passes, not yet started. */
  public ControlLoop loop() {
    return new ControlLoop("abandoned-moves", "cancel abandoned moves", this::pass)
        .every(INTERVAL)
        .quiet();
  }

  /** Counts the idle moves, and cancels those that have been idle for too long. */
  public void pass() throws IOException, InterruptedException {
    Map<String, Integer> before = idle;
    idle = new HashMap<>();
    Proposer proposer = cluster.control().proposer();
    if (proposer == null) {
      return;
    }
    ClusterState state = proposer.state();
    for (ServiceRecord service : state.services().values()) {
      for (Map.Entry<Long, SlotMove> one : service.moves().entrySet()) {
        MovedSlot slot = new MovedSlot(state, service, one.getKey());
        SlotMove move = one.getValue();
        if (isIdle(slot, move)) {
          int passes = before.getOrDefault(move.id(), 0) + 1;
          idle.put(move.id(), passes);
          if (passes >= IDLE_PASSES) {
            cancel(AuditedProposer.byLeader(proposer), slot, move);
          }
        }
      }
    }
  }

  private static boolean isIdle(MovedSlot slot, SlotMove move) {
    return move.phase() == SlotMove.Phase.COPYING
        && !MoveEnding.isCopying(move)
        && slot.tasks().stream()
            .noneMatch(task -> task.nodeId().equals(move.from()) && MoveChecks.isUnfinished(task));
  }

  private void cancel(Proposer proposer, MovedSlot slot, SlotMove move)
      throws IOException, InterruptedException {
    try {
      String warning = new MoveEnding(cluster).undo(proposer, slot, move);
      LOG.warn(
          "cancelled the move of {}, because no client has asked for its copy; {}",
          slot.name(),
          Objects.requireNonNullElse(warning, "it stays on " + slot.hostname(move.from())));
    } catch (ApiException e) {
      throw new IOException(e.text(), e);
    }
  }
}
