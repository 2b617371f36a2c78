package io.meshd.daemon.observe.doctor;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.CheckContext.Reached;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;

/**
 * Checks gossip's port: other nodes must answer a packet over UDP and a stream over TCP. Where a
 * packet was lost, a series of pings tells a lossy link from a blocked port.
 */
final class GossipCheck implements Check {
  private static final Duration ANSWER = Duration.ofSeconds(2);
  private static final Duration LIMIT = Duration.ofMillis(5500);
  private static final int SERIES = 20;
  private static final int RETRIES = 2;
  private static final Duration SPACING = Duration.ofMillis(20);

  static final String LOSS_FIX =
      "look for errors and congestion on the link between the two nodes (`ip -s link`, `mtr`)";

  @Override
  public void run(CheckContext context, Notes notes) throws InterruptedException {
    int port = context.gossipPort();
    int answering = 0;
    Map<NodeRecord, Reached> failed = new LinkedHashMap<>();
    // Results count even if their series does not end in time.
    Map<NodeRecord, List<Reached>> results = new ConcurrentHashMap<>();
    NodeRequests.Question<NodeRecord, List<Reached>> series =
        node ->
            reach(context, node, results.computeIfAbsent(node, _ -> new CopyOnWriteArrayList<>()));
    for (var answer : NodeRequests.ask(context.peers(), LIMIT, series)) {
      List<Reached> pings = List.copyOf(results.getOrDefault(answer.target(), List.of()));
      Reached reach =
          new Reached(pings.stream().anyMatch(Reached::udp), pings.stream().anyMatch(Reached::tcp));
      if (reach.udp() && reach.tcp()) {
        answering++;
        judgeLoss(answer.target(), pings, notes.of("loss"));
      } else {
        failed.put(answer.target(), reach);
      }
    }
    judgeFailures(failed, port, notes);
    if (notes.isEmpty()) {
      notes.ok("UDP and TCP %d of %s respond (%d)".formatted(port, context.peersText(), answering));
    }
  }

  /** A node whose kernel accepts the connection is busy, and not behind a firewall. */
  static void judgeFailures(Map<NodeRecord, Reached> failed, int port, Notes notes)
      throws InterruptedException {
    List<NodeRecord> withoutStream =
        failed.entrySet().stream()
            .filter(entry -> !entry.getValue().tcp())
            .map(Map.Entry::getKey)
            .toList();
    Set<NodeRecord> slow = TcpProbe.accepting(withoutStream, _ -> port);
    failed.forEach(
        (node, reach) -> {
          String label = CheckContext.label(node);
          if (slow.contains(node)) {
            notes
                .about(node)
                .warning(
                    FindingCode.PEER_UNRESPONSIVE,
                    "TCP %d of %s is open, but its meshd does not respond".formatted(port, label),
                    CheckContext.SLOW_FIX);
          } else if (reach.udp() || reach.tcp()) {
            notes
                .about(node)
                .error(
                    FindingCode.GOSSIP_UNREACHABLE,
                    "%s does not respond on %s %d, but does on the other protocol"
                        .formatted(label, reach.udp() ? "TCP" : "UDP", port),
                    fix(port));
          } else {
            notes
                .about(node)
                .error(
                    FindingCode.GOSSIP_UNREACHABLE,
                    "%s does not respond on UDP or TCP %d".formatted(label, port),
                    fix(port));
          }
        });
  }

  private static String fix(int port) {
    return "allow UDP and TCP %d in both directions between the nodes".formatted(port);
  }

  /** A packet counts as lost only if the stream beside it worked: a busy node delays both. */
  private static void judgeLoss(NodeRecord node, List<Reached> pings, Notes notes) {
    long lost = pings.stream().filter(ping -> ping.tcp() && !ping.udp()).count();
    if (lost > 1) {
      notes
          .about(node)
          .warning(
              FindingCode.PACKET_LOSS,
              "%d of %d UDP pings to %s were lost"
                  .formatted(lost, pings.size(), CheckContext.label(node)),
              LOSS_FIX);
    }
  }

  /** Adds each result to {@code pings} as it arrives, and returns that list. */
  private static List<Reached> reach(CheckContext context, NodeRecord node, List<Reached> pings)
      throws IOException, InterruptedException {
    ping(context, node, 1, pings);
    Reached first = pings.getFirst();
    if ((first.tcp() && !first.udp()) || context.lostProbesTo(node)) {
      ping(context, node, SERIES, pings);
    } else if (!first.tcp()) {
      ping(context, node, RETRIES, pings); // the streams of a series would overload a busy node
    }
    return pings;
  }

  private static void ping(CheckContext context, NodeRecord node, int count, List<Reached> results)
      throws IOException, InterruptedException {
    CompletableFuture<?>[] sent = new CompletableFuture<?>[count];
    long began = System.nanoTime();
    for (int i = 0; i < count; i++) {
      Thread.sleep(SPACING.multipliedBy(i).minusNanos(System.nanoTime() - began));
      sent[i] = context.members().reach(node.id(), ANSWER).thenAccept(results::add);
    }
    try {
      CompletableFuture.allOf(sent).get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }
}
