package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMeasurement;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import io.meshd.dataplane.RoundTrip;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures the round trip and the loss of the links to other nodes, on the data path. It starts
 * before the other checks, whose time limits follow the round trips, so that none of them takes a
 * slow link for a firewall or a busy node.
 */
public final class LinkCheck implements Check {
  /** Bounds the probes, which must not fill a narrow uplink themselves. */
  private static final int MOST_NODES = 8;

  /** Probes in each tenth of a second: for all nodes together, and at least for each. */
  private static final int BATCH = 20;

  private static final int LEAST_BATCH = 8;

  /** How long the other checks wait for the first responses. */
  private static final Duration FIRST_RESPONSES = Duration.ofSeconds(3);

  /** Lost rounds of probes after which they do not wait for a node. */
  private static final int SILENT_ROUNDS = 3;

  private static final Duration LIMIT = Duration.ofSeconds(8);
  private static final String FIX =
      "look for congestion and errors on that link (`ip -s link`, `mtr`); an upload that fills a router's queue can cause both delay and loss";

  private final ExaminedNode here;
  private final Map<NodeRecord, PathMeasurement> measurements;
  private final long deadline;

  private LinkCheck(ExaminedNode here, Map<NodeRecord, PathMeasurement> measurements) {
    this.here = here;
    this.measurements = measurements;
    deadline = System.nanoTime() + here.links().extend(LIMIT, 4).toNanos();
  }

  /** Starts the measurements, and returns when the round trips are known. */
  public static LinkCheck start(ExaminedNode here, Dataplane dataplane)
      throws InterruptedException {
    List<NodeRecord> nodes = choose(here, dataplane.paths());
    int batch = Math.max(LEAST_BATCH, BATCH / Math.max(1, nodes.size()));
    Map<NodeRecord, PathMeasurement> measurements = new LinkedHashMap<>();
    for (NodeRecord node : nodes) {
      PathMeasurement measurement = dataplane.measurePath(vtep(node), batch);
      if (measurement != null) {
        measurements.put(node, measurement);
      }
    }
    long end = System.nanoTime() + FIRST_RESPONSES.toNanos();
    Set<IpAddress> silent = dataplane.silentPaths(SILENT_ROUNDS);
    for (var each : measurements.entrySet()) {
      if (!silent.contains(vtep(each.getKey()))) {
        var _ = await(each.getValue().responded(), end, false);
      }
    }
    RoundTrip slowest =
        here.others().stream()
            .map(node -> dataplane.roundTrip(vtep(node)))
            .reduce(RoundTrip.NONE, RoundTrip::max);
    return new LinkCheck(here.over(slowest), measurements);
  }

  /** The nodes whose links have looked bad lately, and then those that the other checks ask. */
  private static List<NodeRecord> choose(ExaminedNode here, List<PathMtu> paths) {
    Set<IpAddress> bad =
        paths.stream()
            .filter(path -> path.quality().isBad())
            .map(PathMtu::vtep)
            .collect(Collectors.toSet());
    return Stream.concat(
            here.others().stream().filter(node -> bad.contains(vtep(node))), here.peers().stream())
        .distinct()
        .limit(MOST_NODES)
        .toList();
  }

  private static IpAddress vtep(NodeRecord node) {
    return IpAddress.parse(node.vtep());
  }

  private static <T> T await(Future<T> future, long end, T otherwise) throws InterruptedException {
    try {
      return future.get(end - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException _) {
      return otherwise;
    }
  }

  /** This node with the round trips of its links, for the other checks. */
  public ExaminedNode here() {
    return here;
  }

  /** Waits for the measurement of a link; unknown if it was not measured, or is silent. */
  PathQuality qualityOf(NodeRecord node) throws InterruptedException {
    PathMeasurement measurement = measurements.get(node);
    return measurement == null
        ? PathQuality.UNKNOWN
        : await(measurement.result(), deadline, PathQuality.UNKNOWN);
  }

  public static void reportLoss(String self, NodeRecord peer, PathQuality quality, Notes notes) {
    String fault = quality.isSlow() ? " is slow and loses packets: " : " loses packets: ";
    notes
        .of("loss")
        .about(peer)
        .warning(FindingCode.PACKET_LOSS, link(self, peer) + fault + quality.describe(), FIX);
  }

  public static void reportSlow(String self, NodeRecord peer, PathQuality quality, Notes notes) {
    notes
        .about(peer)
        .warning(FindingCode.LINK_SLOW, link(self, peer) + " is slow: " + quality.describe(), FIX);
  }

  private static String link(String self, NodeRecord peer) {
    return "the link between %s and %s".formatted(self, peer.hostname());
  }

  @Override
  public void run(Notes notes) throws InterruptedException {
    List<Duration> good = new ArrayList<>();
    for (var each : measurements.entrySet()) {
      NodeRecord node = each.getKey();
      PathQuality quality = qualityOf(node);
      if (quality.isLossy()) {
        reportLoss(here.hostname(), node, quality, notes);
      } else if (quality.isSlow()) {
        reportSlow(here.hostname(), node, quality, notes);
      } else if (!each.getValue().result().isDone()) {
        notes
            .about(node)
            .warning(
                FindingCode.CHECK_FAILED,
                link(here.hostname(), node) + " could not be measured in time",
                "run `meshctl doctor` again");
      } else if (quality.roundTrip() != null) { // PathCheck reports a silent node
        good.add(quality.roundTrip());
      }
    }
    if (!good.isEmpty()) {
      notes.ok(
          "%d of the %d links tested are good; the longest has a %s"
              .formatted(
                  good.size(),
                  measurements.size(),
                  new PathQuality(Collections.max(good), null).describe()));
    }
  }
}
