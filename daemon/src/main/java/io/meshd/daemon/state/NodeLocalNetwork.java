package io.meshd.daemon.state;

import io.meshd.api.Networks;
import io.meshd.api.Services;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * A network of the scope swarm with a local driver of the Engine: macvlan, ipvlan or bridge. The
 * cluster has only its definition. Each node's Engine creates its own instance for the first
 * container and assigns the addresses, so there are no virtual IPs and no attachments.
 *
 * @param request as the user sent it
 */
public record NodeLocalNetwork(
    String id, long version, String createdAt, Networks.CreateRequest request) {

  public String name() {
    return request.name();
  }

  public Map<String, String> labels() {
    return Objects.requireNonNullElse(request.labels(), Map.of());
  }

  /** Finds one by ID, name or ID prefix; null also if the prefix is a reference to an overlay. */
  public static @Nullable NodeLocalNetwork find(ClusterState state, String reference) {
    return find(state.nodeLocalNetworks(), state.networks(), reference);
  }

  public static @Nullable NodeLocalNetwork find(
      PMap<String, NodeLocalNetwork> networks,
      PMap<String, NetworkRecord> overlays,
      String reference) {
    NodeLocalNetwork found = References.find(networks, NodeLocalNetwork::name, reference);
    return found == null
            || found.isExactly(reference)
            || References.find(overlays, NetworkRecord::name, reference) == null
        ? found
        : null;
  }

  /** Whether the reference is its name or its whole ID. */
  public boolean isExactly(String reference) {
    return id.equals(reference) || name().equals(reference);
  }

  /** Whether a task with this spec is on the network. */
  public boolean isUsedBy(Services.TaskSpec task) {
    return ServiceSpecs.nodeLocalNetworks(task).stream().anyMatch(one -> one.target().equals(id));
  }

  /** Whether a service is on the network. */
  public boolean hasServices(ClusterState state) {
    return state.services().values().stream()
        .anyMatch(service -> isUsedBy(service.spec().taskTemplate()));
  }
}
