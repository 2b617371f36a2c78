package io.meshd.cli.http;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.Swarm;
import io.meshd.api.Tasks;
import java.io.IOException;
import java.io.InputStream;
import java.lang.annotation.Annotation;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RecordReaderTest {
  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @CsvSource({
    "svcls, /services",
    "svcps, /tasks",
    "nodels, /nodes",
    "nodels, /info",
    "netls, /networks",
    "jt, /swarm"
  })
  void readsRecordedAnswersAsTheMapperDoes(String file, String path) throws IOException {
    Class<?> type =
        switch (path) {
          case "/services" -> Services.Service[].class;
          case "/tasks" -> Tasks.Task[].class;
          case "/nodes" -> Nodes.Node[].class;
          case "/networks" -> Networks.Network[].class;
          case "/info" -> Swarm.SystemInfo.class;
          default -> Swarm.SwarmInspect.class;
        };
    try (InputStream in = getClass().getResourceAsStream("/recorded/" + file + ".json")) {
      for (JsonNode recorded : Json.MAPPER.readTree(in)) {
        if (recorded.path("request").asText().matches("GET " + path + "(\\?.*)?")) {
          byte[] answer = bytes(recorded.path("answer").asText());
          Object read = RecordReader.read(answer, type);
          assertNotNull(read);
          assertArrayEquals(
              new Object[] {Json.MAPPER.readValue(answer, type)}, new Object[] {read});
          assertArrayEquals(
              new Object[] {read},
              new Object[] {RecordReader.read(Json.MAPPER.readTree(answer).traverse(), type)});
          return;
        }
      }
    }
    throw new AssertionError("no answer to " + path + " in " + file);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "[]",
        "{\"ID\": 7}",
        "{\"Warnings\": \"one\"}",
        "{\"ID\": \"a\"} more",
        "{\"ID\": \"a\"} {}",
        "{ID: 'a'}",
        "{\"ID\": \"a\""
      })
  void leavesWhatIsNoSuchRecordToTheMapper(String answer) {
    assertNull(RecordReader.read(bytes(answer), Services.CreateResponse.class));
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.0", "1e3", "\"1\"", "9223372036854775808"})
  void leavesWhatIsNoLongToTheMapper(String delay) {
    assertNull(RecordReader.read(bytes("{\"Delay\": " + delay + "}"), Services.UpdateConfig.class));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "0.0", "0.25", "1e-3", "null"})
  void readsFractionsAsTheMapperDoes(String ratio) throws IOException {
    byte[] config = bytes("{\"Delay\": 5, \"MaxFailureRatio\": " + ratio + "}");
    Services.UpdateConfig read = RecordReader.read(config, Services.UpdateConfig.class);
    assertNotNull(read);
    assertEquals(Json.MAPPER.readValue(config, Services.UpdateConfig.class), read);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "[]",
        "{\"a\": {\"b\": [1, 3000000000, 0.0, 1.5, true, false, null, \"\", \"ä\"]}, \"c\": {}}",
        "[-0, -2147483649, 9223372036854775807, 1E2, \"\\u00e4\\n\\ud83d\\ude00\"]",
        "{\"a\": 1, \"b\": 2, \"a\": 3}"
      })
  void readsTreesAsTheMapperDoes(String tree) throws IOException {
    JsonNode read = RecordReader.read(bytes(tree), JsonNode.class);
    assertEquals(Json.MAPPER.readTree(bytes(tree)), read);
    assertEquals(Json.MAPPER.readTree(bytes(tree)).toString(), String.valueOf(read));
  }

  /** The reader finds components by their own names, and heeds no other annotation of Jackson. */
  @Test
  void noRecordNeedsMoreThanTheReaderKnows() {
    List<Class<?>> records =
        new ClassFileImporter()
            .importPackages("io.meshd.api", "io.meshd.cli").stream()
                .filter(JavaClass::isRecord)
                .<Class<?>>map(JavaClass::reflect)
                .toList();
    assertTrue(records.contains(Services.Service.class));
    for (Class<?> type : records) {
      for (RecordComponent component : type.getRecordComponents()) {
        for (Annotation annotation : component.getAccessor().getAnnotations()) {
          if (annotation instanceof JsonProperty property) {
            assertNoOtherComponentIsNamed(property.value(), component);
          } else if (!(annotation instanceof JsonInclude)) {
            assertFalse(
                annotation.annotationType().getName().startsWith("com.fasterxml."),
                annotation + " in " + type);
          }
        }
      }
    }
  }

  private static void assertNoOtherComponentIsNamed(String name, RecordComponent component) {
    for (RecordComponent other : component.getDeclaringRecord().getRecordComponents()) {
      assertTrue(
          other.getName().equals(component.getName()) || !other.getName().equalsIgnoreCase(name),
          name + " in " + component.getDeclaringRecord());
    }
  }

  @Test
  void readsComponentWhoseJsonNameIsAnother() {
    Swarm.UnlockKey read =
        RecordReader.read(bytes("{\"New\": [1], \"UnlockKey\": \"k\"}"), Swarm.UnlockKey.class);
    assertEquals(new Swarm.UnlockKey("k"), read);
  }

  @Test
  void leavesLargeNumbersOfTreesToTheMapper() {
    assertNull(RecordReader.read(bytes("[12345678901234567890]"), JsonNode.class));
  }
}
