package io.meshd.daemon.observe.doctor;

import io.meshd.daemon.control.NodeRequests;
import io.meshd.daemon.observe.doctor.CheckContext.Reached;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/** Checks gossip's port: other nodes must answer a packet over UDP and a stream over TCP. */
final class GossipCheck implements Check {
  private static final Duration ANSWER = Duration.ofSeconds(2);
  private static final Duration LIMIT = Duration.ofSeconds(5);

  @Override
  public void run(CheckContext context, Notes notes) throws InterruptedException {
    int port = context.gossipPort();
    int answering = 0;
    List<NodeRecord> silent = new ArrayList<>();
    for (var answer : NodeRequests.ask(context.peers(), LIMIT, node -> reach(context, node))) {
      Reached reach = answer.answer() == null ? new Reached(false, false) : answer.answer();
      if (reach.udp() && reach.tcp()) {
        answering++;
      } else if (reach.udp() || reach.tcp()) {
        notes.error(
            "%s does not respond on %s %d, but does on the other protocol"
                .formatted(CheckContext.label(answer.target()), reach.udp() ? "TCP" : "UDP", port),
            fix(port));
      } else {
        silent.add(answer.target());
      }
    }
    Set<NodeRecord> slow = TcpProbe.accepting(silent, _ -> port);
    for (NodeRecord node : silent) {
      if (slow.contains(node)) {
        notes.warning(
            "TCP %d of %s is open, but its meshd does not respond"
                .formatted(port, CheckContext.label(node)),
            CheckContext.SLOW_FIX);
      } else {
        notes.error(
            "%s does not respond on UDP or TCP %d".formatted(CheckContext.label(node), port),
            fix(port));
      }
    }
    if (notes.isEmpty()) {
      notes.ok("UDP and TCP %d of %s respond (%d)".formatted(port, context.peersText(), answering));
    }
  }

  private static String fix(int port) {
    return "allow UDP and TCP %d in both directions between the nodes".formatted(port);
  }

  /** Tries twice, because one packet may be lost. */
  private static Reached reach(CheckContext context, NodeRecord node)
      throws IOException, InterruptedException {
    Reached first = once(context, node);
    if (first.udp() && first.tcp()) {
      return first;
    }
    Reached second = once(context, node);
    return new Reached(first.udp() || second.udp(), first.tcp() || second.tcp());
  }

  private static Reached once(CheckContext context, NodeRecord node)
      throws IOException, InterruptedException {
    try {
      return context.members().reach(node.id(), ANSWER).get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }
}
