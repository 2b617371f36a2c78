package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.UserContainer;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Prepares the stopped containers that wait for a network, when the cluster gets one of that name:
 * after an import from a Docker Swarm, or after the node has joined again. They can then be started
 * through the Engine's own socket too.
 *
 * <p>Starts those that dockerd has tried to start by their restart policy. It tries once, when it
 * starts itself, and keeps the error with the container.
 */
final class WaitingContainers implements AutoCloseable {
  private static final Pattern NO_NETWORK = Pattern.compile("network \\S+ not found");

  /** An import creates its networks one by one, and a container may need several. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

  private final Engine engine;
  private final StateHolder states;
  private final ClusterCalls cluster;

  private final ControlLoop loop =
      new ControlLoop(
              "waiting-containers", "attach waiting containers to their networks", this::prepareNew)
          .when(this::networksChanged)
          .retryWith(Backoff.slow());
  private volatile boolean enginePresent;

  /** The state of the last pass. */
  private volatile ClusterState seen = ClusterState.empty();

  /** The networks whose containers were prepared since the Engine came. */
  private final Map<String, String> handled = new ConcurrentHashMap<>();

  WaitingContainers(Engine engine, StateHolder states, ClusterCalls cluster) {
    this.engine = engine;
    this.states = states;
    this.cluster = cluster;
  }

  /** To be called when the Engine has come or gone. */
  void enginePresent(boolean present) {
    enginePresent = present;
    handled.clear();
    loop.wake();
    loop.start();
  }

  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  private boolean networksChanged() {
    ClusterState state = states.get();
    return state != null
        && (state.networks() != seen.networks()
            || state.nodeLocalNetworks() != seen.nodeLocalNetworks());
  }

  private void prepareNew() throws IOException, InterruptedException {
    seen = Objects.requireNonNullElse(states.get(), seen);
    Map<String, String> networks = attachable(seen);
    if (!enginePresent || networks.equals(handled)) {
      return;
    }
    if (states.await(state -> !attachable(state).equals(networks), SETTLE_TIME)) {
      loop.wake();
      return;
    }
    try {
      prepareAll(networks);
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    }
    handled.keySet().retainAll(networks.keySet());
    handled.putAll(networks);
  }

  /** The IDs of the attachable networks, by name. */
  private static Map<String, String> attachable(ClusterState state) {
    Map<String, String> ids = new HashMap<>();
    state.networks().values().stream()
        .filter(network -> network.admitsContainers())
        .forEach(network -> ids.put(network.name(), network.id()));
    state.nodeLocalNetworks().values().stream()
        .filter(network -> Boolean.TRUE.equals(network.request().attachable()))
        .forEach(network -> ids.put(network.name(), network.id()));
    return ids;
  }

  private void prepareAll(Map<String, String> networks) throws IOException {
    ErrorList errors = new ErrorList();
    // Fixed addresses go first, so that they are not assigned to other containers.
    UserContainer.on(engine, networks.keySet()).stream()
        .filter(one -> one.unboundNetworks().stream().anyMatch(networks::containsKey))
        .sorted(Comparator.comparing(one -> !hasFixedAddress(one)))
        .forEachOrdered(container -> errors.attempt(() -> prepare(container)));
    errors.throwIfAny();
  }

  private static boolean hasFixedAddress(UserContainer container) {
    return container.networks().stream()
        .anyMatch(
            name -> !container.settings(name).at("/IPAMConfig/IPv4Address").asText().isEmpty());
  }

  private void prepare(UserContainer container) throws IOException {
    try {
      cluster.prepare(container.id());
      if (MissedStarts.failedWith(container.inspected(), NO_NETWORK.asPredicate())) {
        var _ = MissedStarts.start(engine, container.inspected());
      }
    } catch (IOException e) {
      throw new IOException(container.name() + ": " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
