package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.api.ApiVersion;
import org.jspecify.annotations.Nullable;

/** The range of API versions that an Engine speaks, such as 1.24 and 1.41. */
public record EngineVersion(
    @JsonProperty("MinAPIVersion") String oldest, @JsonProperty("ApiVersion") String newest) {

  /**
   * Adds a version to a path: the client's or, if the Engine does not speak that, the nearest.
   *
   * @param version as the client asked, or null for none
   */
  String path(@Nullable String version, String path) {
    if (version == null) {
      return path;
    }
    String spoken = version;
    if (ApiVersion.isBefore(version, oldest)) {
      spoken = oldest;
    } else if (ApiVersion.isBefore(newest, version)) {
      spoken = newest;
    }
    return "/v" + spoken + path;
  }
}
