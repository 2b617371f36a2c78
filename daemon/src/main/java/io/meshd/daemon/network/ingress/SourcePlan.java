package io.meshd.daemon.network.ingress;

import io.meshd.dataplane.sys.socket.SocketAddress;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The source addresses with which a port that preserves addresses may connect one client to one
 * backend. The client's own comes first. After it, nodes and tasks get the node's own address.
 * Servers trust that private one, so external clients get a {@link StandInAddress} instead: the
 * client's, then the node's. A strict port gives them nothing but their own.
 *
 * @param obstacle why the client's own address is not among the sources; null if it is
 * @param sources in the order to try; empty if the client is refused
 */
record SourcePlan(@Nullable Fallback obstacle, List<Source> sources) {
  /**
   * @param address null for the node's own, as on a port that preserves no addresses
   * @param firstPort with {@code lastPort} the source ports; 0 for any
   * @param target the backend's address in the same family
   */
  record Source(@Nullable InetAddress address, int firstPort, int lastPort, SocketAddress target) {}

  /** {@code asked}: the address of this node that the client connected to. */
  static SourcePlan of(
      PreservationConfig config, InetAddress client, InetAddress asked, BackendHealth backend) {
    SocketAddress sameFamily = backend.addressFor(client);
    Fallback obstacle = findObstacle(config, client, asked, sameFamily != null);
    List<Source> sources = new ArrayList<>();
    if (obstacle == null && sameFamily != null) {
      sources.add(new Source(client, config.firstPort(), config.lastPort(), sameFamily));
    }
    SocketAddress target = backend.address();
    if (obstacle == Fallback.NODE_CLIENT || config.isInternal(client)) {
      sources.add(new Source(null, 0, 0, target));
    } else if (!config.strict()) {
      InetAddress ofClient = StandInAddress.ofClient(client);
      if (config.firstPort() != 0 && !config.isClusterAddress(ofClient)) {
        sources.add(new Source(ofClient, config.firstPort(), config.lastPort(), target));
      }
      sources.add(new Source(config.standIn(), 0, 0, target));
    }
    return new SourcePlan(obstacle, sources);
  }

  private static @Nullable Fallback findObstacle(
      PreservationConfig config, InetAddress client, InetAddress asked, boolean sameFamily) {
    if (client.equals(asked) || client.isLoopbackAddress()) {
      return Fallback.NODE_CLIENT;
    }
    if (!sameFamily) {
      return Fallback.IPV6_CLIENT;
    }
    if (config.firstPort() == 0) {
      return Fallback.NO_SLICE;
    }
    return config.isClusterAddress(client) ? Fallback.CLUSTER_CLIENT : null;
  }
}
