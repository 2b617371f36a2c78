package io.meshd.daemon.observe.metrics;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the links to other nodes that the metrics show. A series for each pair of nodes would
 * make a million in a cluster of a thousand, so a node shows its {@value #MOST} worst links. Links
 * that hardly differ rank by name, so that the choice does not change from scrape to scrape.
 */
final class ReportedLinks {
  static final int MOST = 16;

  /** Round trips rank by how often they double this. */
  private static final long NEAR_NANOS = 10_000_000L;

  private ReportedLinks() {}

  /** {@code roundTripSeconds}: null for a node that has never responded. */
  record Link(String peer, double loss, @Nullable Double roundTripSeconds) {}

  /** Leaves out nodes that are not up, which have an alert of their own. */
  static List<Link> of(ClusterState state, List<PathMtu> paths) {
    Map<IpAddress, PathQuality> byVtep = new HashMap<>();
    paths.forEach(path -> byVtep.put(path.vtep(), path.quality()));
    Map<String, PathQuality> byHostname = new TreeMap<>();
    for (NodeRecord node : state.nodes().values()) {
      PathQuality quality = node.up() ? byVtep.get(IpAddress.parse(node.vtep())) : null;
      if (quality != null && quality.loss() != null) {
        byHostname.put(node.hostname(), quality);
      }
    }
    return byHostname.entrySet().stream()
        .sorted(Comparator.comparingInt(link -> -rank(link.getValue())))
        .limit(MOST)
        .map(link -> link(link.getKey(), link.getValue()))
        .toList();
  }

  private static int rank(PathQuality quality) {
    long near = quality.roundTrip() == null ? 0 : quality.roundTrip().toNanos() / NEAR_NANOS;
    return (quality.isBad() ? Long.SIZE : 0) + Long.SIZE - Long.numberOfLeadingZeros(near);
  }

  private static Link link(String peer, PathQuality quality) {
    Duration roundTrip = quality.roundTrip();
    return new Link(
        peer,
        Objects.requireNonNull(quality.loss()),
        roundTrip == null ? null : roundTrip.toNanos() / 1e9);
  }
}
