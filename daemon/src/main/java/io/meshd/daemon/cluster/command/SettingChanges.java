package io.meshd.daemon.cluster.command;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.settings.DrainTimeout;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * The settings of meshd that a change affects, for audit lines and events. A rollback, or a
 * deployment tool that rewrites a service's labels, changes rules without anybody having asked for
 * that.
 *
 * <p>Each list has the keys of the labels without their prefix, separated by spaces, and no values.
 *
 * @param changed settings that are new or have another value
 * @param image a service's new image; empty if it is the same
 */
public record SettingChanges(String changed, String removed, String image) {
  SettingChanges(String changed, String removed) {
    this(changed, removed, "");
  }

  static final SettingChanges NONE = new SettingChanges("", "");

  /** Longer lists end with the number of omitted keys, so that an audit line's field holds them. */
  private static final int MAX_CHARACTERS = 240;

  /** {@code id}: of the object that the command has changed. */
  static SettingChanges of(Command command, ClusterState before, String id) {
    ServiceRecord service = before.services().get(id);
    if (command instanceof Command.UpdateService update && service != null) {
      return between(service.spec(), update.spec());
    }
    if (command instanceof Command.CreateOneOff create) {
      return new SettingChanges("", "", image(create.spec()));
    }
    NetworkRecord network = before.networks().get(id);
    if (command instanceof Command.SetDefaultPolicy set
        && network != null
        && !set.policy().equals(network.defaultPolicy())) {
      return network.defaultPolicy().equals("deny")
          ? new SettingChanges("", "default-policy")
          : new SettingChanges("default-policy", "");
    }
    return NONE;
  }

  public static SettingChanges between(Services.ServiceSpec before, Services.ServiceSpec after) {
    if (before.equals(after)) {
      return NONE;
    }
    Map<String, String> old = values(before);
    Map<String, String> now = values(after);
    return new SettingChanges(
        list(now.keySet().stream().filter(key -> !Objects.equals(now.get(key), old.get(key)))),
        list(old.keySet().stream().filter(key -> !now.containsKey(key))),
        image(after).equals(image(before)) ? "" : image(after));
  }

  private static String image(Services.ServiceSpec spec) {
    return Objects.requireNonNullElse(spec.taskTemplate().containerSpec().image(), "");
  }

  private static Map<String, String> values(Services.ServiceSpec spec) {
    JsonNode tree = Json.MAPPER.valueToTree(spec);
    Map<String, String> values = new HashMap<>();
    for (ServiceSetting setting : ServiceSetting.values()) {
      if (setting.ofPort()) {
        for (JsonNode port : tree.at("/EndpointSpec/Ports")) {
          put(values, "port." + name(port) + "." + setting.word(), setting.get(port));
        }
      } else {
        put(values, setting.word(), setting.get(tree));
      }
    }
    List<String> constraints = FloatingConstraints.of(spec.labels());
    if (!constraints.isEmpty()) {
      values.put("floating-constraints", constraints.toString());
    }
    Duration drainTimeout = DrainTimeout.labelled(spec.labels());
    if (drainTimeout != null) {
      values.put("drain-timeout", drainTimeout.toString());
    }
    return values;
  }

  /** A request may have an empty text or 0.0.0.0 where the stored spec has nothing. */
  private static void put(Map<String, String> values, String key, JsonNode value) {
    boolean unset = value.isTextual() && List.of("", "0.0.0.0").contains(value.asText());
    if (!value.isMissingNode() && !unset) {
      values.merge(key, value.toString(), String::concat); // one port on several addresses
    }
  }

  /** The service's own settings come before those of its ports, which may be many. */
  private static String list(Stream<String> keys) {
    List<String> sorted =
        keys.sorted(
                Comparator.comparing((String key) -> key.startsWith("port."))
                    .thenComparing(Comparator.naturalOrder()))
            .toList();
    StringJoiner list = new StringJoiner(" ");
    for (int i = 0; i < sorted.size(); i++) {
      if (list.length() + sorted.get(i).length() > MAX_CHARACTERS) {
        return list + " +" + (sorted.size() - i);
      }
      list.add(sorted.get(i));
    }
    return list.toString();
  }

  private static String name(JsonNode port) {
    int published = port.path("PublishedPort").asInt();
    int number = published != 0 ? published : port.path("TargetPort").asInt();
    return number + (port.path("Protocol").asText().equals("udp") ? "/udp" : "");
  }
}
