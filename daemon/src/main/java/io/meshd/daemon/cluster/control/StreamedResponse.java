package io.meshd.daemon.cluster.control;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * A long-lived streaming response from a node to a manager. It ends when the manager sees the node
 * down: a machine that loses its power closes no connection.
 */
public final class StreamedResponse {
  private static final Duration POLL = Duration.ofMillis(500);

  private final NodeReader nodes;
  private final Supplier<ClusterState> states;

  public StreamedResponse(NodeReader nodes, Supplier<ClusterState> states) {
    this.nodes = nodes;
    this.states = states;
  }

  /** Reads an answer to its end. */
  @FunctionalInterface
  public interface Reader {
    void read(InputStream answer) throws IOException;
  }

  /**
   * Asks the node and reads its answer.
   *
   * @return false if the node went down or was removed before the answer ended
   * @throws IOException when the answer fails while the node is up
   */
  public <Q> boolean read(NodeRecord node, NodeCall<Q> call, Q request, Reader reader)
      throws IOException, InterruptedException {
    AtomicBoolean down = new AtomicBoolean();
    try (InputStream answer = call.open(nodes, node, request, NodeReader.STREAM_LIMIT)) {
      Thread watch =
          Thread.ofVirtual()
              .name("answer-of-" + node.hostname())
              .start(() -> closeOnceDown(node.id(), answer, down));
      try {
        reader.read(answer);
      } finally {
        watch.interrupt();
      }
    } catch (IOException e) {
      if (!down.get()) {
        throw e;
      }
    }
    return !down.get();
  }

  /** Ends a blocked read of the answer when the node is down or removed. */
  private void closeOnceDown(String nodeId, InputStream answer, AtomicBoolean down) {
    try {
      NodeRecord node = states.get().nodes().get(nodeId);
      while (node != null && !node.lost()) {
        Thread.sleep(POLL);
        node = states.get().nodes().get(nodeId);
      }
      down.set(true);
      answer.close();
    } catch (InterruptedException | IOException _) {
      // The answer has ended.
    }
  }
}
