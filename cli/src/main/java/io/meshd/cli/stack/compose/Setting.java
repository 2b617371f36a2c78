package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.settings.GoDurations;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A value in the project's model, which may be missing. It remembers which of its keys were read,
 * so that {@link #refuseUnread} finds all others, also those that a later Compose adds.
 */
final class Setting {
  private final String path;
  private final JsonNode value;
  private final PlanReport report;
  private final Map<String, Setting> children = new HashMap<>();
  private boolean settled;

  Setting(String path, JsonNode value, PlanReport report) {
    this.path = path;
    this.value = value;
    this.report = report;
  }

  Setting get(String key) {
    return children.computeIfAbsent(
        key, _ -> new Setting(path.isEmpty() ? key : path + "." + key, value.path(key), report));
  }

  /** Whether the file has it, even as an empty list. */
  boolean exists() {
    return !value.isMissingNode() && !value.isNull();
  }

  boolean isSet() {
    return exists() && !(value.isContainerNode() && value.isEmpty());
  }

  Setting or(Setting other) {
    return isSet() ? this : other;
  }

  /** Empty if it is missing. */
  String text() {
    return value.asText("");
  }

  boolean flag(boolean otherwise) {
    return exists() ? value.asBoolean() : otherwise;
  }

  /** Also reads sizes, which Compose prints as strings of digits. */
  long number() {
    return value.asLong();
  }

  /** Newer versions of Compose print a file's mode as an octal string. */
  long fileMode() {
    return value.isTextual() ? Long.parseLong(text(), 8) : number();
  }

  List<Setting> items() {
    return IntStream.range(0, value.size())
        .mapToObj(
            i ->
                children.computeIfAbsent(
                    "" + i, _ -> new Setting(path + "[" + i + "]", value.path(i), report)))
        .toList();
  }

  List<String> texts() {
    return items().stream().map(Setting::text).toList();
  }

  /** The entries of a map whose keys are the user's, sorted. */
  Map<String, Setting> entries() {
    Map<String, Setting> entries = new TreeMap<>();
    value.fieldNames().forEachRemaining(key -> entries.put(key, get(key)));
    return entries;
  }

  /** Copies the value, if it is set, to a field such as {@code Limits/Pids}. */
  void copyTo(ObjectNode target, String field) {
    settled = true;
    put(target, field, value::deepCopy);
  }

  void copyNumberTo(ObjectNode target, String field) {
    put(target, field, () -> target.numberNode(number()));
  }

  void copyDurationTo(ObjectNode target, String field) {
    put(target, field, () -> target.numberNode(GoDurations.nanos(text())));
  }

  void copyCpusTo(ObjectNode target, String field) {
    put(target, field, () -> target.numberNode(Math.round(value.asDouble() * 1e9)));
  }

  private void put(ObjectNode target, String field, Supplier<JsonNode> converted) {
    if (isSet()) {
      JsonPointer pointer = JsonPointer.compile("/" + field);
      target.withObject(pointer.head()).set(pointer.last().getMatchingProperty(), converted.get());
    }
  }

  /** Accepts keys that have no effect on the application. docs/reference/COMPOSE.md lists them. */
  void ignore(String... keys) {
    for (String key : keys) {
      get(key).settled = true;
    }
  }

  /** Accepts the entries of which no key was read. */
  void ignoreUnusedEntries() {
    entries().values().forEach(entry -> entry.settled |= entry.children.isEmpty());
  }

  /** Refuses any value but these. */
  void allowOnly(String... words) {
    if (isSet() && !List.of(words).contains(text())) {
      refuse("\"%s\" is not supported, only %s".formatted(text(), String.join(", ", words)));
    }
  }

  void refuse(String why) {
    settled = true;
    report.refuse(path + ": " + why);
  }

  void warn(String text) {
    report.warn(path + ": " + text);
  }

  void refuseUnread() {
    if (settled) {
      return;
    }
    for (Map.Entry<String, JsonNode> entry : value.properties()) {
      String key = entry.getKey();
      if (children.containsKey(key)) {
        get(key).refuseUnread();
      } else if (!key.startsWith("x-") && get(key).isSet()) {
        get(key).refuse("meshd does not support this setting");
      }
    }
    if (value.isArray()) {
      items().forEach(Setting::refuseUnread);
    }
  }

  /** Quotes text for a field in which the daemon expands templates, which Compose does not have. */
  static String literal(String text) {
    return text.replace("{{", "{{\"{{\"}}");
  }
}
