package io.meshd.daemon.observe.doctor.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FindingCode;
import io.meshd.api.Json;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;

/**
 * Reports overlays without an option that the Engine's {@code default-network-opts} would give them
 * in Docker Swarm. meshd does not apply these: all nodes must agree on a network's options.
 */
public record OverlayDefaultsCheck(ClusterState state) implements Check {
  @Override
  public void run(Notes notes) {
    JsonNode config;
    try {
      config = Json.MAPPER.readTree(Files.readString(EngineCheck.CONFIG));
    } catch (IOException _) {
      return; // the file is optional, and the Engine reports an invalid one
    }
    for (NetworkRecord network : state.networks().values()) {
      if (network.swarm() == null) {
        judge(config, network.name(), network.options(), notes);
      }
    }
  }

  static void judge(JsonNode config, String network, Map<String, String> options, Notes notes) {
    JsonNode defaults = config.at("/default-network-opts/overlay");
    String encrypted = NetworkRecord.ENCRYPTED_OPTION;
    if (defaults.has(encrypted) && !options.containsKey(encrypted)) {
      notes
          .about("network", network)
          .warning(
              FindingCode.ENGINE_DEFAULT_IGNORED,
              "network %s is not encrypted: meshd ignores `default-network-opts` of %s"
                  .formatted(network, EngineCheck.CONFIG),
              "create the network again with `--opt encrypted`");
    }
    String mtu = NetworkRecord.MTU_OPTION;
    if (defaults.has(mtu) && !options.containsKey(mtu)) {
      notes
          .about("network", network)
          .note(
              FindingCode.ENGINE_DEFAULT_IGNORED,
              "the MTU of network %s follows the node's interface, not `default-network-opts` of %s"
                  .formatted(network, EngineCheck.CONFIG),
              "for a fixed MTU, create the network again with `--opt %s=%s`"
                  .formatted(mtu, defaults.path(mtu).asText()));
    }
  }
}
