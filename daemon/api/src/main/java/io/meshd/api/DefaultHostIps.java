package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * The addresses on which a node's Engine publishes a port that names none. Each is empty if that is
 * all addresses.
 *
 * @param ownNetworks on bridge networks that a user creates, by {@code default-network-opts}
 * @param defaultBridge on the network {@code bridge}, by dockerd's {@code --ip}
 */
public record DefaultHostIps(
    @JsonProperty("OwnNetworks") String ownNetworks,
    @JsonProperty("DefaultBridge") String defaultBridge) {}
