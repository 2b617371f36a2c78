package io.meshd.cli.stack;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DryRuns;
import io.meshd.api.Json;
import io.meshd.api.settings.ComposeLabels;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/**
 * Identifies what a deploy sends, so that the leader recognizes a repetition. It leaves out the
 * fields that depend on the services as they run, because an earlier attempt has changed those.
 * That attempt has also pulled the images, and a service may be tied to a node that has its image.
 */
final class ReleaseDigest {
  private ReleaseDigest() {}

  /** {@code specs}: with the IDs of their secrets and configs, which stand for the contents. */
  static String of(Collection<JsonNode> specs) {
    Map<String, JsonNode> byName = new TreeMap<>();
    for (JsonNode sent : specs) {
      ObjectNode spec = sent.deepCopy();
      spec.withObject("/Labels").remove(ComposeLabels.OUTSIDE_RELEASES);
      spec.withObject("/Labels").remove(ComposeLabels.IMAGE_ORIGIN);
      String tie = ComposeLabels.tieTo(ComposeLabels.of(spec).node);
      spec.withArray("/TaskTemplate/Placement/Constraints")
          .removeIf(constraint -> constraint.asText().equals(tie));
      spec.withObject("/TaskTemplate").remove("ForceUpdate");
      spec.withObject("/TaskTemplate/Placement").remove("Platforms");
      spec.withObject("/TaskTemplate/ContainerSpec/Labels").remove(ComposeLabels.KEEP_VOLUMES);
      byName.put(spec.path("Name").asText(), spec);
    }
    try {
      return DryRuns.digest(
          Json.MAPPER
              .writer()
              .with(JsonNodeFeature.WRITE_PROPERTIES_SORTED)
              .writeValueAsBytes(byName));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }
}
