package io.meshd.api.settings;

import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The services that must have a healthy task before a service starts or is updated. The label has
 * no field in the spec: the leader reads it, so a change replaces no task.
 */
public final class WaitFor {
  public static final String KEY = LabelKeys.PREFIX + "wait-for";

  private static final String ANY_STACK = "service/";
  private static final int MAX_NAMES = 64;
  private static final Pattern NAME = Pattern.compile("(service/)?[a-z0-9][a-z0-9_-]{0,62}");

  private WaitFor() {}

  /**
   * @throws IllegalArgumentException with what is allowed
   */
  static List<String> parse(String text) {
    List<String> items =
        SettingValues.items(SettingValues.trim(text).toLowerCase(Locale.ROOT), "/");
    if (items.size() > MAX_NAMES || !items.stream().allMatch(NAME.asMatchPredicate())) {
      throw new IllegalArgumentException(
          "use up to " + MAX_NAMES + " names of services, as in db, cache, service/other_db");
    }
    return items;
  }

  /**
   * A label's value without the items that mean these services, by their full names in lower case.
   */
  public static String without(String value, String stack, Set<String> services) {
    return parse(value).stream()
        .filter(item -> !services.contains(fullName(item, stack)))
        .collect(Collectors.joining(", "));
  }

  private static String fullName(String item, @Nullable String stack) {
    if (item.startsWith(ANY_STACK)) {
      return item.substring(ANY_STACK.length());
    }
    return stack == null ? item : stack.toLowerCase(Locale.ROOT) + "_" + item;
  }

  /** The full names in lower case; empty without a valid label. */
  public static List<String> of(Services.ServiceSpec service) {
    return of(Objects.requireNonNullElse(service.labels(), Map.of()));
  }

  /** The same for a service's labels. */
  public static List<String> of(Map<String, String> labels) {
    String stack = labels.get(SpecOutline.STACK_LABEL);

    try {
      return labels.entrySet().stream()
          .filter(label -> LabelKeys.is(label.getKey(), KEY) && label.getValue() != null)
          .flatMap(label -> parse(label.getValue()).stream())
          .map(item -> fullName(item, stack))
          .distinct()
          .toList();
    } catch (IllegalArgumentException _) {
      return List.of(); // stored by a version that accepted any label; doctor reports it
    }
  }
}
