package io.meshd.daemon.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The fields that {@link DiscoveryRoutes} serve. A response is a copy of these alone, so a field
 * that the API gains stays hidden.
 *
 * <p>Each line has the path of an object, or of a list of objects, and then its permitted fields.
 * Those are copied whole, so they must be plain values or labels.
 */
final class PermittedFields {
  static final PermittedFields SERVICE =
      parse(
          """
          / ID CreatedAt UpdatedAt
          /Version Index
          /Spec Name Labels
          /Spec/Mode Global GlobalJob
          /Spec/Mode/Replicated Replicas
          /Spec/Mode/ReplicatedJob MaxConcurrent TotalCompletions
          /Spec/TaskTemplate/ContainerSpec Image Hostname Labels
          /Spec/EndpointSpec Mode
          /Endpoint/Ports Name Protocol TargetPort PublishedPort PublishMode
          /Endpoint/VirtualIPs NetworkID Addr
          /UpdateStatus State
          /ServiceStatus RunningTasks DesiredTasks CompletedTasks
          """);

  static final PermittedFields TASK =
      parse(
          """
          / ID CreatedAt UpdatedAt Labels ServiceID Slot NodeID DesiredState
          /Version Index
          /Spec/ContainerSpec Image Hostname Labels
          /Status Timestamp State
          /Status/ContainerStatus ContainerID
          /Status/PortStatus/Ports Name Protocol TargetPort PublishedPort PublishMode
          /NetworksAttachments Addresses
          /NetworksAttachments/Network ID
          /NetworksAttachments/Network/Spec Name
          """);

  static final PermittedFields NODE =
      parse(
          """
          / ID CreatedAt UpdatedAt
          /Version Index
          /Spec Name Labels Role Availability
          /Description Hostname
          /Description/Platform Architecture OS
          /Description/Engine EngineVersion
          /Status State Addr
          /ManagerStatus Leader Reachability Addr
          """);

  static final PermittedFields NETWORK = parse("/ Id Name Labels Scope Driver Internal Ingress");

  private final Map<String, PermittedFields> fields = new LinkedHashMap<>();

  private PermittedFields() {}

  private static PermittedFields parse(String table) {
    PermittedFields root = new PermittedFields();
    for (String line : table.lines().toList()) {
      String[] words = line.split(" ", -1);
      PermittedFields owner = root;
      for (String name : words[0].split("/", -1)) {
        owner = name.isEmpty() ? owner : owner.permit(name);
      }
      for (int i = 1; i < words.length; i++) {
        var _ = owner.permit(words[i]);
      }
    }
    return root;
  }

  private PermittedFields permit(String name) {
    return fields.computeIfAbsent(name, _ -> new PermittedFields());
  }

  /** The permitted part of one of the API's objects. */
  JsonNode of(Object view) {
    return copy(Json.MAPPER.valueToTree(view));
  }

  private JsonNode copy(JsonNode value) {
    if (fields.isEmpty()) {
      return value;
    }
    if (value.isArray()) {
      return Json.MAPPER.createArrayNode().addAll(value.valueStream().map(this::copy).toList());
    }
    ObjectNode part = Json.MAPPER.createObjectNode();
    fields.forEach(
        (name, inner) -> {
          if (value.hasNonNull(name)) {
            part.set(name, inner.copy(value.path(name)));
          }
        });
    return part;
  }
}
