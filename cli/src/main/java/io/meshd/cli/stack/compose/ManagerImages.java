package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The images in the Engine of the manager that meshctl calls.
 *
 * @param onProjectNode whether its tags are the project's
 * @param seesNoTags whether they are those of another manager, where a deploy could run too
 * @param inspected the Engine's responses, by reference
 */
record ManagerImages(
    ExistingStack stack,
    ImageRegistries registries,
    boolean onProjectNode,
    boolean seesNoTags,
    Map<String, JsonNode> inspected) {
  ManagerImages(
      ExistingStack stack, ImageRegistries registries, boolean onProjectNode, boolean seesNoTags) {
    this(stack, registries, onProjectNode, seesNoTags, new HashMap<>());
  }

  /** A missing node if the Engine lacks the image. The Engine is asked once for each reference. */
  JsonNode inspect(String reference) {
    return inspected.computeIfAbsent(
        reference, _ -> stack.fromEngine("/images/" + reference + "/json"));
  }

  /** Forgets the Engine's responses, which a pull has outdated. */
  void onPulled() {
    inspected.clear();
  }

  boolean has(String reference) {
    return !inspect(reference).isMissingNode();
  }

  /** Whether the image, as {@link #inspect} returns it, exists and is the referenced one. */
  boolean isSame(JsonNode image, String reference) {
    return !image.isMissingNode() && image.path("Id").equals(inspect(reference).path("Id"));
  }

  /** The image that has the name on the project's node; a missing node on any other manager. */
  JsonNode tagged(ImageName name) {
    return onProjectNode && !name.hasDigest() ? inspect(name.text()) : MissingNode.getInstance();
  }

  /**
   * Pins an image of this Engine by its digest, or else by its ID. In containerd's store every
   * image has a digest, which is its ID. For an image that was never pushed, a reference with that
   * digest cannot be pulled, so the registry must confirm it, if it {@code mayAsk}.
   */
  Optional<ImageVersion> version(ImageName name, JsonNode image, boolean mayAsk) {
    if (image.isMissingNode()) {
      return Optional.empty();
    }
    String id = image.path("Id").asText();
    return Optional.of(
        new ImageVersion(
            digests(name, image).stream()
                .filter(
                    digest ->
                        !digest.endsWith(id) || (mayAsk && registries.find(digest).isPresent()))
                .findFirst()
                .orElse(id),
            true));
  }

  /** The name with each digest that the image has in the name's repository. */
  List<String> digests(ImageName name, JsonNode image) {
    return image
        .path("RepoDigests")
        .valueStream()
        .map(JsonNode::asText)
        .filter(digest -> ImageName.of(digest).repository().equals(name.repository()))
        .map(digest -> name + digest.substring(digest.indexOf('@')))
        .toList();
  }
}
