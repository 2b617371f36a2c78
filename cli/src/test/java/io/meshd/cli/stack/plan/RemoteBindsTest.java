package io.meshd.cli.stack.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.meshd.api.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RemoteBindsTest {
  private static JsonNode spec(String source, boolean readOnly) {
    ObjectNode spec = Json.MAPPER.createObjectNode().put("Name", "s_db");
    spec.withArray("/TaskTemplate/ContainerSpec/Mounts")
        .addObject()
        .put("Type", "bind")
        .put("Source", source)
        .put("Target", "/data")
        .put("ReadOnly", readOnly);
    return spec;
  }

  /** The deployed service mounts /srv/old, and the file's {@code volume} resolves to the source. */
  private static String errors(boolean readOnly, String volume, String source) throws IOException {
    ObjectNode service = Json.MAPPER.createObjectNode();
    service.set("Spec", spec("/srv/old", readOnly));
    JsonNode file = new YAMLMapper().readTree("services: {db: {volumes: [" + volume + "]}}");
    return String.join(
        "\n",
        new RemoteBinds(List.of(service), () -> Stream.of(file)).errors(spec(source, readOnly)));
  }

  @Test
  void deployedSourceMayBeWrittenInAnyWay() throws IOException {
    assertEquals("", errors(false, "'../old:/data'", "/srv/old"));
    assertEquals("", errors(false, "'${DATA_DIR}:/data'", "/srv/old/"));
  }

  @Test
  void writableSourceIsNotReplacedEvenByALiteralOne() throws IOException {
    assertTrue(errors(false, "'/srv/new:/data'", "/srv/new").contains("would replace"));
  }

  @Test
  void newSourceMustBeLiteral() throws IOException {
    assertEquals("", errors(true, "'/srv/new/:/data:ro'", "/srv/new"));
    assertEquals("", errors(true, "{source: /srv/new, target: /data}", "/srv/new"));
    assertEquals("", errors(true, "'/srv/new:${TARGET}'", "/srv/new"));
    String here = Path.of("data").toAbsolutePath().toString();
    assertTrue(errors(true, "'" + here + ":/data'", here).contains("is a new"));
    assertTrue(errors(true, "{source: ../data, target: /data}", "/data").contains("is a new"));
  }
}
