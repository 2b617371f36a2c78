package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.DefaultHostIps;
import io.meshd.api.Paths;
import io.meshd.cli.http.ApiFailure;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The address of a port for which the file names none. Compose leaves that to the Engine, which may
 * be set to publish only on loopback.
 */
final class DefaultAddress {
  private final ExistingStack stack;
  private final String nodeId;
  private @Nullable DefaultHostIps known;
  private @Nullable String error;

  /** {@code nodeId}: the project's node. */
  DefaultAddress(ExistingStack stack, String nodeId) {
    this.stack = stack;
    this.nodeId = nodeId;
  }

  /** Empty for all addresses. Refuses the port if it might open wider than it should. */
  String of(PlannedService service, Setting port) {
    if (known == null && error == null) {
      read();
    }
    if (known == null) {
      requireOpenAlready(service, port);
      return "";
    }
    String address =
        service.file.get("network_mode").isSet() ? known.defaultBridge() : known.ownNetworks();
    if (!address.isEmpty()) {
      port.warn(
          "opens only on %s, the default of the Docker Engine on %s; for all nodes, write the address 0.0.0.0"
              .formatted(address, stack.hostname(nodeId)));
    }
    return address;
  }

  private void read() {
    if (!stack.runsContainers(nodeId)) {
      error = "the node is not ready, or its Docker Engine does not run";
      return;
    }
    try {
      known = stack.api().get(Paths.NODE_HOST_IPS.replace("{id}", nodeId), DefaultHostIps.class);
    } catch (ApiFailure e) {
      error = e.text();
    }
  }

  /** A node without an Engine has no such setting, unless an earlier deploy may have seen one. */
  private void requireOpenAlready(PlannedService service, Setting port) {
    List<JsonNode> deployed =
        service.deployed.at("/Spec/EndpointSpec/Ports").valueStream().toList();
    boolean open =
        deployed.stream()
            .anyMatch(
                old ->
                    !old.has("HostIP")
                        && old.path("TargetPort").asLong() == port.get("target").number());
    if (!open
        && (stack.hasEngine(nodeId) || deployed.stream().anyMatch(old -> old.has("HostIP")))) {
      port.refuse(
          "needs an address, such as 0.0.0.0, because the default of the Docker Engine on %s is unknown: %s"
              .formatted(stack.hostname(nodeId), error));
    }
  }
}
