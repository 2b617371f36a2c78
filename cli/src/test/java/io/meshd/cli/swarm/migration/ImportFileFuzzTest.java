package io.meshd.cli.swarm.migration;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The file of {@code swarm import}, and the plan that is made from it. */
class ImportFileFuzzTest {
  private static final Path FILE = Path.of("saved-swarm-1.json");

  /** The saved swarm with one object of each kind at a time, because small inputs fuzz better. */
  static Stream<byte[]> seeds() throws IOException {
    JsonNode saved;
    try (InputStream in = ImportFileFuzzTest.class.getResourceAsStream("/" + FILE)) {
      saved = Json.MAPPER.readTree(Objects.requireNonNull(in));
    }
    List<byte[]> seeds = new ArrayList<>();
    for (Map.Entry<String, JsonNode> list : saved.properties()) {
      for (int i = 0; list.getValue().has(i); i++) {
        seeds.add(
            Json.bytes(
                new TreeMap<>(
                    Map.of(
                        "Format",
                        1,
                        "Swarm",
                        Map.of(),
                        list.getKey(),
                        List.of(list.getValue().get(i))))));
      }
    }
    seeds.add(Json.bytes(saved));
    seeds.add(Json.bytes(Map.of("Format", 1, "Swarm", Map.of(), "Configs", List.of(Map.of()))));
    return seeds.stream();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void plansOrRefuses(byte[] input) {
    try {
      ImportFile file = ImportFile.parse(FILE, input);
      assertArrayEquals(file.bytes(), ImportFile.parse(FILE, file.bytes()).bytes());
      assertNotNull(new ImportPlan(file, ClusterObjects.ofNewSwarm(file)).steps());
    } catch (Failure refused) {
      assertNotNull(refused.getMessage());
    }
  }
}
