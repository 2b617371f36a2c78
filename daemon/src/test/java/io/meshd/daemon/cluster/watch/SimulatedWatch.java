package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;

/** A node's watch without a connection: the lines that a manager makes, and what a node reads. */
public final class SimulatedWatch {
  private final String nodeId;
  private final StateFeed feed;
  private final WatchPosition position;

  private SimulatedWatch(StateFeed feed, EncodedDeltaCache lines, String nodeId) {
    this.nodeId = nodeId;
    this.feed = feed;
    this.position = new WatchPosition(nodeId, feed.current(), lines);
  }

  /** The watches that one manager serves. */
  public static final class Manager {
    private final StateFeed feed = new StateFeed();
    private final EncodedDeltaCache lines = new EncodedDeltaCache();

    public StateListener feed() {
      return feed;
    }

    public SimulatedWatch watch(String nodeId) {
      SimulatedWatch watch = new SimulatedWatch(feed, lines, nodeId);
      var _ = watch.hasNews(); // from now on the feed knows what concerns the node
      return watch;
    }
  }

  /** The first line, for a node that has no state. */
  public byte[] first() {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    try {
      position.writeFirst(null, line);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return line.toByteArray();
  }

  /** Whether a newer state concerns the node, so that its line is sent at once. */
  public boolean hasNews() {
    try {
      return feed.awaitNews(nodeId, position.version(), Duration.ZERO);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Whether the node has the newest state, and a beat would say only that. */
  public boolean isNewest() {
    return position.version() == feed.current().version();
  }

  /** The line for the newest state. */
  public byte[] next() {
    return position.next(feed.current());
  }

  /** The node's state after a line. */
  public static ClusterState read(byte[] line, ClusterState before) throws IOException {
    return switch (decode(line)) {
      case WatchLine.Full full -> full.state();
      case WatchLine.Delta delta -> delta.delta().applyTo(before);
      case WatchLine.Beat _ -> before;
    };
  }

  public static WatchLine decode(byte[] line) throws IOException {
    return Objects.requireNonNull(
        WatchLine.read(new BufferedInputStream(new ByteArrayInputStream(line))));
  }
}
