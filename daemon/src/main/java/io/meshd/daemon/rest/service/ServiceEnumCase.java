package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Writes the words of a service spec's enumerations in lower case, as the state and the Engine know
 * them. Swarm accepts these in any case (moby daemon/cluster/convert), and others as they are only.
 */
final class ServiceEnumCase {
  private static final String CONTAINER = "tasktemplate.containerspec.";

  /** Paths in lower case, through lists too. */
  private static final Set<String> ENUMERATIONS =
      Set.of(
          CONTAINER + "isolation",
          CONTAINER + "mounts.type",
          CONTAINER + "mounts.bindoptions.propagation",
          "endpointspec.ports.protocol",
          "endpointspec.ports.publishmode");

  private ServiceEnumCase() {}

  /** Changes the spec in place. */
  static void toLowerCase(ObjectNode spec) {
    toLowerCase("", spec);
  }

  private static void toLowerCase(String path, JsonNode value) {
    if (value.isArray()) {
      value.forEach(element -> toLowerCase(path, element));
    }
    for (Map.Entry<String, JsonNode> field : value.properties()) {
      String name = path + field.getKey().toLowerCase(Locale.ROOT);
      if (!field.getValue().isTextual()) {
        toLowerCase(name + ".", field.getValue());
      } else if (ENUMERATIONS.contains(name)) {
        field.setValue(TextNode.valueOf(field.getValue().textValue().toLowerCase(Locale.ROOT)));
      }
    }
  }
}
