package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Translates the project's networks into overlays, and attaches its services. */
final class ProjectNetworks {
  private static final Pattern OPTIONS =
      Pattern.compile(
          "encrypted|io\\.meshd\\..*|com\\.docker\\.network\\.driver\\.(mtu|overlay\\..*)");

  private final ExistingStack stack;
  private final String nodeId;
  private final Setting declared;
  private final ProjectNames names;
  private final Set<String> internal = new HashSet<>();
  private final List<Setting> leftovers = new ArrayList<>();

  /** The requests for the networks that do not exist yet, by name. */
  private final Map<String, ObjectNode> missing = new TreeMap<>();

  ProjectNetworks(ExistingStack stack, String nodeId, Setting declared, ProjectNames names) {
    this.nodeId = nodeId;
    this.stack = stack;
    this.declared = declared;
    this.names = names;
    Map<String, JsonNode> existing = new HashMap<>();
    stack
        .api()
        .getTree(Paths.NETWORKS)
        .forEach(network -> existing.putIfAbsent(network.path("Name").asText(), network));
    declared
        .entries()
        .forEach((key, network) -> plan(key, network, existing.get(network.get("name").text())));
  }

  Map<String, ObjectNode> missing() {
    return missing;
  }

  /** Refuses the networks whose names the node's Engine still uses. */
  void refuseLeftovers() {
    leftovers.forEach(
        network ->
            network.refuse(
                "this node has a local network %s: remove it, as `docker compose down` does"
                    .formatted(network.get("name").text())));
  }

  private void plan(String key, Setting network, @Nullable JsonNode existing) {
    String name = network.get("name").text();
    boolean external = network.get("external").flag(false);
    ObjectNode request = request(key, network);
    if (existing == null && external) {
      network.refuse(
          "the external network does not exist: run `meshctl network create --driver overlay --attachable %s`"
              .formatted(name));
    } else if (existing == null) {
      missing.put(name, request);
    } else if (!existing.path("Scope").asText().equals("swarm") && !name.equals("host")) {
      if (external) {
        network.refuse(
            name + " is a network of this node only: replace it with an attachable overlay");
      } else {
        leftovers.add(network);
        missing.put(name, request);
      }
    } else if (!external) {
      requireSame(network, request, existing);
    }
    if (Objects.requireNonNullElse(existing, request).path("Internal").asBoolean()) {
      internal.add(key);
    }
  }

  private ObjectNode request(String key, Setting network) {
    ObjectNode request = Json.MAPPER.createObjectNode().put("Driver", "overlay");
    network.get("driver").allowOnly("bridge", "overlay");
    network.get("name").copyTo(request, "Name");
    network.get("internal").copyTo(request, "Internal");
    network.get("attachable").copyTo(request, "Attachable");
    network.get("enable_ipv4").allowOnly("true");
    network.get("enable_ipv6").copyTo(request, "EnableIPv6");
    network.get("labels").copyTo(request, "Labels");
    stack.label(request);
    request.withObject("/Labels").put(ComposeLabels.NODE, nodeId);
    network.get("driver_opts").copyTo(request, "Options");
    network
        .get("driver_opts")
        .entries()
        .forEach(
            (option, value) -> {
              if (!OPTIONS.matcher(option).matches()) {
                value.refuse("an overlay network has no such option");
              }
            });
    network.get("ipam").get("driver").allowOnly("default");
    for (Setting pool : network.get("ipam").get("config").items()) {
      ObjectNode config = request.withArray("/IPAM/Config").addObject();
      freeRange(pool.get("subnet").text(), key).ifPresent(range -> config.put("IPRange", range));
      pool.get("subnet").copyTo(config, "Subnet");
      pool.get("gateway").copyTo(config, "Gateway");
      pool.get("ip_range").copyTo(config, "IPRange");
      pool.get("aux_addresses").copyTo(config, "AuxiliaryAddresses");
    }
    return request;
  }

