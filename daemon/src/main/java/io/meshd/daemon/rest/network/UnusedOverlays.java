package io.meshd.daemon.rest.network;

import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.request.CallForClient;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes the cluster's networks that nothing uses, for {@code network prune} on a manager. */
final class UnusedOverlays {
  private static final Logger LOG = LoggerFactory.getLogger(UnusedOverlays.class);
  private static final int NO_LEADER = 503;

  private final ClusterAccess cluster;
  private final EngineNetworkMirror mirror;
  private final ContainerSurvey containers;
  private final ClusterAccess.OnLeader remove;

  /** {@code remove}: the handler of {@code DELETE /networks/{id}}. */
  UnusedOverlays(
      ClusterAccess cluster,
      EngineNetworkMirror mirror,
      ContainerSurvey containers,
      ClusterAccess.OnLeader remove) {
    this.cluster = cluster;
    this.mirror = mirror;
    this.containers = containers;
    this.remove = remove;
  }

  /**
   * Removes those of the unused networks that are wanted, and returns their names. A worker removes
   * none, as in Docker.
   *
   * @throws ApiException when there is no leader
   */
  List<String> remove(
      Exchange client, Predicate<Networks.Network> wanted, NodeLocalNetworks nodeLocal)
      throws Exception {
    if (!cluster.active() || !cluster.control().localStatus().manager()) {
      return List.of();
    }
    cluster.control().catchUp();
    ClusterState state = cluster.control().state();
    List<NetworkRecord> unused =
        state.networks().values().stream()
            .filter(network -> isUnused(network, state) && wanted.test(NetworkView.listed(network)))
            .sorted(Comparator.comparing(NetworkRecord::name))
            .toList();
    List<String> removed = new ArrayList<>();
    for (NetworkRecord network : unused) {
      mirror.drop(network);
      if (remove(client, network.id(), network.name())) {
        removed.add(network.name());
      }
    }
    for (NodeLocalNetwork network : state.nodeLocalNetworks().values()) {
      if (!network.hasServices(state)
          && wanted.test(NetworkView.listed(network))
          && containers.refusal(network, state) == null) {
        nodeLocal.dropInstance(network);
        if (remove(client, network.id(), network.name())) {
          removed.add(network.name());
        }
      }
    }
    return removed;
  }

  /** False if somebody uses the network now. */
  private boolean remove(Exchange client, String id, String name) throws Exception {
    try {
      cluster.onManager(
          new CallForClient(client, "DELETE", Paths.NETWORKS + "/" + id, id),
          remove,
          ClusterAccess.WORKER);
      return true;
    } catch (ApiException e) {
      if (e.status() == NO_LEADER) {
        throw e;
      }
      LOG.info("cannot prune network {}: {}", name, e.text());
      return false;
    }
  }

  /** The ingress network is never unused, and a Docker Swarm removes its networks itself. */
  private static boolean isUnused(NetworkRecord network, ClusterState state) {
    return !network.ingress()
        && network.swarm() == null
        && NetworkRoutes.isDangling(network, state)
        && state.services().values().stream()
            .flatMap(service -> ServiceSpecs.networks(service.spec()).stream())
            .noneMatch(attached -> attached.target().equals(network.id()));
  }
}
