package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Extension;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.daemon.http.Exchange;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a service's meshd fields ({@link Extension}) when one of Docker's clients edits it. Such a
 * client reads a spec, drops unknown fields and sends the rest back. So a missing field keeps its
 * value, and a field that is present, even with null, gets the new one. {@code meshctl} knows all
 * fields: what it leaves out is removed. An earlier one drops only the fields of ports that it
 * lacks.
 */
final class ServiceExtensions {
  private ServiceExtensions() {}

  private static final String PORTS = "/EndpointSpec/Ports";

  private record Field(String name, Class<?> type, boolean extension) {}

  /** Reflection would take a fifth of an update's CPU time, so it is done once for each type. */
  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          return Arrays.stream(type.getRecordComponents()).map(ServiceExtensions::field).toList();
        }
      };

  private static final List<String> PORT_FIELDS = names(Services.PortConfig.class);

  /** The fields of a port that ingress mode and host mode have in common. */
  private static final List<String> SHARED_FIELDS = List.of("HostIP", "Allow");

  private static List<String> names(Class<? extends Record> type) {
    return FIELDS.get(type).stream().filter(Field::extension).map(Field::name).toList();
  }

  private static Field field(RecordComponent component) {
    JsonProperty named = component.getAccessor().getAnnotation(JsonProperty.class);
    return new Field(
        named == null ? component.getName() : named.value(),
        component.getType(),
        component.isAnnotationPresent(Extension.class));
  }

  /** Whether the client knows every setting, and has reset those of the labels that it changed. */
  static boolean knowsAll(Exchange exchange) {
    return ServiceSetting.USER_AGENT.equals(exchange.header("User-Agent"));
  }

  /** Adds the missing meshd fields of the old spec to the requested one. */
  static void keep(Exchange exchange, ObjectNode requested, Services.ServiceSpec old) {
    if (knowsAll(exchange)) {
      return;
    }
    JsonNode before = Json.MAPPER.valueToTree(old);

    JsonNode endpoint = requested.path("EndpointSpec");
    if (endpoint.isMissingNode() || endpoint.isNull()) {
      requested.remove(List.of("EndpointSpec"));
      requested.putObject("EndpointSpec");
    }
    copyAll(Services.ServiceSpec.class, before, requested);
    ports(requested.at(PORTS), before.at(PORTS));
  }

  /** Copies the missing meshd fields of a record, and of Docker's records in it. */
  private static void copyAll(Class<?> type, JsonNode from, ObjectNode to) {
    for (Field field : FIELDS.get(type)) {
      if (field.extension) {
        copy(List.of(field.name), from, to);
      } else if (field.type.isRecord() && to.path(field.name) instanceof ObjectNode inner) {
        copyAll(field.type, from.path(field.name), inner);
      }
    }
  }

  private static void copy(List<String> names, JsonNode from, ObjectNode to) {
    for (String name : names) {
      if (from.has(name) && to.path(name).isMissingNode()) {
        to.set(name, from.get(name));
      }
    }
  }

  /**
   * Keeps the fields of ports. For Docker's clients, ports that differ only in their addresses are
   * one port, so they are kept or removed together.
   */
  private static void ports(JsonNode requested, JsonNode old) {
    if (!(requested instanceof ArrayNode list)) {
      return;
    }
    List<JsonNode> plain =
        list.valueStream()
            .filter(port -> PORT_FIELDS.stream().allMatch(n -> port.path(n).isMissingNode()))
            .toList();
    match(list, old, PORT_FIELDS).stream()
        .filter(before -> plain.stream().anyMatch(p -> Likeness.of(p, before) == Likeness.SAME))
        .forEach(list::add);
  }

  /**
   * Copies fields of each old port to the new port that is most like it.
   *
   * @return the old ports without a new one
   */
  private static List<JsonNode> match(JsonNode requested, JsonNode old, List<String> fields) {
    List<ObjectNode> ports = new ArrayList<>();
    for (JsonNode port : requested) {
      if (port instanceof ObjectNode object) {
        ports.add(object);
      }
    }
    List<String> shared = fields.stream().filter(SHARED_FIELDS::contains).toList();
    List<JsonNode> unmatched = new ArrayList<>();
    old.forEach(unmatched::add);
    for (Likeness likeness : Likeness.values()) {
      for (ObjectNode port : List.copyOf(ports)) {
        unmatched.stream()
            .filter(before -> likeness == Likeness.of(port, before))
            .min(Comparator.comparing(before -> !sameAddresses(port, before)))
            .ifPresent(
                before -> {
                  copy(likeness == Likeness.OTHER_MODE ? shared : fields, before, port);
                  unmatched.remove(before);
                  ports.remove(port);
                });
      }
    }
    return unmatched;
  }

  private static boolean sameAddresses(JsonNode port, JsonNode other) {
    return port.path("HostIP").equals(other.path("HostIP"))
        && port.path("FloatingIPs").equals(other.path("FloatingIPs"));
  }

  /** How much an edit changed a port, the smallest change first. */
  private enum Likeness {
    SAME,
    OTHER_PUBLISHED_PORT,
    OTHER_TARGET_PORT,
    OTHER_MODE;

    /** Compares two ports; null when they have nothing in common. */
    static @Nullable Likeness of(JsonNode port, JsonNode before) {
      boolean target = number(port, "TargetPort") == number(before, "TargetPort");
      boolean published = number(port, "PublishedPort") == number(before, "PublishedPort");
      boolean chosen = published && number(port, "PublishedPort") != 0;
      if (!word(port, "Protocol", "tcp").equals(word(before, "Protocol", "tcp"))
          || !(target || chosen)) {
        return null;
      }
      if (!word(port, "PublishMode", "ingress").equals(word(before, "PublishMode", "ingress"))) {
        return OTHER_MODE;
      }
      return !target ? OTHER_TARGET_PORT : published ? SAME : OTHER_PUBLISHED_PORT;
    }

    private static int number(JsonNode port, String name) {
      return port.path(name).asInt();
    }

    private static String word(JsonNode port, String name, String otherwise) {
      String word = port.path(name).textValue();
      return word == null || word.isEmpty() ? otherwise : word;
    }
  }
}
