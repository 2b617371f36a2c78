package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * meshctl prints exactly what the stock docker CLI 28.2.2 printed for the same answers of the API:
 * standard output, standard error and exit code. Only the commands that it advises differ.
 */
@Tag("newest-clients")
final class DockerComparisonTest {
  /** Commands whose output changed in client 29. meshctl keeps its released output. */
  private static final List<String> CHANGED_IN_29 =
      List.of(
          // It fails on the gateway with a prefix length that Engine 20.10 reported.
          "netls: ",
          // It shows networks by ID.
          "inspect --pretty myredis",
          "inspect --pretty web.10",
          // Other words for errors.
          "service inspect nope",
          "{{.Foo.Bar}}",
          "self -f {{.Id}}",
          // Other Go types.
          "{{.IPAM.Config}}",
          "{{json .}} net9");

  @FunctionalInterface
  private interface Comparison {
    void run(JsonNode expected, List<String> words) throws IOException, InterruptedException;
  }

  @TestFactory
  Stream<DynamicTest> printsWhatDockerPrints() throws IOException {
    return eachCommand(List.of(), DockerComparisonTest::compare);
  }

  private static Stream<DynamicTest> eachCommand(List<String> except, Comparison comparison)
      throws IOException {
    List<DynamicTest> tests = new ArrayList<>();
    try (InputStream in = RecordedDaemon.resource("/docker-28.2.2.json")) {
      for (JsonNode expected : Json.MAPPER.readTree(in)) {
        List<String> words = new ArrayList<>();
        expected.path("command").forEach(word -> words.add(word.asText()));
        String name = expected.path("recorded").asText() + ": " + String.join(" ", words);
        if (except.stream().noneMatch(name::contains)) {
          tests.add(DynamicTest.dynamicTest(name, () -> comparison.run(expected, words)));
        }
      }
    }
    return tests.stream();
  }

  private static void compare(JsonNode expected, List<String> words) throws IOException {
    try (RecordedDaemon daemon = RecordedDaemon.of(expected.path("recorded").asText())) {
      Run run = Run.of(daemon.host(), words.toArray(String[]::new));
      assertEquals(expected.path("out").asText(), run.out());
      assertEquals(
          expected.path("err").asText().replace("\"docker swarm ", "\"meshctl swarm "), run.err());
      assertEquals(expected.path("code").asInt(), run.code());
    }
  }

  @TestFactory
  @Tag("long")
  @EnabledIfSystemProperty(named = "meshd.long", matches = "true")
  Stream<DynamicTest> newestClientPrintsTheSame(@TempDir Path directory) throws IOException {
    return eachCommand(
        CHANGED_IN_29,
        (expected, words) -> {
          try (RecordedDaemon daemon = RecordedDaemon.of(expected.path("recorded").asText())) {
            assertEquals(
                new Run(
                    expected.path("out").asText().replace("meshctl ", "docker "),
                    expected.path("err").asText().replace("meshctl ", "docker "),
                    expected.path("code").asInt()),
                NewestClient.run(daemon, directory, words));
          }
        });
  }
}
