package io.meshd.daemon.rest.system;

import com.fasterxml.jackson.databind.JsonNode;

/**
 * The Docker version in {@code /version} and {@code /info}, which scripts compare with the one that
 * they need. Meshd's own version is in {@code Components} and {@code MeshdVersion}.
 */
public final class DockerVersion {
  /** An Engine whose newest API is {@link io.meshd.api.Paths#API_VERSION}. */
  public static final String WITHOUT_ENGINE = "29.7.0";

  private DockerVersion() {}

  /**
   * @param engines the Engine's response, or an object without the field
   * @param field the name of the field with the version
   */
  static String of(JsonNode engines, String field) {
    String version = engines.path(field).asText();
    return version.isEmpty() ? WITHOUT_ENGINE : version;
  }
}
