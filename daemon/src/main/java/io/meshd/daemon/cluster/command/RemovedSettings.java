package io.meshd.daemon.cluster.command;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the settings of meshd that a command removes. A deployment tool that rewrites a service's
 * labels removes its rules without anybody having asked for that.
 */
final class RemovedSettings {
  private RemovedSettings() {}

  /** The keys of their labels without the prefix, separated by spaces. */
  static String of(Command command, ClusterState before, String id) {
    ServiceRecord service = before.services().get(id);
    if (command instanceof Command.UpdateService update && service != null) {
      Set<String> removed = keys(service.spec());
      removed.removeAll(keys(update.spec()));
      return String.join(" ", removed);
    }
    NetworkRecord network = before.networks().get(id);
    boolean opens =
        command instanceof Command.SetDefaultPolicy set
            && network != null
            && network.defaultPolicy().equals("deny")
            && !set.policy().equals("deny");
    return opens ? "default-policy" : "";
  }

  private static Set<String> keys(Services.ServiceSpec spec) {
    JsonNode tree = Json.MAPPER.valueToTree(spec);
    Set<String> keys = new TreeSet<>();
    for (ServiceSetting setting : ServiceSetting.values()) {
      if (setting.ofPort()) {
        tree.at("/EndpointSpec/Ports")
            .valueStream()
            .filter(port -> !setting.get(port).isMissingNode())
            .forEach(port -> keys.add("port." + name(port) + "." + setting.word()));
      } else if (!setting.get(tree).isMissingNode()) {
        keys.add(setting.word());
      }
    }
    if (!FloatingConstraints.of(spec.labels()).isEmpty()) {
      keys.add("floating-constraints");
    }
    return keys;
  }

  private static String name(JsonNode port) {
    int published = port.path("PublishedPort").asInt();
    int number = published != 0 ? published : port.path("TargetPort").asInt();
    return number + (port.path("Protocol").asText().equals("udp") ? "/udp" : "");
  }
}
