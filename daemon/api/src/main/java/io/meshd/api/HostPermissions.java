package io.meshd.api;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a node's meshd.yaml lets container tasks have of the host. The node enforces it, and
 * announces it in its engine labels for the scheduler.
 *
 * @param devices paths and CDI names, in which {@code *} stands for any characters but a slash. A
 *     directory includes everything below it
 */
public record HostPermissions(List<String> devices, boolean privileged) {
  public static final HostPermissions NONE = new HostPermissions(List.of(), false);

  /** The key of {@link #devices} in meshd.yaml. */
  public static final String DEVICES_KEY = "allow-devices";

  /** The key of {@link #privileged} in meshd.yaml. */
  public static final String PRIVILEGED_KEY = "allow-privileged";

  private static final String LABEL = "meshd.";

  /** Whether the text can be one of {@link #devices}. */
  public static boolean isPattern(String text) {
    return Device.isCdiName(text.replace('*', 'x'))
        || (Device.isPlainPath(text) && !text.contains(":"));
  }

  /** Reads a node's engine labels. */
  public static HostPermissions of(@Nullable Map<String, String> labels) {
    if (labels == null) {
      return NONE;
    }
    String devices = labels.get(LABEL + DEVICES_KEY);
    return new HostPermissions(
        devices == null ? List.of() : List.of(devices.split(",", -1)),
        "true".equals(labels.get(LABEL + PRIVILEGED_KEY)));
  }

  /** The engine labels that announce these permissions; none for {@link #NONE}. */
  public Map<String, String> labels() {
    Map<String, String> labels = new TreeMap<>();
    if (!devices.isEmpty()) {
      labels.put(LABEL + DEVICES_KEY, String.join(",", devices));
    }
    if (privileged) {
      labels.put(LABEL + PRIVILEGED_KEY, "true");
    }
    return labels;
  }

  /** {@code source}: of a {@link Device}. Compares names only, and follows no symbolic link. */
  public boolean allows(String source) {
    String[] names = source.split("/", -1);
    return devices.stream()
        .map(pattern -> Device.trimmed(pattern).split("/", -1))
        .anyMatch(
            pattern ->
                pattern.length <= names.length
                    && IntStream.range(0, pattern.length)
                        .allMatch(i -> matches(pattern[i], names[i])));
  }

  /** Does not backtrack, because the leader matches the patterns that workers announce. */
  private static boolean matches(String pattern, String name) {
    String[] parts = pattern.split("\\*", -1);
    if (parts.length == 1 || !name.startsWith(parts[0])) {
      return name.equals(pattern);
    }
    int at = parts[0].length();
    for (int i = 1; i < parts.length - 1; i++) {
      at = name.indexOf(parts[i], at);
      if (at < 0) {
        return false;
      }
      at += parts[i].length();
    }
    return name.substring(at).endsWith(parts[parts.length - 1]);
  }
}
