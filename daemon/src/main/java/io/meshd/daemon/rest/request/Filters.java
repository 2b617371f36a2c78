package io.meshd.daemon.rest.request;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The {@code filters} parameter: {@code {"name":{"web":true}}} or, from old clients, {@code
 * {"name":["web"]}}. Values of one key are alternatives, keys must all hold.
 */
public final class Filters {
  private final Map<String, List<String>> values;

  /** By key; compiled once for all objects of a request. */
  private final Map<String, NamePattern> patterns = new HashMap<>();

  Filters(Map<String, List<String>> values) {
    this.values = values;
  }

  public Map<String, List<String>> values() {
    return values;
  }

  /** Refuses another shape, and keys that are not allowed, with 400. */
  public static Filters of(Exchange exchange, Set<String> allowed) {
    String text = exchange.query("filters");
    Map<String, List<String>> values = new HashMap<>();
    if (text == null || text.isEmpty()) {
      return new Filters(values);
    }
    JsonNode tree = parse(text);
    for (Map.Entry<String, JsonNode> filter : tree.properties()) {
      if (!allowed.contains(filter.getKey())) {
        throw new ApiException(400, "invalid filter '" + filter.getKey() + "'");
      }
      values.put(filter.getKey(), alternatives(filter.getValue()));
    }
    return new Filters(values);
  }

  private static JsonNode parse(String text) {
    try {
      JsonNode tree = Json.MAPPER.readTree(text);
      if (tree.isObject()) {
        return tree;
      }
    } catch (JsonProcessingException _) {
      // refused below
    }
    throw new ApiException(400, "invalid filters: must be a JSON object of name to values");
  }

  private static List<String> alternatives(JsonNode node) {
    List<String> result = new ArrayList<>();
    if (node.isObject()) {
      node.fieldNames().forEachRemaining(result::add);
    } else if (node.isArray()) {
      node.forEach(value -> result.add(value.asText()));
    } else {
      throw new ApiException(400, "invalid filters: must be a JSON object of name to values");
    }
    return result;
  }

  public List<String> get(String key) {
    return values.getOrDefault(key, List.of());
  }

  /** Whether one of the filter's values passes; true without such a filter. */
  public boolean any(String key, Predicate<String> test) {
    List<String> alternatives = get(key);
    return alternatives.isEmpty() || alternatives.stream().anyMatch(test);
  }

  /** Matches names and IDs of containers and networks; values are regular expressions. */
  public boolean found(String key, String text) {
    return get(key).isEmpty()
        || patterns.computeIfAbsent(key, _ -> new NamePattern(get(key))).isFoundIn(text);
  }

  /**
   * The values of a filter by one of Swarm's enumerations, in lower case. Empty values are ignored
   * (moby daemon/cluster/filters.go).
   *
   * @param known in lower case
   * @throws ApiException 400 in Docker's words
   */
  public Set<String> words(String key, List<String> known) {
    Set<String> words = new HashSet<>();
    for (String value : get(key)) {
      String word = value.toLowerCase(Locale.ROOT);
      if (!word.isEmpty() && !known.contains(word)) {
        throw new ApiException(400, "Invalid %s filter: '%s'".formatted(key, value));
      }
      words.add(word);
    }
    words.remove("");
    return words;
  }

  /**
   * Matches labels of services, tasks and nodes like {@link #labels}, but {@code k=} matches any
   * value (swarmkit manager/controlapi/common.go, filterMatchLabels).
   */
  public boolean swarmLabels(String key, @Nullable Map<String, String> labels) {
    Map<String, String> present = labels == null ? Map.of() : labels;
    return get(key).stream()
        .map(label -> label.split("=", 2))
        .allMatch(
            pair ->
                present.containsKey(pair[0])
                    && (pair.length == 1
                        || pair[1].isEmpty()
                        || pair[1].equals(present.get(pair[0]))));
  }

  /**
   * Matches labels by {@code k} or {@code k=v}, all of them (moby api/types/filters, MatchKVList).
   */
  public boolean labels(String key, @Nullable Map<String, String> labels) {
    Map<String, String> present = labels == null ? Map.of() : labels;
    return get(key).stream()
        .allMatch(
            label -> {
              int equals = label.indexOf('=');
              return equals < 0
                  ? present.containsKey(label)
                  : label.substring(equals + 1).equals(present.get(label.substring(0, equals)));
            });
  }

  /**
   * The value of a boolean filter, or null without it.
   *
   * @throws ApiException 400 in Docker's words
   */
  public @Nullable Boolean flag(String key) {
    List<String> alternatives = get(key);
    if (alternatives.isEmpty()) {
      return null;
    }
    return switch (alternatives.getFirst()) {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default ->
          throw new ApiException(
              400, "invalid filter '%s=%s'".formatted(key, alternatives.getFirst()));
    };
  }
}
