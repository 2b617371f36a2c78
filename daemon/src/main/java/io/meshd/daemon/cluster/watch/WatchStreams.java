package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.control.NodeLiveness;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.cluster.history.VersionSkips;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.view.ChangePace;
import io.meshd.daemon.state.view.ConcernedNodes;
import io.meshd.dataplane.sys.thread.AlignedSleep;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the state watch of nodes: first what the node lacks, then every change, and a beat each
 * second. What does not concern a node ({@link ConcernedNodes}) is gathered until its next beat.
 *
 * <p>The first change is sent at once. Under load, the changes of {@link #COALESCE} are sent in one
 * delta, later those of a round of {@link ChangePace}, and a node that reads slowly gets one delta
 * for all it has missed.
 */
public final class WatchStreams {
  private static final Logger LOG = LoggerFactory.getLogger(WatchStreams.class);
  private static final Duration BEAT = Duration.ofSeconds(1);

  /** Without a leader for this long, the watch ends so that the node tries another manager. */
  private static final Duration LEADERLESS_LIMIT = Duration.ofSeconds(6);

  /**
   * How long a new watch waits for a leader; less than nodes wait for the response. Each refusal
   * brings another TLS handshake, and those can keep slow managers too busy to elect a leader.
   */
  private static final Duration HOLD = Duration.ofSeconds(3);

  private static final Duration HOLD_POLL = Duration.ofMillis(100);

  private static final Duration COALESCE = Duration.ofMillis(20);

  private final StateFeed feed;
  private final EncodedDeltaCache lines = new EncodedDeltaCache();
  private final NodeLiveness liveness;
  private final VersionSkips skips;
  private final BooleanSupplier hasLeader;

  /** {@code hasLeader}: whether this manager has a leader, so that it learns every change. */
  public WatchStreams(
      StateFeed feed, NodeLiveness liveness, VersionSkips skips, BooleanSupplier hasLeader) {
    this.skips = skips;
    this.hasLeader = hasLeader;
    this.feed = feed;
    this.liveness = liveness;
  }

  /** Streams until the node disconnects or is removed, or this manager is cut off. */
  public void serve(Exchange exchange, String nodeId) {
    WatchRequest request = WatchRequest.of(exchange);
    if (!awaitLeader() || !skips.makeRoom(nodeId, request.position())) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    ClusterState base = request.since() == 0 ? null : feed.at(request.since());
    WatchPosition position = new WatchPosition(nodeId, feed.current(), lines);
    if (!position.isMember()) {
      throw new ApiException(403, RemovedNodeException.refusalOf(nodeId));
    }
    liveness.returned(nodeId);
    try (OutputStream out = exchange.stream(200, "application/x-ndjson")) {
      position.writeFirst(base != null && request.isAt(base) ? base : null, out);
      long lastLeaderNanos = System.nanoTime();
      ChangePace pace = new ChangePace(lastLeaderNanos);
      while (position.isMember()
          && System.nanoTime() - lastLeaderNanos < LEADERLESS_LIMIT.toNanos()) {
        var _ = feed.awaitNews(nodeId, position.version(), untilBeat());
        ClusterState now = feed.current();
        if (hasLeader.getAsBoolean()) {
          lastLeaderNanos = System.nanoTime();
        }
        boolean changed = now.version() != position.version();
        out.write(position.next(now));
        if (changed) {
          Thread.sleep(COALESCE.plus(pace.next(System.nanoTime())));
        }
      }
    } catch (IOException e) {
      LOG.debug("cluster state stream to node {} closed: {}", nodeId, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * The time until the next beat. All watches beat at the same moment: most of them then send the
   * same line, which is made once. The daemon's other periodic checks run at that moment too, so
   * that an idle node wakes once for all.
   */
  private static Duration untilBeat() {
    Duration left = AlignedSleep.untilTick(BEAT);
    return left.compareTo(BEAT.dividedBy(4)) < 0 ? left.plus(BEAT) : left;
  }

  private boolean awaitLeader() {
    long end = System.nanoTime() + HOLD.toNanos();
    while (!hasLeader.getAsBoolean()
        && System.nanoTime() - end < 0
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(HOLD_POLL.toNanos());
    }
    return hasLeader.getAsBoolean();
  }
}
