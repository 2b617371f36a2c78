package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.engine.CutOffContainer;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the endpoints of running containers that the cluster has released, as it does while a
 * worker is abandoned. An endpoint keeps its ID, which names its port in the switch, so the
 * container's interface stays as it is.
 */
final class ReleasedEndpoints implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReleasedEndpoints.class);

  /** An address that is in use may become free. */
  private static final Duration RETRY = Duration.ofSeconds(30);

  private final Engine engine;
  private final Bindings bindings;
  private final StateHolder states;
  private final ClusterCalls cluster;
  private final Runnable onRestored;
  private final ControlLoop loop =
      new ControlLoop("released-endpoints", "restore the addresses of containers", this::restoreAll)
          .when(this::changed)
          .neverStuck()
          .quiet();
  private volatile ClusterState seen = ClusterState.empty();
  private volatile List<BoundEndpoint> tried = List.of();
  private volatile List<CutOffContainer> cutOff = List.of();

  /** {@code onRestored}: called when the state may have an endpoint again, without its names. */
  ReleasedEndpoints(
      Engine engine,
      Bindings bindings,
      StateHolder states,
      ClusterCalls cluster,
      Runnable onRestored) {
    this.engine = engine;
    this.bindings = bindings;
    this.states = states;
    this.cluster = cluster;
    this.onRestored = onRestored;
  }

  void start() {
    loop.start();
  }

  List<CutOffContainer> cutOff() {
    return cutOff;
  }

  /** Takes no lock: {@link Bindings} holds its own while it writes to the disk. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  private boolean changed() {
    ClusterState state = states.get();
    return state != null && state.endpoints() != seen.endpoints();
  }

  /** To be called when a container has left a network. */
  void review() {
    if (!tried.isEmpty()) {
      loop.wake();
    }
  }

  /** A Docker Swarm's networks are not bound: there, a request would take another's address. */
  private boolean isReleased(BoundEndpoint endpoint) {
    return endpoint.endpointId() != null
        && endpoint.sandbox() != null
        && !seen.endpoints().containsKey(endpoint.endpointId())
        && bindings.network(endpoint.networkId()) != null;
  }

  private void restoreAll() throws IOException {
    // The state is read first: a stopping container loses its binding before its endpoint.
    ClusterState state = states.get();
    if (state == null) {
      return;
    }
    seen = state;
    List<BoundEndpoint> released = bindings.endpoints().stream().filter(this::isReleased).toList();
    if (!released.containsAll(tried)) {
      onRestored.run();
    }
    tried = released;
    List<CutOffContainer> failed = new ArrayList<>();
    for (BoundEndpoint endpoint : released) {
      loop.repeatIn(RETRY);
      try {
        restore(endpoint, failed);
      } catch (NoEngineException _) {
        // Until it is back, nobody knows whether the container runs.
      } catch (ApiException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
    failed.stream()
        .filter(one -> !cutOff.contains(one))
        .forEach(one -> LOG.warn("{}; {}", one.text(), one.fix()));
    cutOff = List.copyOf(failed);
  }

  private void restore(BoundEndpoint endpoint, List<CutOffContainer> failed) throws IOException {
    JsonNode network = engine.find("/networks/" + endpoint.networkId());
    if (network == null) {
      return;
    }
    for (JsonNode container : network.path("Containers")) {
      if (container.path("EndpointID").asText().equals(endpoint.id())
          && endpoint.equals(bindings.endpoint(endpoint.id()))) {
        String name = container.path("Name").asText();
        try {
          cluster.restore(endpoint);
          LOG.info(
              "the swarm has confirmed the address {} of container {}", endpoint.address(), name);
        } catch (IOException e) {
          String reason =
              seen.networks().containsKey(endpoint.overlayId())
                  ? String.valueOf(e.getMessage())
                  : "the network was removed";
          failed.add(new CutOffContainer(name, network.path("Name").asText(), reason));
        }
      }
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
