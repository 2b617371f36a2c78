package io.meshd.api.settings;

import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * The services that must have a healthy task before a service starts or is updated. The label has
 * no field in the spec: the leader reads it, so a change replaces no task.
 */
public final class WaitFor {
  public static final String KEY = LabelKeys.PREFIX + "wait-for";

  private static final String ANY_STACK = "service/";
  private static final int MAX_NAMES = 64;

  private WaitFor() {}

  /**
   * @throws IllegalArgumentException with what is allowed
   */
  static List<String> parse(String text) {
    List<String> items =
        SettingValues.items(SettingValues.trim(text).toLowerCase(Locale.ROOT), "/");
    if (items.size() > MAX_NAMES
        || !items.stream().allMatch(item -> item.matches("(service/)?[a-z0-9][a-z0-9_-]{0,62}"))) {
      throw new IllegalArgumentException(
          "use up to " + MAX_NAMES + " names of services, as in db, cache, service/other_db");
    }
    return items;
  }

  /** The full names in lower case; empty without a valid label. */
  public static List<String> of(Services.ServiceSpec service) {
    Map<String, String> labels = Objects.requireNonNullElse(service.labels(), Map.of());
    String stack = labels.get(SpecOutline.STACK_LABEL);
    String prefix = stack == null ? "" : stack.toLowerCase(Locale.ROOT) + "_";
    try {
      return labels.entrySet().stream()
          .filter(label -> LabelKeys.is(label.getKey(), KEY) && label.getValue() != null)
          .flatMap(label -> parse(label.getValue()).stream())
          .map(
              item ->
                  item.startsWith(ANY_STACK) ? item.substring(ANY_STACK.length()) : prefix + item)
          .distinct()
          .toList();
    } catch (IllegalArgumentException _) {
      return List.of(); // stored by a version that accepted any label; doctor reports it
    }
  }
}
