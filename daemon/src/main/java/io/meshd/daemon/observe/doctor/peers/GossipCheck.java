package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.EphemeralPorts;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.check.TcpProbe;
import io.meshd.daemon.observe.doctor.peers.GossipCheck.Reached;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;

/**
 * Checks gossip's port: other nodes must answer a packet over UDP and a stream over TCP. Where a
 * packet was lost, a series of pings tells a lossy link from a blocked port.
 */
public record GossipCheck(ExaminedNode here, int gossipPort, Members members) implements Check {
  private static final Duration ANSWER = Duration.ofSeconds(2);
  private static final Duration LIMIT = Duration.ofMillis(5500);
  private static final int SERIES = 20;
  private static final int RETRIES = 2;
  private static final Duration SPACING = Duration.ofMillis(20);

  @Override
  public void run(Notes notes) throws InterruptedException {
    int port = gossipPort;
    int answering = 0;
    Map<NodeRecord, Reached> failed = new LinkedHashMap<>();
    // Results count even if their series does not end in time.
    Map<NodeRecord, List<Reached>> results = new ConcurrentHashMap<>();
    NodeRequests.Question<NodeRecord, List<Reached>> series =
        node -> reach(node, results.computeIfAbsent(node, _ -> new CopyOnWriteArrayList<>()));
    for (var answer : NodeRequests.ask(here.peers(), here.links().extend(LIMIT, 4), series)) {
      List<Reached> pings = List.copyOf(results.getOrDefault(answer.target(), List.of()));
      Reached reach =
          new Reached(pings.stream().anyMatch(Reached::udp), pings.stream().anyMatch(Reached::tcp));
      if (reach.udp() && reach.tcp()) {
        answering++;
      } else {
        failed.put(answer.target(), reach);
      }
    }
    judgeFailures(failed, port, here.links(), notes);
    if (notes.isEmpty()) {
      notes.ok("UDP and TCP %d of %s respond (%d)".formatted(port, here.peersText(), answering));
    }
  }

  /** A node whose kernel accepts the connection is busy, and not behind a firewall. */
  static void judgeFailures(Map<NodeRecord, Reached> failed, int port, RoundTrip links, Notes notes)
      throws InterruptedException {
    List<NodeRecord> withoutStream =
        failed.entrySet().stream()
            .filter(entry -> !entry.getValue().tcp())
            .map(Map.Entry::getKey)
            .toList();
    Map<NodeRecord, NodeRequests.Answer<NodeRecord, Boolean>> probes = new HashMap<>();
    TcpProbe.probe(withoutStream, _ -> port, links).forEach(one -> probes.put(one.target(), one));
    failed.forEach(
        (node, reach) -> {
          String label = ExaminedNode.label(node);
          var probe = probes.get(node);
          if (probe != null && EphemeralPorts.lackedFor(probe.error())) {
            EphemeralPorts.report(node, notes);
          } else if (probe != null && probe.answer() != null) {
            notes
                .about(node)
                .warning(
                    FindingCode.PEER_UNRESPONSIVE,
                    "TCP %d of %s is open, but its meshd does not respond".formatted(port, label),
                    ExaminedNode.SLOW_FIX);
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

  public static String fix(int port) {
    return "allow UDP and TCP %d in both directions between the nodes".formatted(port);
  }

  /** Adds each result to {@code pings} as it arrives, and returns that list. */
  private List<Reached> reach(NodeRecord node, List<Reached> pings)
      throws IOException, InterruptedException {
    ping(node, 1, pings);
    Reached first = pings.getFirst();
    if (first.tcp() && !first.udp()) {
      ping(node, SERIES, pings);
    } else if (!first.tcp()) {
      ping(
          node,
          here.links().lossy() ? SERIES : RETRIES,
          pings); // the streams of a series would overload a busy node
    }
    return pings;
  }

  private void ping(NodeRecord node, int count, List<Reached> results)
      throws IOException, InterruptedException {
    CompletableFuture<?>[] sent = new CompletableFuture<?>[count];
    long began = System.nanoTime();
    for (int i = 0; i < count; i++) {
      Thread.sleep(SPACING.multipliedBy(i).minusNanos(System.nanoTime() - began));
      sent[i] =
          members
              .reach(node.id(), ANSWER.plusNanos(2 * here.links().allowance()))
              .thenAccept(results::add);
    }
    try {
      CompletableFuture.allOf(sent).get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }

  @FunctionalInterface
  public interface Members {
    CompletableFuture<Reached> reach(String nodeId, Duration timeout);
  }

  public record Reached(boolean udp, boolean tcp) {}
}
