package io.meshd.testcluster.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Keeps {@code security-promises.txt} in step with SECURITY.md and with the tests that it names.
 * Two sections of that page continue in the manual.
 */
class SecurityPromisesTest {
  private static final String INDEX = "test-cluster/src/test/resources/security-promises.txt";
  private static final String SEPARATOR = " | ";

  private final Map<String, List<String>> page =
      sections(DocPages.lines("docs/reference/SECURITY.md"));
  private final Map<String, List<String>> index = sections(DocPages.lines(INDEX));

  @BeforeEach
  void addManualPages() {
    continues("## Defaults", "docs/manual/SERVICES.md");
    continues("## The host's firewall", "docs/manual/FIREWALL.md");
  }

  private void continues(String heading, String manual) {
    page.computeIfAbsent(heading, _ -> new ArrayList<>()).addAll(DocPages.lines(manual));
  }

  /** The lines under each heading of the first two levels, without those before the first. */
  private static Map<String, List<String>> sections(List<String> lines) {
    Map<String, List<String>> all = new LinkedHashMap<>();
    List<String> current = new ArrayList<>();
    for (String line : lines) {
      if (line.matches("##? .*")) {
        current = all.computeIfAbsent(line, _ -> new ArrayList<>());
      } else if (!line.isBlank()) {
        current.add(line);
      }
    }
    return all;
  }

  @Test
  void everySectionIsInTheIndex() {
    assertEquals(page.keySet(), index.keySet());
  }

  @Test
  void everyPromiseIsOnThePage() {
    List<String> missing = new ArrayList<>();
    index.forEach(
        (heading, promises) -> {
          String text = String.join("\n", page.getOrDefault(heading, List.of()));
          promises.stream()
              .map(line -> line.substring(0, line.lastIndexOf(SEPARATOR)))
              .filter(phrase -> !text.contains(phrase))
              .forEach(phrase -> missing.add(heading + ": " + phrase));
        });
    assertEquals(List.of(), missing);
  }

  @Test
  void everyNamedTestExists() throws IOException {
    Map<String, Path> sources = DocPages.sources();
    Set<String> missing = new TreeSet<>();
    for (String line : index.values().stream().flatMap(List::stream).toList()) {
      String tests = line.substring(line.lastIndexOf(SEPARATOR) + SEPARATOR.length());
      for (String test : tests.split(" ", -1)) {
        String[] parts = test.split("#", 2);
        Path source = sources.get(parts[0]);
        if (source == null || !Files.readString(source).contains("void " + parts[1] + "(")) {
          missing.add(test);
        }
      }
    }
    assertEquals(Set.of(), missing);
  }
}
