package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.DefaultHostIps;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds where the Engine publishes ports by default. Its API does not show {@code
 * default-network-opts}, which can also come from dockerd's flags. But it copies them into each new
 * network, even a config-only one, which has no device and no subnet.
 */
public final class PortDefaults {
  private static final String PROBE = "meshd-port-defaults";
  private static final String OPTION = "com.docker.network.bridge.host_binding_ipv4";

  private PortDefaults() {}

  public static DefaultHostIps read(Engine engine) throws IOException {
    Engine.MAKING_NETWORK.lock();
    try {
      removeProbe(engine); // a crash may have left it
      byte[] request = Json.bytes(Map.of("Name", PROBE, "Driver", "bridge", "ConfigOnly", true));
      try (EngineAnswer answer = engine.call("POST", null, Paths.NETWORKS + "/create", request)) {
        var _ = answer.json();
      }
      try {
        return new DefaultHostIps(
            address(engine.document(Paths.NETWORKS + "/" + PROBE)),
            address(engine.find(Paths.NETWORKS + "/bridge")));
      } finally {
        removeProbe(engine);
      }
    } finally {
      Engine.MAKING_NETWORK.unlock();
    }
  }

  private static String address(@Nullable JsonNode network) {
    String address = network == null ? "" : network.path("Options").path(OPTION).asText();
    return address.equals("0.0.0.0") ? "" : address;
  }

  private static void removeProbe(Engine engine) throws IOException {
    try (EngineAnswer answer = engine.call("DELETE", null, Paths.NETWORKS + "/" + PROBE, null)) {
      if (!answer.ok() && answer.status() != 404) {
        var _ = answer.json();
      }
    }
  }
}