  /**
   * The largest part of the subnet without fixed addresses; empty if that is all of it. Otherwise
   * virtual IPs and earlier services would take the addresses of later ones.
   */
  private Optional<String> freeRange(String subnet, String key) {
    if (!subnet.matches("[\\d.]+/[12]?\\d")) {
      return Optional.empty();
    }
    List<Long> fixed =
        names.services().values().stream()
            .map(one -> ipv4(one.file.get("networks").get(key).get("ipv4_address").text()))
            .toList();
    int prefix = Integer.parseInt(subnet.replaceFirst(".*/", ""));
    long base = ipv4(subnet.replaceFirst("/.*", "")) & (-1L << (32 - prefix));
    for (int length = prefix; length <= 28; length++) {
      long size = 1L << (32 - length);
      for (long start = base; start < base + (1L << (32 - prefix)); start += size) {
        long first = start;
        if (fixed.stream().noneMatch(address -> first <= address && address < first + size)) {
          return length == prefix
              ? Optional.empty()
              : Optional.of(
                  "%d.%d.%d.%d/%d"
                      .formatted(
                          first >> 24,
                          (first >> 16) & 255,
                          (first >> 8) & 255,
                          first & 255,
                          length));
        }
      }
    }
    return Optional.empty();
  }

  /** -1 for no valid address, which the daemon refuses. */
  private static long ipv4(String text) {
    return text.matches("\\d{1,3}(\\.\\d{1,3}){3}")
        ? Stream.of(text.split("\\.", -1))
            .mapToLong(Long::parseLong)
            .reduce(0, (high, low) -> high * 256 + low)
        : -1;
  }

  /** A network cannot be updated, and keeping the old one silently could drop a protection. */
  private void requireSame(Setting network, ObjectNode wanted, JsonNode existing) {
    NetworkDifference change = new NetworkDifference(wanted, existing);
    List<String> changed = change.fixedSettings();
    if (!changed.isEmpty()) {
      network.refuse(
          "the existing network differs in %s, and cannot be changed: %s"
              .formatted(String.join(", ", changed), change.remedy()));
    }
    change.labelProblems().forEach(network::refuse);
    change.warnings().forEach(network::warn);
  }

  boolean isInternalOnly(PlannedService service) {
    Setting networks = service.file.get("networks");
    return networks.isSet() && internal.containsAll(networks.entries().keySet());
  }

  void attach(PlannedService service) {
    Setting mode = service.file.get("network_mode");
    mode.allowOnly("host", "bridge", "default");
    if (mode.text().equals("host")) {
      service.task.withArray("/Networks").addObject().put("Target", "host");
      service.localNeeds.add("the host's network");
    }
    if (mode.isSet()) {
      service.file.ignore("container_name");
    }
    service.file.get("networks").entries().entrySet().stream()
        .sorted(Comparator.comparingLong(entry -> -entry.getValue().get("priority").number()))
        .forEach(entry -> attach(service, entry.getKey(), entry.getValue()));
    names.checkLinks(service);
    names.setHostname(service);
  }

  private void attach(PlannedService service, String key, Setting endpoint) {
    ObjectNode attachment = service.task.withArray("/Networks").addObject();
    declared.get(key).get("name").copyTo(attachment, "Target");
    names.aliases(service, key).forEach(attachment.putArray("Aliases")::add);
    endpoint.get("driver_opts").copyTo(attachment, "DriverOpts");
    endpoint
        .get("interface_name")
        .copyTo(attachment, "DriverOpts/" + Services.NetworkAttachmentConfig.INTERFACE_NAME);
    endpoint.ignore("priority"); // it has decided the order
    if (endpoint.get("ipv4_address").isSet()) {
      service
          .spec
          .withArray("/EndpointSpec/Addresses/Slots")
          .add(endpoint.get("ipv4_address").text());
    }
  }
}
