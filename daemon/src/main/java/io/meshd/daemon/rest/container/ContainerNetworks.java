package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.rest.network.EngineNetworkMirror;
import io.meshd.daemon.rest.network.NodeLocalNetworks;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NetworkInstances;
import io.meshd.daemon.tasks.engine.UserContainer;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the Engine the cluster's networks that a user's container needs. Callers hold the read lock
 * of {@link Engine#JOINING_NETWORK}.
 */
final class ContainerNetworks {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerNetworks.class);

  /** The length of IDs in tables. Shorter ones could be names of the Engine's networks. */
  private static final int SHORT_ID = 12;

  private static final Set<String> PREDEFINED = Set.of("", "default", "bridge", "host", "none");

  private final SwarmControl control;
  private final Engine engine;
  private final EngineNetworkMirror mirror;
  private final NodeLocalNetworks nodeLocal;

  ContainerNetworks(SwarmControl control, Engine engine, EngineNetworkMirror mirror) {
    this.control = control;
    this.engine = engine;
    this.mirror = mirror;
    this.nodeLocal = new NodeLocalNetworks(engine);
  }

  /**
   * The name of the cluster's network of that name, ID, or ID as {@code network ls} shows it; null
   * for another network.
   *
   * @param joins whether a container joins it, so that the Engine must have it
   */
  @Nullable String clusterNetwork(String reference, boolean joins) throws IOException {
    ClusterState state = control.state();
    for (NetworkRecord network : state.networks().values()) {
      if (names(reference, network.id(), network.name())) {
        if (joins) {
          mirror.ensure(network, state);
        }
        return network.name();
      }
    }
    for (NodeLocalNetwork network : state.nodeLocalNetworks().values()) {
      if (names(reference, network.id(), network.name())) {
        if (joins) {
          nodeLocal.ensure(network);
        }
        return network.name();
      }
    }
    return null;
  }

  /** Refuses {@code --ip6} on an overlay. The Engine's own error would blame a missing subnet. */
  void checkAddresses(String network, JsonNode endpoint) {
    if (!endpoint.at("/IPAMConfig/IPv6Address").asText("").isEmpty()
        && control.state().networks().values().stream()
            .anyMatch(one -> one.name().equals(network) && one.ipv6() != null)) {
      throw new ApiException(
          400,
          "the IPv6 address on network %s follows from the IPv4 address: use --ip instead of --ip6"
              .formatted(network));
    }
  }

  private static boolean names(String reference, String id, String name) {
    return name.equals(reference) || (reference.length() >= SHORT_ID && id.startsWith(reference));
  }

  /**
   * Prepares a start. Creates the Engine's networks that the container knows only by name, and
   * moves it from networks of a former Docker Swarm to the cluster's networks of the same names.
   */
  void prepare(UserContainer container) throws IOException {
    Set<String> names = new LinkedHashSet<>(container.unboundNetworks());
    // Newer Engines look for the first network even after the container was disconnected from it.
    String first = container.inspected().at("/HostConfig/NetworkMode").asText();
    if (!container.networks().contains(first) && !first.startsWith("container:")) {
      names.add(first);
    }
    names.removeAll(PREDEFINED);
    for (String name : names) {
      if (belongsToCluster(name, container)) {
        control.catchUp();
        if (clusterNetwork(name, true) != null && container.hasDockerSwarmId(name)) {
          adopt(container.id(), name);
        }
      }
    }
  }

  /** False if the name may be that of a user's local network, or of a Docker Swarm's network. */
  private boolean belongsToCluster(String name, UserContainer container) throws IOException {
    JsonNode existing = mirror.find(name);
    if (existing != null && existing.path("Name").asText().equals(name)) {
      return isMadeHere(existing) && !(container.hasDockerSwarmId(name) && isInDockerSwarm());
    }
    return !isInDockerSwarm();
  }

  /** Inspects the container again, because another request may have moved and started it. */
  private synchronized void adopt(String id, String network) throws IOException {
    UserContainer container = UserContainer.find(engine, id);
    if (container != null && !container.isRunning() && container.hasDockerSwarmId(network)) {
      container.connectByName(network);
      LOG.info("moved container {} from Docker Swarm to network {}", container.name(), network);
    }
  }

  /** Whether meshd created this network of the Engine. */
  static boolean isMadeHere(JsonNode network) {
    return EngineNetworkMirror.isMadeHere(network)
        || !NetworkInstances.clusterId(network).isEmpty();
  }

  private boolean isInDockerSwarm() throws IOException {
    return !engine.document(Paths.INFO).at("/Swarm/LocalNodeState").asText().equals("inactive");
  }
}
