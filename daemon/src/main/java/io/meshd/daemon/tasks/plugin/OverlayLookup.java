package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the cluster's network for a network of the Engine. The first of these that is set decides:
 * the pool, if it is a network's subnet ({@code --subnet}, or {@code --ipam-opt mesh.network=X});
 * {@code -o mesh.network=X}; the network's own name.
 *
 * <p>Docker requests a pool before it says anything else of the network. When only {@code -o} or
 * the name will decide, it gets a placeholder ({@link #PLACEHOLDERS}), by which the network is
 * recognised later.
 */
final class OverlayLookup {
  /** Pools from class E (RFC 1112, section 4), which no network uses. */
  static final String PLACEHOLDERS = "240.";

  /** Time to wait for a network that was made just now; the state arrives sooner. */
  private static final Duration STATE_LIMIT = Duration.ofSeconds(2);

  private final StateHolder states;
  private final Bindings bindings;
  private final Engine engine;

  OverlayLookup(StateHolder states, Bindings bindings, Engine engine) {
    this.states = states;
    this.bindings = bindings;
    this.engine = engine;
  }

  /** Blocks until this node has a cluster state. */
  void awaitState() throws InterruptedException {
    while (!states.await(state -> true, STATE_LIMIT)) {
      // Containers of an earlier daemon run on meanwhile.
    }
  }

  ClusterState state() throws IOException {
    ClusterState state = states.get();
    if (state == null) {
      throw new IOException(
          MissedStarts.NOT_READY + "this node has not received the cluster state yet");
    }
    return state;
  }

  /**
   * @param reference name or ID
   * @throws IOException in Swarm's words
   */
  NetworkRecord named(String reference) throws IOException {
    return find(
        network -> network.id().equals(reference) || network.name().equals(reference),
        "network " + reference + " not found");
  }

  NetworkRecord withSubnet(String subnet) throws IOException {
    return withSubnet(
        subnet,
        "no swarm network has the subnet "
            + subnet
            + ": omit --subnet, or create the swarm network with that subnet");
  }

  private NetworkRecord withSubnet(String subnet, String otherwise) throws IOException {
    return find(
        network -> network.subnets().stream().anyMatch(one -> one.subnet().equals(subnet)),
        otherwise);
  }

  /**
   * Finds the cluster's network for one of a Docker Swarm.
   *
   * @param id the Swarm's
   */
  NetworkRecord ofSwarm(String id) throws IOException {
    return find(
        network -> network.swarm() != null && network.swarm().id().equals(id),
        "meshd does not manage network " + id + ": see the meshd log on the Docker Swarm's leader");
  }

  private NetworkRecord find(Predicate<NetworkRecord> wanted, String otherwise) throws IOException {
    try {
      var _ = states.await(state -> in(state, wanted) != null, STATE_LIMIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    NetworkRecord found = in(state(), wanted);
    if (found == null) {
      throw new IOException(otherwise);
    }
    return found;
  }

  private static @Nullable NetworkRecord in(ClusterState state, Predicate<NetworkRecord> wanted) {
    return state.networks().values().stream().filter(wanted).findAny().orElse(null);
  }

  /** Finds the cluster's network for one of the Engine. */
  NetworkRecord of(BoundNetwork network) throws IOException {
    if (!network.pool().startsWith(PLACEHOLDERS)) {
      return withSubnet(network.pool());
    }
    if (network.overlay() != null) {
      return named(network.overlay());
    }
    BoundNetwork known = network.name() == null ? learned(network.id()) : network;
    if (known == null || known.name() == null) {
      throw new IOException("the Docker Engine returned no name for network " + network.id());
    }
    return named(known.name());
  }

  /**
   * Finds the cluster's network for an endpoint on the Engine's network of that ID.
   *
   * @throws IOException also when the cluster's network was removed, and another has its subnet now
   */
  NetworkRecord represented(String id) throws IOException {
    BoundNetwork network = network(id);
    NetworkRecord found = of(network);
    if (!network.mayRepresent(found)) {
      String name = network.name() == null ? network.overlay() : network.name();
      throw new IOException("network " + name + " not found");
    }
    return found;
  }

  /** Finds the cluster's network for a pool that Docker got from this plugin. */
  NetworkRecord ofPool(String pool) throws IOException {
    if (!pool.startsWith(PLACEHOLDERS)) {
      // Docker got the pool from a network of the swarm. If none has it, that network was removed.
      return withSubnet(pool, "network " + nameFor(pool) + " not found");
    }
    for (int look = 0; ; look++) {
      for (BoundNetwork network : bindings.networks()) {
        if (network.pool().equals(pool)) {
          return of(network);
        }
      }
      if (look > 0) {
        throw new IOException("no network on this node has the address pool " + pool);
      }
      learn();
    }
  }

  /** The name of the Engine's network with that pool, or else the pool. */
  private String nameFor(String pool) {
    return bindings.networks().stream()
        .filter(network -> network.pool().equals(pool) && network.name() != null)
        .map(network -> String.valueOf(network.name()))
        .findAny()
        .orElse(pool);
  }

  /**
   * The Engine's network with that ID. Asks the Engine if this node does not know it.
   *
   * @throws IOException when the Engine has no such network of meshd's
   */
  BoundNetwork network(String id) throws IOException {
    BoundNetwork network = bindings.network(id);
    if (network == null) {
      network = learned(id);
    }
    if (network == null) {
      throw new IOException("network " + id + " is not a meshd network");
    }
    return network;
  }

  private @Nullable BoundNetwork learned(String id) throws IOException {
    learn();
    return bindings.network(id);
  }

  /** Lists the Engine's networks of meshd's drivers, and stores those made on this node. */
  List<String> learn() throws IOException {
    List<String> ids = new ArrayList<>();
    for (JsonNode network : engine.document("/networks" + PluginOptions.ofSwarm())) {
      ids.add(network.path("Id").asText());
    }
    JsonNode all =
        engine.document("/networks" + PluginOptions.ofDrivers(List.of(PluginOptions.DRIVER)));
    for (JsonNode network : all) {
      String id = network.path("Id").asText();
      ids.add(id);
      JsonNode option = network.path("Options").path(PluginOptions.NETWORK);
      String pool = network.path("IPAM").path("Config").path(0).path("Subnet").asText("");
      bindings.put(
          new BoundNetwork(
              id,
              option.isTextual() ? option.asText() : null,
              network.path("Name").asText(),
              pool));
    }
    return ids;
  }
}
