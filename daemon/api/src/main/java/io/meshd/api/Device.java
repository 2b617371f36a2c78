package io.meshd.api;

import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A device of a container, as {@code docker run --device} names it.
 *
 * @param source a path on the node, or a name of the Container Device Interface (CDI)
 * @param target the path in the container; null for a CDI device
 * @param permissions some of r (read), w (write) and m (mknod)
 */
public record Device(String source, @Nullable String target, String permissions) {
  private static final String ALL = "rwm";
  private static final Pattern CDI = Pattern.compile("[A-Za-z][\\w.-]*/[A-Za-z][\\w.-]*=[\\w.:-]+");
  private static final Pattern PERMISSIONS = Pattern.compile("(?!.?(.).?\\1)[rwm]{1,3}");

  /**
   * Parses {@code HOST[:CONTAINER][:PERMISSIONS]} or {@code VENDOR/CLASS=NAME}.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public static Device parse(String text) {
    if (isCdiName(text)) {
      return new Device(text, null, ALL);
    }
    String[] parts = text.split(":", -1);
    boolean hasPermissions =
        parts.length > 1 && PERMISSIONS.matcher(parts[parts.length - 1]).matches();
    int paths = parts.length - (hasPermissions ? 1 : 0);
    if (paths > 2 || !isPlainPath(parts[0]) || !isPlainPath(parts[paths - 1])) {
      throw new IllegalArgumentException(
          ("invalid device \"%s\": use HOST[:CONTAINER][:rwm] with absolute paths without \".\" and"
                  + " \"..\", or a CDI name such as nvidia.com/gpu=all")
              .formatted(text));
    }
    return new Device(
        trimmed(parts[0]), trimmed(parts[paths - 1]), hasPermissions ? parts[paths] : ALL);
  }

  public static boolean isCdiName(String text) {
    return CDI.matcher(text).matches();
  }

  /**
   * Whether a path is absolute and means what it reads, so that patterns can be matched with it.
   */
  static boolean isPlainPath(String path) {
    return path.startsWith("/")
        && path.chars().noneMatch(Character::isISOControl)
        && Arrays.stream(trimmed(path.substring(1)).split("/", -1))
            .noneMatch(name -> name.isEmpty() || name.equals(".") || name.equals(".."));
  }

  /** Removes the slash after a directory's name. */
  static String trimmed(String path) {
    return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
  }
}
