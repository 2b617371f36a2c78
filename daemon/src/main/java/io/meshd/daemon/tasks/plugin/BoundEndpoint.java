package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.daemon.tasks.reconcile.ContainerTaps;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A container's endpoint: Docker's IDs, and the cluster's endpoint or task that it belongs to.
 * Exactly one of {@code endpointId} and {@code taskId} is set.
 *
 * @param id the Engine's
 * @param networkId the Engine's
 * @param overlayId the cluster's ID of the network
 * @param endpointId the cluster's endpoint, for a container that a user runs
 * @param taskId the task, for a task's container
 * @param address without prefix
 * @param device in the host's namespace
 * @param sandbox path of the container's namespace, null before it has joined and after it left
 * @param resolverPrefix prefix length of the container's route to the name server
 */
record BoundEndpoint(
    @JsonProperty("id") String id,
    @JsonProperty("networkId") String networkId,
    @JsonProperty("overlayId") String overlayId,
    @JsonProperty("endpointId") @Nullable String endpointId,
    @JsonProperty("taskId") @Nullable String taskId,
    @JsonProperty("address") String address,
    @JsonProperty("mac") String mac,
    @JsonProperty("device") String device,
    @JsonProperty("sandbox") @Nullable String sandbox,
    @JsonProperty("resolverPrefix") int resolverPrefix) {

  ContainerTaps.Port port() {
    return taskId == null
        ? ContainerTaps.Port.ofEndpoint(Objects.requireNonNull(endpointId))
        : ContainerTaps.Port.ofTask(taskId, overlayId);
  }

  BoundEndpoint joined(String where, int prefix) {
    return new BoundEndpoint(
        id, networkId, overlayId, endpointId, taskId, address, mac, device, where, prefix);
  }

  BoundEndpoint left() {
    return new BoundEndpoint(
        id, networkId, overlayId, endpointId, taskId, address, mac, device, null, 0);
  }
}
