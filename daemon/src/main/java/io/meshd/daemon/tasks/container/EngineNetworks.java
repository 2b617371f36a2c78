package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.meshd.api.Networks;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NetworkInstances;
import io.meshd.daemon.tasks.plugin.PluginOptions;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the Engine's networks for tasks, one for each network of the cluster. Such a network has
 * the cluster's name for it and its subnets: Docker accepts a fixed address for a container only
 * with a subnet. The name may be taken, also by a removed network of the cluster that the Engine
 * still has. Then the network's ID is added.
 */
final class EngineNetworks {
  private final EngineCalls calls;

  // The Engine's networks, and when they were requested. Guarded by Engine.MAKING_NETWORK.
  private JsonNode listed = MissingNode.getInstance();
  private long listedNanos = System.nanoTime();

  /** The IDs of the cluster's networks; null until this node has a state. */
  private volatile @Nullable Set<String> ofCluster;

  EngineNetworks(EngineCalls calls) {
    this.calls = calls;
  }

  /** Takes the IDs of the cluster's networks, and returns whether one may have been removed. */
  boolean follow(Set<String> ids) {
    Set<String> before = ofCluster;
    ofCluster = ids;
    return before != null && !ids.containsAll(before);
  }

  /**
   * Makes the network, unless the Engine has it.
   *
   * @return the Engine's name for it
   */
  String ensure(DesiredContainer.Network network) throws IOException {
    long began = System.nanoTime();
    Engine.MAKING_NETWORK.lock();
    try {
      // Tasks that wait for the lock together share one request.
      String made = listedNanos - began > 0 ? find(network, listed) : null;
      if (made != null) {
        return made;
      }
      long requested = System.nanoTime();
      JsonNode all = calls.get("/networks");
      listed = all;
      listedNanos = requested;
      made = find(network, all);
      if (made != null) {
        return made;
      }
      boolean taken =
          all.valueStream().anyMatch(one -> one.path("Name").asText().equals(network.name()));
      try {
        return make(network, taken ? network.name() + "." + network.id() : network.name());
      } catch (RefusedException e) {
        // The Engine may first have carried out the request of a meshd that was restarted since.
        made = find(network, calls.get("/networks"));
        if (made == null) {
          throw e;
        }
        return made;
      }
    } finally {
      Engine.MAKING_NETWORK.unlock();
    }
  }

  /** Creates the Engine's instance of a node-local network, unless it has one. */
  void ensure(String id, Networks.CreateRequest network) throws IOException {
    try {
      new NetworkInstances(calls.engine()).ensure(id, network);
    } catch (ApiException e) {
      throw new RefusedException(e.status(), "network " + network.name() + ": " + e.text());
    }
  }

  /** The name of the network among all of the Engine's, or null. */
  private static @Nullable String find(DesiredContainer.Network network, JsonNode all) {
    for (JsonNode existing : all) {
      if (represents(existing, network)) {
        return existing.path("Name").asText();
      }
    }
    return null;
  }

  private static boolean represents(JsonNode existing, DesiredContainer.Network network) {
    JsonNode options = existing.path("Options");
    return isForTasks(existing)
        && network.id().equals(options.path(PluginOptions.NETWORK).asText())
        && network
            .subnet()
            .equals(existing.path("IPAM").path("Config").path(0).path("Subnet").asText());
  }

  private static boolean isForTasks(JsonNode existing) {
    return PluginOptions.DRIVER.equals(existing.path("Driver").asText())
        && PluginOptions.TASKS.equals(existing.path("Options").path(PluginOptions.FOR).asText());
  }

  private String make(DesiredContainer.Network network, String name) throws IOException {
    Map<String, String> which = Map.of(PluginOptions.NETWORK, network.id());
    Map<String, Object> request =
        Map.of(
            "Name",
            name,
            "CheckDuplicate",
            true,
            "Driver",
            PluginOptions.DRIVER,
            "Internal",
            network.internal(),
            "IPAM",
            Map.of(
                "Driver",
                PluginOptions.DRIVER,
                "Options",
                which,
                "Config",
                network.subnets().stream().map(subnet -> Map.of("Subnet", subnet)).toList()),
            "Options",
            Map.of(PluginOptions.NETWORK, network.id(), PluginOptions.FOR, PluginOptions.TASKS));
    var _ = calls.post("/networks/create", request);
    return name;
  }

