package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.LabelKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** How a network that a file declares differs from the existing one. Both are in the API's JSON. */
public record NetworkDifference(JsonNode wanted, JsonNode existing) {
  /** The file's keys that differ, and that only a new network can have. */
  public List<String> fixedSettings() {
    List<String> changed = new ArrayList<>();
    if (wanted.path("Internal").asBoolean() != existing.path("Internal").asBoolean()) {
      changed.add("internal");
    }
    if (wanted.path("Attachable").asBoolean() && !existing.path("Attachable").asBoolean()) {
      changed.add("attachable");
    }
    if (wanted.path("EnableIPv6").asBoolean() && !existing.path("EnableIPv6").asBoolean()) {
      changed.add("enable_ipv6");
    }
    if (!existing
        .path("IPAM")
        .findValuesAsText("Subnet")
        .containsAll(wanted.path("IPAM").findValuesAsText("Subnet"))) {
      changed.add("subnet");
    }
    wanted
        .path("Options")
        .forEachEntry(
            (option, value) -> {
              if (!LabelKeys.isMeshds(option)
                  && !value.equals(existing.path("Options").path(option))) {
                changed.add(option);
              }
            });
    return changed;
  }

  /** The file's default policy; null if it names none, or that of the network. */
  public @Nullable String newPolicy() {
    return policy(wanted)
        .filter(policy -> !policy.equalsIgnoreCase(policy(existing).orElse("allow")))
        .orElse(null);
  }

  private static Optional<String> policy(JsonNode network) {
    return Stream.of("Labels", "Options")
        .flatMap(field -> network.path(field).propertyStream())
        .filter(label -> LabelKeys.is(label.getKey(), LabelKeys.DEFAULT_POLICY))
        .map(label -> label.getValue().asText().strip())
        .findFirst();
  }
}
