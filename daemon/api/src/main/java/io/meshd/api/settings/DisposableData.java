package io.meshd.api.settings;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The label which says that a service can do without what it has written, as a cache can. Its tasks
 * are then placed as in Swarm. The leader reads it, so a change replaces no task.
 */
public final class DisposableData {
  public static final String KEY = LabelKeys.PREFIX + "disposable-data";

  private DisposableData() {}

  public static boolean isSet(@Nullable Map<String, String> labels) {
    return labels != null
        && labels.entrySet().stream()
            .anyMatch(
                label ->
                    LabelKeys.is(label.getKey(), KEY)
                        && SettingValues.TRUE.contains(
                            LabelKeys.canonical(String.valueOf(label.getValue()))));
  }
}
