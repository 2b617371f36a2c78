package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.ComposeLabels;

/**
 * A version of an image. Nodes pull a tag again for every task, so a spec names the digest, or the
 * ID of an image that came from no registry.
 *
 * @param reference a name with a digest, an ID, or a bare tag if the version is unknown
 * @param local whether it was taken from the node, so that other nodes may be unable to pull it
 */
record ImageVersion(String reference, boolean local) {
  static ImageVersion of(JsonNode spec) {
    return new ImageVersion(
        spec.at("/TaskTemplate/ContainerSpec/Image").asText(), ComposeLabels.of(spec).localImage);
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
