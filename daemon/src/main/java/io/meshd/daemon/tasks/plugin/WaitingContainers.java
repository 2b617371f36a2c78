package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.UserContainer;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the stopped containers that wait for a network, when the cluster gets one of that name:
 * after an import from a Docker Swarm, or after the node has joined again. They can then be started
 * through the Engine's own socket too.
 *
 * <p>Starts those that dockerd has tried to start by their restart policy. It tries once, when it
 * starts itself, and keeps the error with the container.
 */
final class WaitingContainers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WaitingContainers.class);
  private static final Pattern NO_NETWORK = Pattern.compile("network \\S+ not found");

  /** An import creates its networks one by one, and a container may need several. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);

  private final Engine engine;
  private final StateHolder states;
  private final ClusterCalls cluster;

  // Guarded by this.
  private Thread thread = Thread.ofVirtual().unstarted(() -> {});
  private boolean closed;

  WaitingContainers(Engine engine, StateHolder states, ClusterCalls cluster) {
    this.engine = engine;
    this.states = states;
    this.cluster = cluster;
  }

  /** To be called when the Engine has come or gone. */
  synchronized void enginePresent(boolean present) {
    thread.interrupt();
    if (present && !closed) {
      thread =
          Thread.ofVirtual().name("waiting-containers").start(Supervisor.restarting(this::run));
    }
  }

  private void run() {
    try {
      Map<String, String> handled = Map.of();
      while (true) {
        ClusterState state = changes(handled, RETRY_INTERVAL) ? states.get() : null;
        if (state != null) {
          Map<String, String> networks = attachable(state);
          if (!changes(networks, SETTLE_TIME) && prepareAll(networks)) {
            handled = networks;
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  private boolean changes(Map<String, String> networks, Duration within)
      throws InterruptedException {
    return states.await(state -> !attachable(state).equals(networks), within);
  }

  /** The IDs of the attachable networks, by name. */
  private static Map<String, String> attachable(ClusterState state) {
    Map<String, String> ids = new HashMap<>();
    state.networks().values().stream()
        .filter(network -> network.attachable())
        .forEach(network -> ids.put(network.name(), network.id()));
    state.nodeLocalNetworks().values().stream()
        .filter(network -> Boolean.TRUE.equals(network.request().attachable()))
        .forEach(network -> ids.put(network.name(), network.id()));
    return ids;
  }

  /** Returns false, after a pause, if it has to be repeated. */
  private boolean prepareAll(Map<String, String> networks) throws InterruptedException {
    try {
      // Fixed addresses go first, so that they are not assigned to other containers.
      List<UserContainer> waiting =
          UserContainer.on(engine, networks.keySet()).stream()
              .filter(one -> one.unboundNetworks().stream().anyMatch(networks::containsKey))
              .sorted(Comparator.comparing(one -> !hasFixedAddress(one)))
              .toList();
      boolean done = true;
      for (UserContainer container : waiting) {
        done &= prepare(container);
      }
      if (done) {
        return true;
      }
    } catch (IOException | ApiException e) {
      LOG.info(
          "cannot look for containers that wait for a network, will retry: {}", e.getMessage());
    }
    var _ = changes(networks, RETRY_INTERVAL);
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    return false;
  }

  private static boolean hasFixedAddress(UserContainer container) {
    return container.networks().stream()
        .anyMatch(
            name -> !container.settings(name).at("/IPAMConfig/IPv4Address").asText().isEmpty());
  }

  private boolean prepare(UserContainer container) {
    try {
      cluster.prepare(container.id());
      if (MissedStarts.failedWith(container.inspected(), NO_NETWORK.asPredicate())) {
        MissedStarts.start(engine, container.inspected());
      }
      return true;
    } catch (IOException e) {
      LOG.warn(
          "cannot attach container {} to its networks, will retry: {}",
          container.name(),
          e.getMessage());
      return false;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    thread.interrupt();
  }
}
