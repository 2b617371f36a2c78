package io.meshd.api.settings;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Matches {@code io.meshd.*} labels with the fields of a service's spec, as JSON.
 *
 * <p>A port's label names a published port or a range of them, and applies to TCP and UDP unless it
 * names one: {@code port.443}, {@code port.53/udp}, {@code port.8000-8010}. A port whose number the
 * swarm chooses is named by its target port.
 */
public final class ServiceLabels {
  private static final Pattern KEY =
      Pattern.compile(
          "io\\.meshd\\.(?:port\\.(?<ports>(?<first>\\d{1,5})(?:-(?<last>\\d{1,5}))?"
              + "(?:/(?<protocol>tcp|udp))?)\\.)?(?<word>[a-z-]+)");

  private final ObjectNode spec;
  private final List<Assignment> assignments = new ArrayList<>();
  private final Map<String, String> errors = new TreeMap<>();

  /** The value that the label {@code key} gives to one field of the spec or of one of its ports. */
  public record Assignment(String key, ServiceSetting setting, ObjectNode owner, JsonNode value) {
    /** The field's present value; a missing node if it is not set. */
    public JsonNode field() {
      return setting.get(owner);
    }

    public boolean inEffect() {
      return same(value, field());
    }
  }

  private ServiceLabels(ObjectNode spec) {
    this.spec = spec;
  }

  /** The spec's own labels. */
  public static ServiceLabels of(ObjectNode spec) {
    return of(spec.path("Labels"), spec);
  }

  /** {@code labels}: an object with the labels, which need not be those of {@code spec}. */
  public static ServiceLabels of(JsonNode labels, ObjectNode spec) {
    ServiceLabels all = new ServiceLabels(spec);
    for (Map.Entry<String, JsonNode> label : labels.properties()) {
      try {
        if (LabelKeys.isMeshds(label.getKey())
            && !LabelKeys.is(label.getKey(), FloatingConstraints.KEY)) {
          all.add(label.getKey(), label.getValue().asText(""));
        }
      } catch (IllegalArgumentException e) {
        all.errors.put(label.getKey(), String.valueOf(e.getMessage()));
      }
    }
    return all;
  }

  /** What the valid labels ask for. */
  public List<Assignment> assignments() {
    return List.copyOf(assignments);
  }

  /** A sentence for each invalid label, by its key. */
  public Map<String, String> errors() {
    return new TreeMap<>(errors);
  }

  /** Removes the fields that have the values of the labels; others were not set by them. */
  public void reset() {
    assignments.stream().filter(Assignment::inEffect).forEach(one -> one.setting.remove(one.owner));
  }

  private void add(String key, String text) {
    if (LabelKeys.is(key, DrainTimeout.KEY)) {
      var _ = value(key, text, SettingValues::duration);
      return;
    }
    if (LabelKeys.is(key, DisposableData.KEY)) {
      var _ = value(key, text, SettingValues::flag);
      return;
    }
    if (LabelKeys.is(key, WaitFor.KEY)) {
      var _ = value(key, text, WaitFor::parse);
      return;
    }
    String canonical = LabelKeys.canonical(key);
    Matcher parts = KEY.matcher(canonical);
    boolean wellFormed = parts.matches();
    ServiceSetting setting =
        Arrays.stream(ServiceSetting.values())
            .filter(one -> wellFormed && one.word().equals(parts.group("word")))
            .filter(one -> one.ofPort() == (parts.group("ports") != null))
            .findFirst()
            .orElseThrow(() -> invalid("unknown label %s: %s", key, LabelKeys.advice(canonical)));
    JsonNode value = value(key, text, setting::parse);
    for (ObjectNode owner : setting.ofPort() ? ports(key, parts) : List.of(spec)) {
      add(new Assignment(key, setting, owner, value));
    }
  }

  @SuppressWarnings("ReferenceEquality") // two ports may have equal fields
  private void add(Assignment next) {
    for (Assignment other : assignments) {
      if (other.setting == next.setting
          && other.owner == next.owner
          && !same(other.value, next.value)) {
        throw invalid(
            "labels %s and %s give one setting different values: remove one", other.key, next.key);
      }
    }
    assignments.add(next);
  }

  private static <T> T value(String key, String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw invalid(
          "invalid value \"%s\" of label %s: %s", text, key, String.valueOf(e.getMessage()));
    }
  }

  private List<ObjectNode> ports(String key, Matcher parts) {
    int first = Integer.parseInt(parts.group("first"));
    int last = parts.group("last") == null ? first : Integer.parseInt(parts.group("last"));
    String protocol = parts.group("protocol");
    JsonNode all = spec.at("/EndpointSpec/Ports");
    List<ObjectNode> named = new ArrayList<>();
    for (JsonNode port : all) {
      boolean matches =
          first <= number(port)
              && number(port) <= last
              && (protocol == null || protocol.equals(protocol(port)));
      if (matches && port instanceof ObjectNode object) {
        named.add(object);
      }
    }
    if (named.isEmpty()) {
      String published =
          all.valueStream()
              .map(port -> number(port) + "/" + protocol(port))
              .collect(Collectors.joining(", "));
      throw invalid(
          "label %s names port %s, but the service publishes %s: change or remove the label",
          key, parts.group("ports"), published.isEmpty() ? "no port" : "only " + published);
    }
    return named;
  }

  private static int number(JsonNode port) {
    int published = port.path("PublishedPort").asInt();
    return published != 0 ? published : port.path("TargetPort").asInt();
  }

  private static String protocol(JsonNode port) {
    String protocol = port.path("Protocol").asText("");
    return protocol.isEmpty() ? "tcp" : protocol;
  }

  /** Compares numbers by their values, whether JSON was read into an int or a long. */
  private static boolean same(JsonNode one, JsonNode other) {
    return one.equals(
        (a, b) ->
            a.isNumber() && b.isNumber()
                ? Long.compare(a.asLong(), b.asLong())
                : a.equals(b) ? 0 : 1,
        other);
  }

  @SuppressWarnings("AnnotateFormatMethod") // this module does not depend on the annotation
  private static IllegalArgumentException invalid(String format, Object... arguments) {
    return new IllegalArgumentException(format.formatted(arguments));
  }
}
