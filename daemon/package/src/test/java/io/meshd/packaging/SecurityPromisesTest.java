package io.meshd.packaging;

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
import org.junit.jupiter.api.Test;

/**
 * Keeps {@code security-promises.txt} in step with the headings of SECURITY.md, and with the tests
 * that it names. The page's wording is free to change.
 */
class SecurityPromisesTest {
  private static final String INDEX = "test-cluster/src/test/resources/security-promises.txt";
  private static final String SEPARATOR = " | ";

  private final Map<String, List<String>> page =
      sections(DocPages.lines("docs/reference/SECURITY.md"));
  private final Map<String, List<String>> index = sections(DocPages.lines(INDEX));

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
