package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.daemon.state.NetworkRecord;
import org.jspecify.annotations.Nullable;

/**
 * A network of the node's Engine, and the cluster's network that it represents.
 *
 * @param id the Engine's
 * @param overlay name or ID of the cluster's network, or null where the pool or the network's own
 *     name decides
 * @param name the Engine's, null until the Engine was asked
 * @param pool as the Engine has it, CIDR
 */
record BoundNetwork(
    @JsonProperty("id") String id,
    @JsonProperty("overlay") @Nullable String overlay,
    @JsonProperty("name") @Nullable String name,
    @JsonProperty("pool") String pool) {

  /** Whether that network of the cluster may be the one that this network was made for. */
  boolean mayRepresent(NetworkRecord network) {
    return overlay == null || overlay.equals(network.id()) || overlay.equals(network.name());
  }
}
