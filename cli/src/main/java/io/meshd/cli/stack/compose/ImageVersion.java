package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * A version of an image. Nodes pull a tag again for every task, so a spec names the digest, or the
 * ID of an image that came from no registry.
 *
 * @param reference a name with a digest, an ID, or a bare tag if the version is unknown
 * @param local whether it was taken from the node, so that other nodes may be unable to pull it
 */
record ImageVersion(String reference, boolean local) {
  private static final String LOCAL_LABEL = "meshd.compose.local-image";

  static ImageVersion of(JsonNode spec) {
    return new ImageVersion(
        spec.at("/TaskTemplate/ContainerSpec/Image").asText(),
        spec.path("Labels").has(LOCAL_LABEL));
  }

  void writeTo(ObjectNode spec) {
    spec.withObject("/TaskTemplate/ContainerSpec").put("Image", reference);
    if (local) {
      spec.withObject("/Labels").put(LOCAL_LABEL, "true");
    }
  }

  boolean isId() {
    return reference.startsWith("sha256:");
  }

  boolean hasDigest() {
    return reference.contains("@");
  }

  boolean isPinned() {
    return isId() || hasDigest();
  }
}
