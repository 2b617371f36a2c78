package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Containers;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Looks up the digest of an image in its registry and writes it into the spec, so that every node
 * runs the same image. As with Docker's client, the daemon asks the registry, and a failure is only
 * a warning.
 */
public final class ImageDigest {
  private static final Pattern DIGEST = Pattern.compile("sha256:[0-9a-f]{64}");

  private final ApiClient api;
  private final Map<String, String> headers;
  private final Consumer<String> warn;

  /**
   * @param headers the login, see {@link ServiceFlags#registryAuth}
   * @param warn takes the warning, in Docker's words
   */
  public ImageDigest(ApiClient api, Map<String, String> headers, Consumer<String> warn) {
    this.api = api;
    this.headers = headers;
    this.warn = warn;
  }

  /**
   * Adds the digest to the image that the spec names, unless it has one, and sets the platforms
   * that the image is for.
   */
  public void pin(ObjectNode spec) {
    pin(new SpecTree(spec));
  }

  void pin(SpecTree spec) {
    ObjectNode container = spec.container();
    String image = container.path("Image").asText("");
    if (image.isEmpty()) {
      return;
    }
    try {
      JsonNode distribution = api.getTree("/distribution/" + image + "/json", headers);
      String digest = distribution.path("Descriptor").path("digest").asText("");
      if (DIGEST.matcher(digest).matches()) {
        container.put("Image", image.contains("@") ? image : image + "@" + digest);
        SpecTree.put(
            spec.placement(),
            "Platforms",
            distribution.path("Platforms").valueStream().map(ImageDigest::platform).toList());
      }
    } catch (ApiFailure _) {
      warn.accept(
          """
          image %1$s could not be accessed on a registry to record
          its digest. Each node will access %1$s independently,
          possibly leading to different nodes running different
          versions of the image.
          """
              .formatted(image));
    }
  }

  /**
   * Returns the platform as a spec has it. An image for ARM says {@code arm}, a node which ARM it
   * is ({@code armv7l}), so the architecture is left out, as by Docker's client.
   */
  private static Containers.Platform platform(JsonNode image) {
    String architecture = image.path("architecture").asText("");
    return new Containers.Platform(
        architecture.equals("arm") || architecture.isEmpty() ? null : architecture,
        image.path("os").asText(""));
  }

  /** Adds {@code :latest} to an image without tag and digest, as Docker's client does. */
  public static String withTag(String image) {
    boolean plain = !image.contains("@") && image.indexOf(':', image.lastIndexOf('/') + 1) < 0;
    return plain ? image + ":latest" : image;
  }
}
