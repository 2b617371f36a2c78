package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.Checkups;
import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Clocks;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.Dataplane;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Checks that large responses arrive where small ones do: full-size segments, in batches that the
 * network cards split and join. They stall where large packets vanish without ICMP, and where an
 * offload corrupts them.
 */
public record BulkCheck(ExaminedNode here, Dataplane dataplane, Clocks clocks) implements Check {
  private static final int BYTES = 1 << 18;
  private static final Duration SHORT_LIMIT = Duration.ofSeconds(3);
  private static final Duration LIMIT = Duration.ofSeconds(4);

  @Override
  public void run(Notes notes) throws IOException, InterruptedException {
    List<NodeRecord> answering = new ArrayList<>();
    for (var answer :
        NodeRequests.ask(here.bulkPeers(), SHORT_LIMIT, node -> clocks.ask(node, 0))) {
      if (answer.answer() != null) {
        answering.add(answer.target()); // ControlCheck reports the others
      }
    }
    for (var answer : NodeRequests.ask(answering, LIMIT, node -> clocks.ask(node, BYTES))) {
      Checkups.Time time = answer.answer();
      if (time == null && GossipCheck.lostProbesTo(answer.target(), dataplane)) {
        notes
            .about(answer.target())
            .warning(
                FindingCode.PACKET_LOSS,
                "a %d KiB response from %s did not arrive in time, and small probes were lost too"
                    .formatted(BYTES >> 10, answer.target().hostname()),
                GossipCheck.LOSS_FIX);
      } else if (time == null || time.padding().length() != BYTES) {
        notes
            .about(answer.target())
            .error(
                FindingCode.LARGE_PACKETS_LOST,
                "small responses from %s arrive, but a %d KiB response does not: %s"
                    .formatted(
                        answer.target().hostname(),
                        BYTES >> 10,
                        Objects.requireNonNullElse(answer.failure(), "the response is incomplete")),
                "allow ICMP `fragmentation needed`, or use the same MTU on all links between"
                    + " the nodes; if that does not help, disable NIC offloads one at a time"
                    + " (`ethtool -K DEVICE tso off gso off gro off tx off`)");
      }
    }
    if (notes.isEmpty()) {
      notes.ok(
          "received %d KiB from each node tested (%d)".formatted(BYTES >> 10, answering.size()));
    }
  }
}
