package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.cli.grammar.GoDuration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Names the settings of a Docker Swarm that this one does not have, with the flag for each. */
final class SettingDifferences {
  private static final String INIT = "can only be set with meshctl swarm init --";
  private static final String UPDATE = "set it with meshctl swarm update --";

  /** {@code at}: JSON pointer (RFC 6901) in the answer of {@code GET /swarm}. */
  private record Setting(String name, String at, String command) {}

  private static final List<Setting> SETTINGS =
      List.of(
          new Setting("default address pool", "/DefaultAddrPool", INIT + "default-addr-pool"),
          new Setting("subnet mask length", "/SubnetSize", INIT + "default-addr-pool-mask-length"),
          new Setting("data path port", "/DataPathPort", INIT + "data-path-port"),
          new Setting(
              "task history limit",
              "/Spec/Orchestration/TaskHistoryRetentionLimit",
              UPDATE + "task-history-limit"),
          new Setting(
              "certificate validity period",
              "/Spec/CAConfig/NodeCertExpiry",
              UPDATE + "cert-expiry"),
          new Setting("autolock", "/Spec/EncryptionConfig/AutoLockManagers", UPDATE + "autolock"));

  /** Settings of a swarm that was made without flags, in Docker and here. */
  static final JsonNode DEFAULTS =
      Json.MAPPER.valueToTree(
          Map.of(
              "DefaultAddrPool",
              List.of("10.0.0.0/8"),
              "SubnetSize",
              24,
              "DataPathPort",
              4789,
              "Spec",
              Map.of(
                  "Orchestration",
                  Map.of("TaskHistoryRetentionLimit", 5),
                  "CAConfig",
                  Map.of("NodeCertExpiry", 7_776_000_000_000_000L),
                  "EncryptionConfig",
                  Map.of("AutoLockManagers", false))));

  private SettingDifferences() {}

  /** The first address pool, of which the ingress network has the first subnet. */
  static String firstPool(JsonNode swarm) {
    return value(swarm, SETTINGS.getFirst().at).path(0).asText();
  }

  /** Engines say null or 0 for a default. */
  private static JsonNode value(JsonNode swarm, String at) {
    JsonNode value = swarm.at(at);
    boolean unset =
        value.isMissingNode() || value.isNull() || (!at.startsWith("/Spec") && value.asInt(1) == 0);
    return unset ? DEFAULTS.at(at) : value;
  }

  static List<String> differences(JsonNode there, JsonNode here) {
    List<String> lines = new ArrayList<>();
    for (Setting setting : SETTINGS) {
      String old = text(value(there, setting.at));
      String present = text(value(here, setting.at));
      if (!old.equals(present)) {
        lines.add(
            "%s: %s in Docker Swarm, %s in meshd; %s=%s"
                .formatted(setting.name, old, present, setting.command, old));
      }
    }
    String driver = there.at("/Spec/TaskDefaults/LogDriver/Name").asText("");
    if (!driver.isEmpty()) {
      lines.add(
          "default log driver: %s in Docker Swarm; in meshd, set it per service with --log-driver"
              .formatted(driver));
    }
    if (!there.at("/Spec/CAConfig/ExternalCAs").isEmpty()) {
      lines.add(
          "external CA: not supported by meshd; use meshctl swarm ca --rotate to install"
              + " your own CA");
    }
    return lines;
  }

  private static String text(JsonNode value) {
    if (value.isArray()) {
      return value.valueStream().map(JsonNode::asText).collect(Collectors.joining(","));
    }
    return value.isIntegralNumber() && value.longValue() > Integer.MAX_VALUE
        ? new GoDuration(value.longValue()).toString()
        : value.asText();
  }
}
