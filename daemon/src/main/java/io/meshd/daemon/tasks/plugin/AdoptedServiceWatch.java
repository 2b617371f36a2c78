package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Mesh;
import io.meshd.api.TaskState;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.dataplane.sys.thread.AlignedSleep;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Copies a Docker Swarm's services to the cluster: their virtual IPs on the Swarm's networks, and
 * which of their tasks run. Works on the node whose Engine leads the Swarm, and asks every second,
 * because an Engine has no events for tasks. Also removes networks that the Swarm no longer has.
 */
final class AdoptedServiceWatch implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(3);

  private final Engine engine;
  private final OverlayLookup overlays;
  private final ClusterCalls cluster;
  private final BooleanSupplier wanted;
  private final ControlLoop loop =
      new ControlLoop("swarm-watch", "list the Docker Swarm's services", this::copy).quiet();

  /** What {@link #wanted} said in the last pass. */
  private volatile boolean needed;

  /**
   * Networks that were missing in the last answer. They are removed only when they are missing
   * twice: an Engine whose Swarm has just lost its leader leaves all of them out, without an error.
   */
  private final Set<String> missing = new HashSet<>();

  /** {@code wanted}: whether this node's Engine has the managed plugin. */
  AdoptedServiceWatch(
      Engine engine, OverlayLookup overlays, ClusterCalls cluster, BooleanSupplier wanted) {
    this.engine = engine;
    this.overlays = overlays;
    this.cluster = cluster;
    this.wanted = wanted;
  }

  void start() {
    loop.when(() -> !needed && wanted.getAsBoolean()).start();
  }

  /** Also fails while dockerd is away, or its Swarm has no leader. */
  private void copy() throws IOException {
    needed = wanted.getAsBoolean();
    try {
      if (needed && leads()) {
        look();
        loop.repeatIn(AlignedSleep.untilTick(INTERVAL));
      } else if (needed) {
        loop.repeatIn(AlignedSleep.untilTick(IDLE_INTERVAL));
      }
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private boolean leads() throws IOException {
    JsonNode swarm = engine.document("/info").path("Swarm");
    return swarm.path("ControlAvailable").asBoolean()
        && engine
            .document("/nodes/" + swarm.path("NodeID").asText())
            .path("ManagerStatus")
            .path("Leader")
            .asBoolean();
  }

  private void look() throws IOException {
    // Read the state first: the Swarm has each network before the cluster does.
    ClusterState state = overlays.state();
    Map<String, NetworkRecord> adopted = new TreeMap<>();
    for (NetworkRecord network : state.networks().values()) {
      if (network.swarm() != null) {
        adopted.put(network.swarm().id(), network);
      }
    }
    missing.retainAll(adopted.keySet());
    if (adopted.isEmpty()) {
      return;
    }
    Set<String> listed = new HashSet<>();
    for (JsonNode network : engine.document("/networks" + PluginOptions.ofSwarm())) {
      listed.add(network.path("Id").asText());
    }
    Map<String, List<AdoptedNetwork.Service>> services = services(adopted.keySet());
    IOException error = null;
    for (NetworkRecord network : adopted.values()) {
      AdoptedNetwork swarm = network.swarm();
      if (swarm == null) {
        continue;
      }
      try {
        if (!listed.contains(swarm.id())) {
          if (!missing.add(swarm.id())) {
            cluster.drop(swarm.id());
          }
        } else {
          missing.remove(swarm.id());
          follow(swarm, services.getOrDefault(swarm.id(), List.of()));
        }
      } catch (IOException e) {
        error = e;
      }
    }
    if (error != null) {
      throw error;
    }
  }

  private void follow(AdoptedNetwork before, List<AdoptedNetwork.Service> now) throws IOException {
    if (!before.services().equals(now)) {
      cluster.follow(
          before.id(),
          now.stream()
              .map(
                  s ->
                      new Mesh.AdoptedService(
                          s.id(), s.name(), s.virtualIp(), s.backends(), s.draining()))
              .toList());
    }
  }

  /** The Swarm's services by network, in the order of their IDs. */
  private Map<String, List<AdoptedNetwork.Service>> services(Set<String> networks)
      throws IOException {
    Map<String, JsonNode> all = new TreeMap<>();
    for (JsonNode service : engine.document("/services")) {
      for (JsonNode vip : service.path("Endpoint").path("VirtualIPs")) {
        if (networks.contains(vip.path("NetworkID").asText())) {
          all.put(service.path("ID").asText(), service);
        }
      }
    }
    if (all.isEmpty()) {
      return Map.of();
    }
    Running running = running(all.keySet());
    Map<String, List<AdoptedNetwork.Service>> found = new HashMap<>();
    all.forEach(
        (id, service) -> {
          for (JsonNode vip : service.path("Endpoint").path("VirtualIPs")) {
            String network = vip.path("NetworkID").asText();
            if (networks.contains(network) && !vip.path("Addr").asText().isEmpty()) {
              found
                  .computeIfAbsent(network, n -> new ArrayList<>())
                  .add(
                      new AdoptedNetwork.Service(
                          id,
                          service.path("Spec").path("Name").asText(),
                          IpamDriver.withoutPrefix(vip.path("Addr").asText()),
                          of(running.staying(), key(id, network)),
                          of(running.ending(), key(id, network))));
            }
          }
        });
    return found;
  }

  /** Running tasks' addresses by service and network, sorted: those that stay or end. */
  private record Running(Map<String, Set<String>> staying, Map<String, Set<String>> ending) {}

  private Running running(Set<String> services) throws IOException {
    Running found = new Running(new HashMap<>(), new HashMap<>());
    for (JsonNode task :
        engine.document("/tasks?filters=" + Engine.query(Map.of("service", services)))) {
      if (!TaskState.RUNNING.matches(task.path("Status").path("State").asText())) {
        continue;
      }
      boolean stays = TaskState.RUNNING.matches(task.path("DesiredState").asText());
      for (JsonNode attachment : task.path("NetworksAttachments")) {
        String key =
            key(task.path("ServiceID").asText(), attachment.path("Network").path("ID").asText());
        for (JsonNode address : attachment.path("Addresses")) {
          (stays ? found.staying() : found.ending())
              .computeIfAbsent(key, k -> new TreeSet<>())
              .add(IpamDriver.withoutPrefix(address.asText()));
        }
      }
    }
    return found;
  }

  private static List<String> of(Map<String, Set<String>> addresses, String key) {
    return List.copyOf(addresses.getOrDefault(key, Set.of()));
  }

  private static String key(String service, String network) {
    return service + "/" + network;
  }

  @Override
  public void close() {
    loop.close();
  }
}
