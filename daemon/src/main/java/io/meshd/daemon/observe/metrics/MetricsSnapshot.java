package io.meshd.daemon.observe.metrics;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Mesh;
import io.meshd.daemon.cluster.command.CommitTimes;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.raft.LogStatus;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.reconcile.PassStatus;
import io.meshd.dataplane.PathMtu;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot of everything that the metrics show.
 *
 * @param version of meshd
 * @param counters of the whole daemon, by name, as {@code meshctl counters} shows them
 * @param node null while this node is in no cluster
 */
public record MetricsSnapshot(
    String version, String hostname, Map<String, Long> counters, @Nullable Node node) {

  /**
   * A node in its cluster.
   *
   * @param leads whether it leads the managers, and so also shows the cluster's metrics
   * @param gossip null before there is a state
   * @param log null for a worker or a locked manager
   * @param findings of the cluster; empty unless it leads
   */
  public record Node(
      String id,
      ClusterState state,
      boolean leads,
      List<PortStatus> ports,
      List<PathMtu> paths,
      PassStatus passes,
      Mesh.@Nullable Gossip gossip,
      @Nullable Log log,
      Certificate certificate,
      NodeDisks.Reading disks,
      List<Finding> findings) {}

  /** The times of the node's certificate; {@code renewal} is in the past while renewals fail. */
  public record Certificate(Instant renewal, Instant expiry) {}

  public record Log(LogStatus status, CommitTimes.Reading commits) {}
}