  /**
   * Whether a stopped container needs the network to start. None can start on a network that the
   * cluster has removed, whose name Compose may need. A container that was never started has only
   * the network's name.
   */
  private boolean isNeeded(JsonNode network) throws IOException {
    Set<String> ids = ofCluster;
    if (ids != null
        && isForTasks(network)
        && !ids.contains(network.path("Options").path(PluginOptions.NETWORK).asText())) {
      return false;
    }
    List<String> references = List.of(network.path("Id").asText(), network.path("Name").asText());
    String query =
        "/containers/json?all=true&limit=1&filters=" + Engine.query(Map.of("network", references));
    return !calls.get(query).isEmpty();
  }

  /**
   * Removes the networks that no task of this node and no other container needs. Removes none while
   * somebody creates a container, which may be on any of them.
   */
  void removeOthers(Supplier<List<String>> inUse) throws IOException {
    if (!Engine.JOINING_NETWORK.writeLock().tryLock()) {
      return;
    }
    try {
      removeDuplicates();
      removeUnused(inUse);
    } finally {
      Engine.JOINING_NETWORK.writeLock().unlock();
    }
  }

  /**
   * Removes networks whose name another one has, so that no container could be put on either. An
   * Engine before version 25 makes two if meshd is restarted before the first is ready.
   */
  private void removeDuplicates() throws IOException {
    Map<String, JsonNode> byName = new HashMap<>();
    for (JsonNode network : calls.get("/networks")) {
      JsonNode other =
          isForTasks(network) ? byName.putIfAbsent(network.path("Name").asText(), network) : null;
      if (other != null) {
        try {
          calls.delete("/networks/" + network.path("Id").asText());
        } catch (RefusedException _) {
          // A container runs on it.
          calls.delete("/networks/" + other.path("Id").asText());
        }
      }
    }
  }

  private void removeUnused(Supplier<List<String>> inUse) throws IOException {
    Engine.MAKING_NETWORK.lock();
    try {
      List<String> used = inUse.get();
      String query = "/networks?filters=" + Engine.query(Map.of("dangling", List.of("true")));
      List<JsonNode> unused = new ArrayList<>();
      for (JsonNode existing : calls.get(query)) {
        String id =
            isForTasks(existing)
                ? existing.path("Options").path(PluginOptions.NETWORK).asText()
                : NetworkInstances.clusterId(existing);
        if (!id.isEmpty() && !used.contains(id) && !isNeeded(existing)) {
          unused.add(existing);
        }
      }
      if (unused.isEmpty() || isMakingContainer()) {
        return;
      }
      ErrorList errors = new ErrorList();
      for (JsonNode network : unused) {
        if (!isNeeded(network)) { // a new one may have been ready meanwhile
          try {
            calls.delete("/networks/" + network.path("Id").asText());
          } catch (RefusedException e) {
            errors.add(withAdvice(e));
          }
        }
      }
      errors.throwIfAny();

    } finally {
      Engine.MAKING_NETWORK.unlock();
    }
  }

  /** Engine 28 can keep a removed endpoint in its cache, if the network is inspected meanwhile. */
  private static IOException withAdvice(RefusedException refusal) {
    return String.valueOf(refusal.getMessage()).contains("has active endpoints")
        ? new IOException(
            refusal.getMessage() + ", but no container: if this lasts, restart Docker", refusal)
        : refusal;
  }

  /**
   * Whether the Engine fills the volumes of a new container, which it does not list yet: then a
   * volume is in use that no container has. Somebody may have asked the Engine itself for the
   * container, or asked meshd before it was restarted.
   */
  private boolean isMakingContainer() throws IOException {
    Set<String> volumes = new HashSet<>();
    String inUse = Engine.query(Map.of("dangling", List.of("false")));
    for (JsonNode volume : calls.get("/volumes?filters=" + inUse).path("Volumes")) {
      volumes.add(volume.path("Name").asText());
    }
    for (JsonNode container : calls.get("/containers/json?all=true")) {
      container.path("Mounts").forEach(mount -> volumes.remove(mount.path("Name").asText()));
    }
    return !volumes.isEmpty();
  }
}
