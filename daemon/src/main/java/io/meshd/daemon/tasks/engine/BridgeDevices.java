package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The names of the devices of the Engine's bridge networks, which users can choose. */
public final class BridgeDevices {
  /** The request that lists those networks. */
  public static final String LIST =
      "/networks?filters=" + Engine.query(Map.of("driver", List.of("bridge")));

  private BridgeDevices() {}

  /** {@code networks}: the response to {@link #LIST}. */
  public static Set<String> in(JsonNode networks) {
    return networks.valueStream().map(BridgeDevices::of).collect(Collectors.toSet());
  }

  public static String of(JsonNode network) {
    String named = network.path("Options").path("com.docker.network.bridge.name").asText();
    return named.isEmpty() ? "br-%.12s".formatted(network.path("Id").asText()) : named;
  }
}
