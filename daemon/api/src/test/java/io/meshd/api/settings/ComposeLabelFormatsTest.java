package io.meshd.api.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Pins the keys and formats that released versions have stored. */
class ComposeLabelFormatsTest {
  private static final String STORED =
      """
      {"Labels": {
        "meshd.compose.local-image": "true",
        "com.docker.stack.image": "shop:1",
        "meshd.compose.image-choice": "0",
        "meshd.compose.tag-id": "sha256:a",
        "meshd.compose.image-platforms": "linux/amd64,linux/arm64",
        "meshd.compose.life-cycle": "compose",
        "meshd.compose.kept-task": "n2,host,/a%2Cb%25=c=v1,/data=v2",
        "meshd.compose.node": "n1",
        "meshd.compose.directory": "/srv/shop",
        "meshd.compose.depends-on": "s_a,s_b",
        "meshd.compose.depends-on.started": "s_a",
        "meshd.compose.depends-on.optional": "s_b",
        "meshd.compose.depends-on.restart": "s_a",
        "meshd.compose.restart-due": "2027-01-01T00:00:00Z",
        "meshd.compose.emulated": "true",
        "meshd.stack.awaited": "s_c,s_d",
        "meshd.stack.stopped": "true",
        "meshd.compose.stopped-for": "s_job",
        "meshd.compose.start": "run"},
       "TaskTemplate": {"ContainerSpec": {"Labels": {
        "meshd.compose.keep-volumes": "true",
        "meshd.compose.plain": "true",
        "meshd.compose.container-name": "front",
        "meshd.compose.own-address": "true"}}}}
      """;

  @Test
  void writesEveryLabelAsItWasRead() throws IOException {
    JsonNode stored = Json.MAPPER.readTree(STORED);
    ComposeLabels.Values labels = ComposeLabels.of(stored);
    ObjectNode written = Json.MAPPER.createObjectNode();
    labels.addTo(written);
    assertEquals(stored.toString(), written.toString());
    assertEquals(
        new ComposeLabels.KeptTask("n2", "host", Map.of("/a,b%=c", "v1", "/data", "v2")),
        labels.keptTask);
    assertEquals("meshd.compose.image-id", ComposeLabels.IMAGE_ID);
  }

  @Test
  void addsOnlyTheLabelsThatWereSet() throws IOException {
    JsonNode spec = Json.MAPPER.readTree("{\"Labels\": {\"meshd.compose.node\": \"n1\"}}");
    ComposeLabels.add(spec, labels -> labels.stopped = true);
    assertEquals(
        "{\"Labels\":{\"meshd.compose.node\":\"n1\",\"meshd.stack.stopped\":\"true\"}}",
        spec.toString());
  }

  @Test
  void malformedPlatformsAreUnknownButNotAbsent() {
    ObjectNode spec = Json.MAPPER.createObjectNode();
    assertNull(ComposeLabels.of(spec).platforms);
    spec.withObject("/Labels").put("meshd.compose.image-platforms", "amd64");
    assertEquals(List.of(), ComposeLabels.of(spec).platforms);
  }
}
