package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Translates a service's {@code ports}, and opens none to more clients than Compose does. */
final class PortSettings {
  /** The wildcard addresses, with the clients that they admit. meshd listens in both families. */
  static final Map<String, String> FAMILIES = Map.of("0.0.0.0", "0.0.0.0/0", "::", "::/0");

  private PortSettings() {}

  /** {@code internal}: whether all of the service's networks are. */
  static void translate(PlannedService service, boolean internal, DefaultAddress usual) {
    Setting entries = service.file.get("ports");
    if (entries.isSet() && (internal || service.file.get("network_mode").text().equals("host"))) {
      entries.warn(
          "as in Compose, no port is published on "
              + (internal ? "internal networks" : "the host's network"));
      service.file.ignore("ports");
      return;
    }
    Map<ObjectNode, Set<String>> addresses = new LinkedHashMap<>();
    for (Setting entry : entries.items()) {
      Setting named = entry.get("host_ip");
      String address = named.isSet() ? named.text() : usual.of(service, entry);
      addresses.computeIfAbsent(port(service, entry, address), _ -> new HashSet<>()).add(address);
    }
    addresses.forEach(
        (port, listed) -> {
          ObjectNode field = service.spec.withArray("/EndpointSpec/Ports").addObject().setAll(port);
          String family = FAMILIES.get(listed.iterator().next());
          if (listed.size() == 1 && family != null) {
            field.putArray("Allow").add(family);
          }
        });
  }

  private static ObjectNode port(PlannedService service, Setting entry, String address) {
    ObjectNode port =
        Json.MAPPER.createObjectNode().put("Protocol", "tcp").put("PublishMode", "ingress");
    entry.get("name").copyTo(port, "Name");
    entry.get("protocol").copyTo(port, "Protocol");
    entry.get("target").copyTo(port, "TargetPort");
    entry.get("mode").copyTo(port, "PublishMode");
    entry.ignore("app_protocol");
    // A range gives each replica a port in Compose. Here its first port reaches all of them.
    Setting published = entry.get("published");
    if (published.text().matches("\\d{1,5}(-\\d{1,5})?")) {
      port.put("PublishedPort", Integer.parseInt(published.text().replaceFirst("-.*", "")));
    } else if (published.isSet()) {
      published.refuse("must be a port or a range of ports");
    }
    if (!address.isEmpty() && !FAMILIES.containsKey(address)) {
      if (address.contains(":")) {
        entry.get("host_ip").refuse("a port's own address must be an IPv4 address");
      }
      port.put("PublishMode", "host").put("HostIP", address);
      service.localNeeds.add("a port on " + address);
    }
    return port.path("PublishMode").asText().equals("host")
        ? port
        : port.put("ClientAddress", "preserve");
  }
}
