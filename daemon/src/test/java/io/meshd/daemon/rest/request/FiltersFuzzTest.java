package io.meshd.daemon.rest.request;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.UnsentRequest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The parameter {@code filters}, and the regular expressions and times in it. */
class FiltersFuzzTest {
  private static final Map<String, String> LABELS = Map.of("tier", "front");

  static Stream<String> seeds() {
    return Stream.of(
        "{\"name\":[\"^web\",\"db\"],\"label\":{\"tier=front\":true}}",
        "{\"dangling\":[\"1\"],\"role\":[\"Worker\"]}",
        "^(web|db)[0-9a-f]{2,5}\\.\\d+$",
        "(((){1000}){1000}){1000}x",
        "(?i)\\x{1c80}\\pL[^\\d]\\Qa{9}\\E{2}",
        "1h30.5m",
        "1700000000.25",
        "2026-01-02",
        "2026-01-02T03:04:05.6+01:00");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void matchesOrRefuses(String text) {
    accepts(() -> match(text));
    accepts(() -> match(Json.text(Map.of("name", List.of(text)))));
    accepts(
        () -> {
          var _ = RequestTime.parse("until", text, Instant.EPOCH, ZoneOffset.UTC);
        });
  }

  private static void accepts(Runnable parser) {
    try {
      parser.run();
    } catch (ApiException refused) {
      assertEquals(400, refused.status());
    }
  }

  private static Filters parse(String text) {
    return Filters.of(
        UnsentRequest.of(Map.of("filters", text), new byte[0]),
        Set.of("name", "label", "dangling", "role"));
  }

  private static void match(String text) {
    Filters filters = parse(text);
    assertEquals(filters.values(), parse(Json.text(filters.values())).values());
    var _ = filters.found("name", "web." + "a".repeat(60));
    var _ = filters.labels("label", LABELS);
    var _ = filters.swarmLabels("label", LABELS);
    var _ = filters.flag("dangling");
    var _ = filters.words("role", List.of("worker", "manager"));
  }
}
