package io.meshd.daemon.http;

import io.meshd.api.ApiVersion;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The range of API versions that are served, for example 1.24 to 1.47. */
record ApiVersions(String oldest, String newest) {

  private static final Pattern PREFIX = Pattern.compile("/v([0-9]+(?:\\.[0-9]+)*+)(/.*)");

  /** A request's path without its version, and that version or null. */
  record Target(String path, @Nullable String version) {}

  /** Whether the path has a version before 1.24, whose clients print an error's body as it is. */
  static boolean expectsPlainErrors(String path) {
    Matcher matcher = PREFIX.matcher(path);
    return matcher.matches() && ApiVersion.isBefore(matcher.group(1), "1.24");
  }

  /**
   * Splits {@code /vX.Y} from the path.
   *
   * @throws ApiException 400 in Docker's words for a version that is not served
   */
  Target split(String path) {
    Matcher matcher = PREFIX.matcher(path);
    if (!matcher.matches()) {
      return new Target(path, null);
    }
    String version = matcher.group(1);
    if (ApiVersion.isBefore(version, oldest)) {
      throw new ApiException(
          400,
          "client version %s is too old. Minimum supported API version is %s, please upgrade your client to a newer version"
              .formatted(version, oldest));
    }
    if (ApiVersion.isBefore(newest, version)) {
      throw new ApiException(
          400,
          "client version %s is too new. Maximum supported API version is %s"
              .formatted(version, newest));
    }
    return new Target(matcher.group(2), version);
  }
}
