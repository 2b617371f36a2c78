package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.reconcile.ContainerTaps;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Removes endpoints that Docker no longer has. Docker may have removed them while this daemon was
 * away, or missed an answer. New endpoints are spared for a while, because Docker lists them late.
 */
final class OrphanEndpoints {
  /** Age from which an endpoint must be in Docker's lists; it takes milliseconds there. */
  private static final Duration LISTED_AFTER = Duration.ofSeconds(30);

  private final Bindings bindings;
  private final OverlayLookup overlays;
  private final IpamDriver addresses;
  private final NetworkDriver endpoints;
  private final EndpointRemovals removals;
  private final ContainerTaps taps;

  OrphanEndpoints(
      Bindings bindings,
      OverlayLookup overlays,
      IpamDriver addresses,
      NetworkDriver endpoints,
      EndpointRemovals removals,
      ContainerTaps taps) {
    this.bindings = bindings;
    this.overlays = overlays;
    this.addresses = addresses;
    this.endpoints = endpoints;
    this.removals = removals;
    this.taps = taps;
  }

  /**
   * @param known this daemon's endpoints, read before Docker was asked
   * @param docker IDs of Docker's endpoints on meshd's networks
   */
  void remove(List<BoundEndpoint> known, Set<String> docker) throws IOException {
    ErrorList errors = new ErrorList();
    for (BoundEndpoint endpoint : known) {
      if (!docker.contains(endpoint.id())
          && !endpoints.isYoungerThan(endpoint.id(), LISTED_AFTER)) {
        errors.attempt(() -> endpoints.delete(endpoint.id()));
      }
    }
    // Read the state before the held addresses, so that no newer endpoint is taken for an orphan.
    ClusterState state = overlays.state();
    removals.forget(state);
    for (String id : addresses.orphans(state)) {
      errors.attempt(
          () -> {
            if (addresses.orphans(state).contains(id)) { // else a container has it again meanwhile
              removals.remove(id);
            }
          });
    }
    errors.attempt(() -> taps.removeOthers(this::devices));
    errors.throwIfAny();
  }

  private Set<String> devices() {
    return bindings.endpoints().stream().map(BoundEndpoint::device).collect(Collectors.toSet());
  }
}
