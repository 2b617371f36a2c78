package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.daemon.http.JsonBody;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reduces a task template to its meaning, so that equal trees make equal tasks. Clients write the
 * same template in many ways: they omit empty fields, send zeros and empty objects, or fill in
 * defaults.
 */
final class CanonicalTaskTemplate {
  private CanonicalTaskTemplate() {}

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** Objects with keys of the user's choice, where an empty value counts. */
  private static final Set<String> MAPS = Set.of("Labels", "Sysctls", "Options", "DriverOpts");

  /** Defaults of fields that are not zero, false or empty. */
  private static final Map<String, JsonNode> DEFAULTS =
      Map.of(
          "Runtime", NODES.textNode("container"),
          "RestartPolicy.Condition", NODES.textNode(RestartCondition.ANY.word()),
          "RestartPolicy.Delay", NODES.numberNode(5_000_000_000L),
          "ContainerSpec.StopGracePeriod", NODES.numberNode(10_000_000_000L),
          "Resources.MemorySwappiness", NODES.numberNode(-1L),
          "ContainerSpec.Isolation", NODES.textNode("default"),
          "ContainerSpec.Privileges.Seccomp.Mode", NODES.textNode("default"),
          "ContainerSpec.Privileges.AppArmor.Mode", NODES.textNode("default"));

  /** Fields where zero or false differs from a missing value. */
  private static final Set<String> ZERO_COUNTS =
      Set.of(
          "RestartPolicy.Delay",
          "ContainerSpec.StopGracePeriod",
          "ContainerSpec.Init",
          "Resources.SwapBytes",
          "Resources.MemorySwappiness");

  /** The template without unset and default values. Field paths begin at the template. */
  static JsonNode of(Services.TaskSpec template) {
    return ofFields(Json.MAPPER.valueToTree(template));
  }

  /** The same for any fields of a spec. */
  static JsonNode ofFields(JsonNode fields) {
    JsonNode meaning = of("", fields);
    return meaning == null ? NODES.objectNode() : meaning;
  }

  /** The meaning of one value, or null when it is unset or the default. */
  private static @Nullable JsonNode of(String path, JsonNode value) {
    if (value instanceof ObjectNode object) {
      return MAPS.contains(path.substring(path.lastIndexOf('.') + 1))
          ? orNull(object)
          : fields(path, object);
    }
    if (value instanceof ArrayNode list) {
      return elements(path, list);
    }
    if (path.equals("ContainerSpec.Image") && value.isTextual() && !value.textValue().isEmpty()) {
      return NODES.textNode(image(value.textValue()));
    }
    JsonNode plain = value.isIntegralNumber() ? LongNode.valueOf(value.longValue()) : value;
    boolean nothing =
        plain.isNull()
            || plain.equals(DEFAULTS.get(path))
            || (!ZERO_COUNTS.contains(path) && JsonBody.isUnset(plain));
    return nothing ? null : plain;
  }

  private static @Nullable JsonNode fields(String path, ObjectNode object) {
    ObjectNode fields = NODES.objectNode();
    for (Map.Entry<String, JsonNode> field : object.properties()) {
      String name = path.isEmpty() ? field.getKey() : path + "." + field.getKey();
      JsonNode meaning = of(name, field.getValue());
      if (meaning != null) {
        fields.set(field.getKey(), meaning);
      }
    }
    return orNull(fields);
  }

  /** Keeps every element of a list in its place: an empty argument is an argument. */
  private static @Nullable JsonNode elements(String path, ArrayNode list) {
    ArrayNode elements = NODES.arrayNode();
    for (JsonNode element : list) {
      JsonNode meaning = element.isObject() ? of(path, element) : element;
      elements.add(meaning == null ? NODES.objectNode() : meaning);
    }
    return orNull(elements);
  }

  /**
   * Writes an image as Docker's clients do on every edit: with a tag, and without the names of
   * Docker's own registry (distribution/reference, TagNameOnly and FamiliarString).
   */
  private static String image(String reference) {
    String name =
        reference.replaceFirst("^(index\\.)?docker\\.io/", "").replaceFirst("^library/", "");
    boolean tagged = name.indexOf('@') >= 0 || name.indexOf(':', name.lastIndexOf('/') + 1) >= 0;
    return tagged ? name : name + ":latest";
  }

  private static @Nullable JsonNode orNull(JsonNode container) {
    return container.isEmpty() ? null : container;
  }
}
