package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Clocks;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that large responses arrive where small ones do: full-size segments, in batches that the
 * network cards split and join. They stall where large packets vanish without ICMP, and where an
 * offload corrupts them. They are also late on a slow or lossy link, so only links that {@link
 * LinkCheck} has found no fault with are tested. That is done afterwards, because the responses may
 * fill a queue.
 */
public record BulkCheck(ExaminedNode here, LinkCheck links, Clocks clocks) implements Check {
  /** A dozen full-size segments, for which the narrowest link has time. */
  private static final int FEW_BYTES = 1 << 14;

  private static final int BYTES = 1 << 18;
  private static final Duration SHORT_LIMIT = Duration.ofSeconds(3);
  private static final Duration LIMIT = Duration.ofSeconds(4);

  /** Those of TCP's slow start for both responses. */
  private static final int TRIPS = 6;

  private static final String OFFLOAD_FIX =
      "disable NIC offloads one at a time (`ethtool -K DEVICE tso off gso off gro off tx off`)";

  @Override
  public void run(Notes notes) throws InterruptedException {
    Duration shortLimit = here.links().extend(SHORT_LIMIT, ClusterClient.REQUEST_TRIPS);
    List<NodeRecord> answering = new ArrayList<>();
    for (var answer : NodeRequests.ask(here.bulkPeers(), shortLimit, node -> clocks.ask(node, 0))) {
      // ControlCheck and LinkCheck report the others.
      if (answer.answer() != null && !links.qualityOf(answer.target()).isBad()) {
        answering.add(answer.target());
      }
    }
    Set<NodeRecord> passingFew = ConcurrentHashMap.newKeySet();
    for (var answer :
        NodeRequests.ask(
            answering, here.links().extend(LIMIT, TRIPS), node -> download(node, passingFew))) {
      NodeRecord node = answer.target();
      if (answer.answer() == null) {
        report(node, passingFew.contains(node), answer.failure(), notes.about(node));
      }
    }
    if (notes.isEmpty()) {
      notes.ok(
          "received %d KiB from each node tested (%d)".formatted(BYTES >> 10, answering.size()));
    }
  }

  private boolean download(NodeRecord node, Set<NodeRecord> passingFew)
      throws IOException, InterruptedException {
    request(node, FEW_BYTES);
    passingFew.add(node);
    request(node, BYTES);
    return true;
  }

  private void request(NodeRecord node, int bytes) throws IOException, InterruptedException {
    if (clocks.ask(node, bytes).padding().length() != bytes) {
      throw new IOException("the response is incomplete");
    }
  }

  private void report(NodeRecord node, boolean passesFew, @Nullable String failure, Notes notes)
      throws InterruptedException {
    if (passesFew) {
      notes.warning(
          FindingCode.LINK_SLOW,
          "the link between %s and %s is slow: %d KiB arrive, but %d KiB do not (%s); %s"
              .formatted(
                  here.hostname(),
                  node.hostname(),
                  FEW_BYTES >> 10,
                  BYTES >> 10,
                  failure,
                  links.qualityOf(node).describe()),
          "check that link's rate and load; if it is fast and idle, " + OFFLOAD_FIX);
    } else {
      notes.error(
          FindingCode.LARGE_PACKETS_LOST,
          "small responses from %s arrive, but a %d KiB response does not: %s"
              .formatted(node.hostname(), FEW_BYTES >> 10, failure),
          "allow ICMP `fragmentation needed`, or use the same MTU on all links between the nodes; if that does not help, "
              + OFFLOAD_FIX);
    }
  }
}
