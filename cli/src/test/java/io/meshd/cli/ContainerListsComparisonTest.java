package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code service create} and {@code service update} change the lists of a container as the stock
 * docker CLI 28.2.2 did with the same flags, or print its error. {@code bind-create-src} is from
 * client 29.
 */
@Tag("newest-clients")
final class ContainerListsComparisonTest {
  /** Also checks that the newest client still does what was recorded. */
  private static final boolean LONG = Boolean.getBoolean("meshd.long");

  /**
   * Where client 29 differs: it refuses more spellings of a mount and has other words for that, and
   * an update sorts DNS servers by address, not as text.
   */
  private static final Pattern CHANGED_IN_29 =
      Pattern.compile(
          "--mount-add ($|type=,|type=tmpfs, )|bind-nonrecursive|ro=T|--dns-(search-|option-)?add");

  @TempDir Path directory;

  private static JsonNode recorded() throws IOException {
    try (InputStream in = RecordedDaemon.resource("/container-lists-28.2.2.json")) {
      return Json.MAPPER.readTree(in);
    }
  }

  @TestFactory
  Stream<DynamicTest> createSendsWhatDockerSends() throws IOException {
    List<DynamicTest> tests = new ArrayList<>();
    for (JsonNode expected : recorded().path("creates")) {
      List<String> line = line(expected, "create", "--no-resolve-image");
      line.add("busybox");
      JsonNode container = expected.path("container");
      ObjectNode wanted = container.isObject() ? container.deepCopy() : null;
      if (wanted != null) {
        wanted.put("Image", "busybox:latest");
      }
      tests.add(test(expected, line, wanted));
    }
    return tests.stream();
  }

  /** Fields that the recorded update did not change are sent as they were. */
  @TestFactory
  Stream<DynamicTest> updateChangesWhatDockerChanges() throws IOException {
    List<DynamicTest> tests = new ArrayList<>();
    for (JsonNode expected : recorded().path("updates")) {
      List<String> line = line(expected, "update");
      line.add("web");
      ObjectNode wanted = null;
      if (expected.path("changed") instanceof ObjectNode changed) {
        wanted = container(recorded().path("service").path("Spec")).deepCopy();
        wanted.setAll(changed);
      }
      tests.add(test(expected, line, wanted));
    }
    return tests.stream();
  }

  private static List<String> line(JsonNode expected, String... words) {
    List<String> line = new ArrayList<>(List.of("service"));
    line.addAll(List.of(words));
    line.add("-d");
    expected.path("flags").forEach(flag -> line.add(flag.asText()));
    return line;
  }

  private DynamicTest test(JsonNode expected, List<String> line, @Nullable ObjectNode wanted) {
    return DynamicTest.dynamicTest(
        String.join(" ", line),
        () -> {
          compare(expected, line, wanted, false);
          if (LONG && !CHANGED_IN_29.matcher(flags(expected)).find()) {
            compare(expected, line, wanted, true);
          }
        });
  }

  private static String flags(JsonNode expected) {
    return String.join(" ", expected.path("flags").valueStream().map(JsonNode::asText).toList());
  }

  /** Compares one line; {@code wanted} is the container's spec, null if the line is refused. */
  private void compare(
      JsonNode expected, List<String> line, @Nullable ObjectNode wanted, boolean newestClient)
      throws IOException, InterruptedException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET /services/web", 200, recorded().path("service").toString());
      daemon.answer("POST /services/s1/update", 200, "{}");
      daemon.answer("POST /services/create", 201, "{\"ID\":\"s1\"}");
      Run run =
          newestClient
              ? NewestClient.run(daemon, directory, line)
              : Run.of(daemon.host(), line.toArray(String[]::new));
      assertEquals(expected.path("err").asText(""), run.err().lines().findFirst().orElse(""));
      assertEquals(expected.path("code").asInt(), run.code());
      // Exit code 125 means an invalid value, which is reported before any request.
      assertTrue(run.code() != 125 || newestClient || daemon.requests().isEmpty());
      List<RecordedDaemon.Request> sent =
          daemon.requests().stream().filter(r -> r.method().equals("POST")).toList();
      assertEquals(wanted == null ? 0 : 1, sent.size());
      for (RecordedDaemon.Request request : sent) {
        assertEquals(
            withoutEmptyFields(Objects.requireNonNull(wanted)),
            withoutEmptyFields(container(Json.MAPPER.readTree(request.body()))));
      }
    }
  }

  private static JsonNode container(JsonNode spec) {
    return spec.path("TaskTemplate").path("ContainerSpec");
  }

  /** Removes fields that ask for empty: Go omits them, or writes them as empty objects. */
  private static JsonNode withoutEmptyFields(JsonNode value) {
    for (Iterator<JsonNode> parts = value.elements(); parts.hasNext(); ) {
      JsonNode part = withoutEmptyFields(parts.next());
      boolean empty =
          part.isNull()
              || (part.isBoolean() && !part.booleanValue())
              || (part.isContainerNode() && part.isEmpty());
      if (empty && value.isObject()) {
        parts.remove();
      }
    }
    return value;
  }
}
