package io.meshd.daemon.cluster.command;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.state.format.Command;
import java.util.List;

/** Says what a user can do about a change that does not fit into the Raft log. */
final class LargeChange {
  private LargeChange() {}

  /**
   * @param bytes size of the command
   * @param limit size that the log takes
   */
  static String refusal(Command command, int bytes, int limit) {
    return switch (command) {
      case Command.CreateService create -> service(create.spec(), bytes, limit);
      case Command.UpdateService update -> service(update.spec(), bytes, limit);
      default ->
          "the change is too large (%,d bytes, limit %,d): split it into smaller changes"
              .formatted(bytes, limit);
    };
  }

  private static String service(Services.ServiceSpec spec, int bytes, int limit) {
    String size =
        "the spec of service %s is too large (%,d bytes, limit %,d): "
            .formatted(spec.name(), bytes, limit);
    Services.EndpointSpec endpoint = spec.endpointSpec();
    List<PortConfig> ports =
        endpoint == null || endpoint.ports() == null ? List.of() : endpoint.ports();
    int ofPorts = Json.bytes(ports).length;
    int left = limit - (bytes - ofPorts);
    if (ofPorts < bytes / 2 || left <= 0) {
      return size + "move long values into a config (--config)";
    }
    return size
        + "it publishes %,d ports, but only about %,d fit; split them across several services"
            .formatted(ports.size(), (long) left * ports.size() / ofPorts / 100 * 100);
  }
}
