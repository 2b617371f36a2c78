package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.LabelKeys;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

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
    if (!subnets(existing).containsAll(subnets(wanted))) {
      changed.add("subnet");
    }
    wanted
        .path("Options")
        .forEachEntry(
            (option, value) -> {
              JsonNode present = existing.path("Options").path(option);
              // As in Docker, any value turns encryption on.
              boolean same =
                  option.equals("encrypted") ? !present.isMissingNode() : value.equals(present);
              if (!same && !LabelKeys.isMeshds(option)) {
                changed.add(option);
              }
            });
    return changed;
  }

  /** How to get a network with the {@link #fixedSettings}. The old one keeps its subnets. */
  public String remedy() {
    return Collections.disjoint(subnets(existing), subnets(wanted))
        ? "give it another name"
        : "give it another name and subnet";
  }

  /** Says what to do about each of meshd's labels in the file that is not in effect. */
  public List<String> labelProblems() {
    String present = labels(existing).getOrDefault(LabelKeys.DEFAULT_POLICY, "allow");
    List<String> problems = new ArrayList<>();
    labels(wanted)
        .forEach(
            (key, value) -> {
              if (!key.equals(LabelKeys.DEFAULT_POLICY)
                  || !Set.of("allow", "deny", "audit").contains(value)) {
                problems.add(
                    "label %s=%s has no effect: use %s with allow, deny or audit"
                        .formatted(key, value, LabelKeys.DEFAULT_POLICY));
              } else if (!value.equals(present)) {
                problems.add(
                    "a deploy does not change a network's policy: run `meshctl network update --default-policy %s %s`"
                        .formatted(value, existing.path("Name").asText()));
              }
            });
    return problems;
  }

  /** Differences that may be intended, and so must not fail a deploy. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>(wrongPrefixes());
    List<String> kept = undeclaredSettings();
    if (!kept.isEmpty()) {
      warnings.add(
          "the existing network keeps settings that the file lacks (%s): declare them, or %s"
              .formatted(String.join(", ", kept), remedy()));
    }
    return warnings;
  }

  private List<String> undeclaredSettings() {
    List<String> kept = new ArrayList<>();
    if (existing.path("Attachable").asBoolean() && !wanted.path("Attachable").asBoolean()) {
      kept.add("attachable");
    }
    if (hasIpv6(existing) && !hasIpv6(wanted)) {
      kept.add("IPv6");
    }
    Stream.of("encrypted", "com.docker.network.driver.mtu")
        .filter(
            option -> existing.path("Options").has(option) && !wanted.path("Options").has(option))
        .forEach(kept::add);
    return kept;
  }

  private static boolean hasIpv6(JsonNode network) {
    return network.path("EnableIPv6").asBoolean()
        || network
            .path("Options")
            .path("com.docker.network.enable_ipv6")
            .asText()
            .matches("(?i)1|t|true")
        || network.path("IPAM").findValuesAsText("Subnet").stream()
            .anyMatch(subnet -> subnet.contains(":"));
  }

  /** Such a label may belong to another program. */
  private List<String> wrongPrefixes() {
    Map<String, String> labels = new TreeMap<>();
    labelsAndOptions(wanted)
        .forEach(label -> labels.put(label.getKey(), label.getValue().asText()));
    return LabelKeys.wrongPrefixes(labels);
  }

  private static Stream<Map.Entry<String, JsonNode>> labelsAndOptions(JsonNode network) {
    return Stream.of("Labels", "Options").flatMap(field -> network.path(field).propertyStream());
  }

  private static Map<String, String> labels(JsonNode network) {
    Map<String, String> labels = new TreeMap<>();
    labelsAndOptions(network)
        .filter(label -> LabelKeys.isMeshds(label.getKey()))
        .forEach(
            label ->
                labels.putIfAbsent(
                    LabelKeys.canonical(label.getKey()),
                    LabelKeys.canonical(label.getValue().asText())));
    return labels;
  }

  private static List<String> subnets(JsonNode network) {
    return network.path("IPAM").findValuesAsText("Subnet").stream()
        .map(NetworkDifference::subnetKey)
        .toList();
  }

  /** The same for all spellings of a subnet, such as 10.1.0.5/24 and 10.1.0.0/24. */
  private static String subnetKey(String subnet) {
    try {
      byte[] address = InetAddress.ofLiteral(subnet.replaceFirst("/.*", "")).getAddress();
      int length = Integer.parseInt(subnet.replaceFirst(".*/", ""));
      return new BigInteger(1, address).shiftRight(Math.max(0, address.length * 8 - length))
          + "/"
          + length;
    } catch (IllegalArgumentException _) {
      return subnet;
    }
  }
}
