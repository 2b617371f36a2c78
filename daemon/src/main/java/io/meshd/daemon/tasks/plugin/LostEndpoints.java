package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.TaskContainers;
import io.meshd.daemon.tasks.reconcile.ContainerTaps;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the endpoints of running containers from the Engine and the cluster's state, after the
 * file of the {@link Bindings} was corrupt. Not thread-safe.
 */
final class LostEndpoints {
  private static final Logger LOG = LoggerFactory.getLogger(LostEndpoints.class);

  private final Engine engine;
  private final Bindings bindings;
  private final OverlayLookup overlays;
  private final IpamDriver addresses;
  private final NetworkDriver driver;
  private final ContainerTaps taps;
  private boolean done;

  LostEndpoints(
      Engine engine,
      Bindings bindings,
      OverlayLookup overlays,
      IpamDriver addresses,
      NetworkDriver driver,
      ContainerTaps taps) {
    this.engine = engine;
    this.bindings = bindings;
    this.overlays = overlays;
    this.addresses = addresses;
    this.driver = driver;
    this.taps = taps;
    this.done = !bindings.mayLackEndpoints();
  }

  /** Call it before {@link OrphanEndpoints}, which would free the containers' addresses. */
  void restore() throws IOException {
    if (done) {
      return;
    }
    for (String network : overlays.learn()) {
      for (Map.Entry<String, JsonNode> shown :
          EngineWatch.containersOn(engine, network).properties()) {
        if (bindings.endpoint(shown.getValue().path("EndpointID").asText()) == null) {
          JsonNode container = engine.find("/containers/" + shown.getKey() + "/json");
          String sandbox =
              container == null ? "" : container.at("/NetworkSettings/SandboxKey").asText();
          if (container != null && !sandbox.isEmpty()) {
            reconnect(network, shown.getValue(), container, sandbox);
          }
        }
      }
    }
    driver.updateNames();
    done = true;
  }

  private void reconnect(String networkId, JsonNode shown, JsonNode container, String sandbox) {
    String id = shown.path("EndpointID").asText();
    String address = IpamDriver.withoutPrefix(shown.path("IPv4Address").asText());
    try {
      NetworkRecord network =
          bindings.network(networkId) == null
              ? overlays.ofSwarm(networkId)
              : overlays.represented(networkId);
      TaskRecord task = addresses.taskAt(network, address);
      // Only a task's own container may use its address.
      String taskId = task != null && TaskContainers.isOf(container, task.id()) ? task.id() : null;
      String endpointId = task == null ? addresses.knownAt(network, address) : null;
      if (taskId == null && endpointId == null) {
        throw new IOException("it does not own the address " + address);
      }
      BoundEndpoint endpoint =
          new BoundEndpoint(
              id,
              networkId,
              network.id(),
              endpointId,
              taskId,
              address,
              Mac.of(Ipv4.parse(address)),
              ContainerTaps.device(id),
              null,
              0);
      if (!taps.takeAgain(endpoint.port(), Path.of(sandbox), endpoint.mac())) {
        throw new IOException("its interface is gone");
      }
      bindings.put(
          endpoint.joined(
              sandbox, network.ingress() ? 0 : driver.resolverPrefix(endpoint, sandbox)));
    } catch (IOException e) {
      LOG.warn(
          "cannot reconnect container {}, restart it: {}",
          shown.path("Name").asText(),
          e.getMessage());
    }
  }
}
