package io.meshd.api.settings;

import io.meshd.api.Services;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The longest time that a replaced task waits for its connections to end, before it gets its stop
 * signal. The default is short, because WebSocket and gRPC servers close connections only at that
 * signal. Unlike a {@link ServiceSetting}, the label has no field in the spec: the task's node
 * reads it from the service, so a change replaces no task.
 */
public final class DrainTimeout {
  public static final String KEY = LabelKeys.PREFIX + "drain-timeout";

  private static final Duration LONGEST_DEFAULT = Duration.ofSeconds(10);

  private DrainTimeout() {}

  /** The timeout without a label: the task's grace period, but at most 10 s. */
  public static Duration byDefault(Duration grace) {
    return grace.compareTo(LONGEST_DEFAULT) < 0 ? grace : LONGEST_DEFAULT;
  }

  /** The timeout of a task with this grace period, by its service's present spec. */
  public static Duration of(Services.ServiceSpec service, Duration grace) {
    Duration labelled = labelled(service.labels());
    return labelled == null ? byDefault(grace) : labelled;
  }

  /** The label's value; null without a valid one. Of several spellings, the longest counts. */
  public static @Nullable Duration labelled(@Nullable Map<String, String> labels) {
    long nanos =
        labels == null
            ? -1
            : labels.entrySet().stream()
                .filter(label -> LabelKeys.is(label.getKey(), KEY) && label.getValue() != null)
                .mapToLong(label -> nanos(label.getValue()))
                .max()
                .orElse(-1);
    return nanos < 0 ? null : Duration.ofNanos(nanos);
  }

  private static long nanos(String text) {
    try {
      return SettingValues.duration(text);
    } catch (IllegalArgumentException _) {
      return -1; // stored by a version that accepted any label; doctor reports it
    }
  }
}
