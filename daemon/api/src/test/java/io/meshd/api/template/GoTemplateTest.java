package io.meshd.api.template;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GoTemplateTest {
  private record Endpoint(String type, Map<String, Object> fields) implements GoValues.Struct {}

  /** Only Go's own functions; a missing key has no value. */
  private static final class PlainDialect implements TemplateDialect {
    @Override
    public Set<String> functions() {
      return Set.of();
    }

    @Override
    public @Nullable Object call(String function, FunctionArguments arguments) {
      return GoFunctions.call(function, arguments);
    }

    @Override
    public @Nullable Object field(@Nullable Object of, List<String> path) {
      Object value = of;
      for (String name : path) {
        Object fields = value instanceof GoValues.Struct struct ? struct.fields() : value;
        value = fields instanceof Map<?, ?> map ? map.get(name) : null;
      }
      return value;
    }
  }

  private static String execute(String template, @Nullable Object data) {
    StringBuilder out = new StringBuilder();
    new GoTemplate(template, new PlainDialect()).execute(data, new PlainDialect(), out);
    return out.toString();
  }

  private static String outcome(String template, Object data) {
    try {
      return "output: " + execute(template, data);
    } catch (TemplateException e) {
      return "error: " + e.getMessage();
    }
  }

  /** To add a case, append its template to the file and run src/test/record-templates on it. */
  @Test
  void matchesOutputsAndErrorsRecordedFromGo() throws IOException {
    List<String> lines;
    try (InputStream in = GoTemplateTest.class.getResourceAsStream("/go-templates.jsonl")) {
      lines = new String(Objects.requireNonNull(in).readAllBytes(), UTF_8).lines().toList();
    }
    ObjectMapper json = new ObjectMapper();
    Map<String, Object> docker = new LinkedHashMap<>();
    docker.put("Host", "h");
    docker.put("SkipTLSVerify", true);
    Object d = json.convertValue(json.readTree(lines.getFirst()).get("data"), Object.class);
    Object endpoints = Map.of("d", d, "docker", new Endpoint("context.EndpointMetaBase", docker));
    Object data = Map.of("Name", "web", "Endpoints", endpoints);

    List<Executable> cases = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      JsonNode recorded = json.readTree(line);
      String template = recorded.get("template").asText();
      String key = recorded.has("error") ? "error" : "output";
      String expected = key + ": " + recorded.get(key).asText();
      cases.add(() -> assertEquals(expected, outcome(template, data), template));
    }
    assertTrue(cases.size() > 200, "the recording is incomplete");
    assertAll(cases);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "{{.my-label}}; x",
        "{{print 1\"a\"}}; 1a",
        "a{{ /* comment */ }}b; ab",
        "{{if false}}{{else with 2}}{{.}}{{end}}; 2",
        "{{if true}}{{define `a`}}1{{end}}{{end}}{{define `a`}}2{{end}}{{template `a`}}; 2",
        "{{lt 1 1.5}}; true",
      })
  void acceptsWhatReleasedVersionsDidAndGoRefuses(String template, String output) {
    assertEquals(output, execute(template, Map.of("my-label", "x")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "{{range 9223372036854775807}}{{end}}; takes more than 1000000 steps",
        "{{range 99}}{{printf `%999999s` ``}}{{end}}; produces more than 16777216 characters",
        "{{$a := `a`}}{{range 99}}{{$a = print $a $a}}{{end}}; produces more than 16777216",
        "{{range 99}}{{$a := printf `%999999s` ``}}{{end}}; return more than 67108864 characters",
        "{{define `a`}}{{template `a`}}{{end}}{{template `a`}}; maximum template depth (100)",
      })
  void limitsWhatASmallTemplateCanUse(String template, String reason) {
    String error = assertThrows(TemplateException.class, () -> execute(template, null)).toString();
    assertTrue(error.contains(reason), error);
  }

  /** Neither the nesting nor the recursion alone reaches its limit. The stack is the daemon's. */
  @Test
  void recursionInsideDeepNestingDoesNotOverflowTheStack() {
    String body = "{{range 1}}".repeat(48) + "{{template `a`}}" + "{{end}}".repeat(48);
    String template = "{{define `a`}}" + body + "{{end}}{{template `a`}}";
    FutureTask<String> run = new FutureTask<>(() -> execute(template, null));
    Thread.ofPlatform().stackSize(512 << 10).start(run);
    String error = String.valueOf(assertThrows(ExecutionException.class, run::get).getCause());
    assertTrue(error.endsWith("more than 500 nested actions"), error);
  }
}
