package io.meshd.daemon.observe.doctor.check;

import io.meshd.api.Checkups;
import io.meshd.daemon.cluster.control.BusyNodeException;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Asks each node for the time once, for all checks of one examination. So they share a connection
 * too, and its TLS handshake.
 */
public final class SharedClocks implements Clocks {
  private final Clocks clocks;
  private final Map<String, FutureTask<Checkups.Time>> answers = new ConcurrentHashMap<>();

  public SharedClocks(Clocks clocks) {
    this.clocks = clocks;
  }

  /** A busy node is often in time for a second handshake. */
  private Checkups.Time askTwice(NodeRecord node) throws IOException, InterruptedException {
    try {
      return clocks.ask(node, 0);
    } catch (BusyNodeException _) {
      return clocks.ask(node, 0);
    }
  }

  /** Answers with padding are not shared. */
  @Override
  public Checkups.Time ask(NodeRecord node, int padding) throws IOException, InterruptedException {
    if (padding > 0) {
      return clocks.ask(node, padding);
    }
    FutureTask<Checkups.Time> answer =
        answers.computeIfAbsent(
            node.id(),
            _ -> {
              // On a thread of its own: each check stops waiting at a time of its own.
              FutureTask<Checkups.Time> task = new FutureTask<>(() -> askTwice(node));
              Thread.ofVirtual().name("doctor-time").start(task);
              return task;
            });
    try {
      return answer.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    }
  }
}
