package io.meshd.api.settings;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The label that limits which nodes may hold a service's floating addresses. Unlike a {@link
 * ServiceSetting} it has no field in the spec: every node reads the label itself.
 */
public final class FloatingConstraints {
  public static final String KEY = LabelKeys.PREFIX + "floating-constraints";

  private FloatingConstraints() {}

  /** The constraints in a service's labels, unchecked. The list may have YAML's brackets. */
  public static List<String> of(@Nullable Map<String, String> labels) {
    if (labels == null) {
      return List.of();
    }
    return labels.entrySet().stream()
        .filter(label -> LabelKeys.is(label.getKey(), KEY))
        .map(label -> label.getValue() == null ? "" : SettingValues.trim(label.getValue()))
        .flatMap(text -> Arrays.stream(text.replaceFirst("^\\[(.*)\\]$", "$1").split(",", -1)))
        .map(SettingValues::trim)
        .toList();
  }
}
